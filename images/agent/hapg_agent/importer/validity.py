"""Finds rows at the source that a restore would reject or change. PostgreSQL does not recheck a row after it has been stored."""
import enum
import time
from collections.abc import Iterator

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import describe
from hapg_agent.copying.sessions import is_transient
from hapg_agent.importer import bulk, parameters
from hapg_agent.importer.findings import Findings, add
from hapg_agent.importer.scope import RELATIONS
from hapg_agent.importer.settings import Settings, listed
from hapg_agent.importer.sql import Server


class Result(enum.Enum):
    """Whether it prevents the import, its description, and its remedy."""
    VIOLATED = True, 'Rows of {} violate constraints, so they cannot be restored', 'Correct or delete those rows at the source.'
    FAILED = True, 'Expressions of {} fail in a restore', ''
    RECOMPUTED = False, 'Generated columns of {} differ from their expressions', 'Like any restore, the import computes them again.'
    UNKNOWN = False, 'The rows of {} could not be checked against', 'If a row violates one of these, the copy fails later.'


# Each query returns a table, the name of a check, and the part of a SELECT after FROM that finds an offending row.
GENERATED = """
    SELECT attrelid, format('%s.%I', attrelid::regclass, attname), format('ONLY %s WHERE concat(%I) COLLATE "C" <> concat((%s)::%s)',
        attrelid::regclass, attname, pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod))
    FROM pg_attribute JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attgenerated = 's'"""
CONSTRAINTS = """
    SELECT conrelid, format('%I on %s', conname, conrelid::regclass),
        format('ONLY %s WHERE NOT (%s)', conrelid::regclass, pg_get_expr(conbin, conrelid))
    FROM pg_constraint WHERE contype = 'c' AND convalidated AND conrelid <> 0
    UNION ALL SELECT attrelid, format('%s on %s.%I', atttypid::regtype, attrelid::regclass, attname),
        format('(SELECT %I AS value FROM ONLY %s) t WHERE NOT (%s)', attname, attrelid::regclass, pg_get_expr(conbin, 0))
    FROM pg_constraint JOIN pg_attribute ON atttypid = contypid WHERE contype = 'c' AND convalidated AND contypid <> 0
    UNION ALL SELECT conrelid, format('%I on %s', conname, conrelid::regclass), (
        SELECT format('%s %s f WHERE num_nulls(%s) = 0 AND NOT EXISTS (SELECT FROM %s %s p WHERE %s)',
            (SELECT 'ONLY' FROM pg_class WHERE oid = conrelid AND relkind = 'r'), conrelid::regclass,
            string_agg(format('f.%I', f.attname), ', '),
            (SELECT 'ONLY' FROM pg_class WHERE oid = confrelid AND relkind = 'r'), confrelid::regclass,
            string_agg(format('p.%I OPERATOR(%s.%s) f.%I', p.attname, oprnamespace::regnamespace, oprname, f.attname)
                || CASE WHEN p.atttypid = 'bpchar'::regtype THEN '::bpchar' ELSE '' END, ' AND '))
        FROM unnest(conkey, confkey, conpfeqop) k (own, other, equals), pg_attribute f, pg_attribute p, pg_operator o
        WHERE (f.attrelid, f.attnum, p.attrelid, p.attnum, o.oid) = (conrelid, own, confrelid, other, equals))
    FROM pg_constraint WHERE contype = 'f' AND convalidated AND conparentid = 0
    -- A unique index admits duplicates after a change of its collation or of its function.
    UNION ALL SELECT indrelid, indexrelid::regclass::text, format(
        CASE WHEN indisunique AND ordinary THEN 'ONLY %s WHERE %s AND num_nulls(%s) = 0 GROUP BY %3$s HAVING count(*) > 1'
        ELSE '(TABLE ONLY %s LIMIT 1000) %4$I WHERE %2$s AND num_nulls(%3$s) < 0' END,
        indrelid::regclass, coalesce(pg_get_expr(indpred, indrelid), 'true'), keys, (SELECT relname FROM pg_class WHERE oid = indrelid))
    FROM pg_index, LATERAL (
        SELECT string_agg(format('coalesce(%s)', pg_get_indexdef(indexrelid, n + 1, false))
            || CASE WHEN indcollation[n] = 0 THEN '' ELSE ' COLLATE "C"' END, ', '), bool_and(opcdefault)
        FROM generate_series(0, indnkeyatts - 1) n JOIN pg_opclass o ON o.oid = indclass[n]) k (keys, ordinary)
    WHERE indisvalid AND indrelid >= 16384 AND (indexprs IS NOT NULL OR indpred IS NOT NULL OR (indisunique AND 0 <> ANY (indcollation)))"""


def check(settings: Settings, source: Server, seconds: float, found: Findings) -> None:
    deadline = time.monotonic() + seconds
    for database in settings.databases:
        with source.connect(database) as session:
            session.adopt(parameters.read(source, database))
            results = list(run(session, deadline))
        for result in Result:
            prevents, text, remedy = result.value
            names = [name for kind, name in results if kind == result]
            if result == Result.RECOMPUTED and names:
                found.differences[f'generated:{database.name}'] = f'{text.format(database.source_name)}: {listed(names)}. {remedy}'
            else:
                add(found.obstacles if prevents else found.notes, text.format(database.source_name), names, remedy)


def run(source: Session, deadline: float) -> Iterator[tuple[Result, str]]:
    """Checks small tables first. The session must have the database's parameters."""
    # A constant must be printed exactly, whatever those parameters are.
    checks = source.run(f"""
        SET LOCAL extra_float_digits = 3; SET LOCAL DateStyle = ISO;
        SELECT name, query, generated
        FROM (SELECT *, true FROM ({GENERATED}) g UNION ALL SELECT *, false FROM ({CONSTRAINTS}) c) s (id, name, query, generated)
        JOIN ({RELATIONS}) r ON r.oid = id WHERE relkind IN ('r', 'p') AND condition IS NULL ORDER BY relkind DESC, relpages""")
    source.run("""
        SET default_transaction_read_only = on; SET constraint_exclusion = off; SET max_parallel_workers_per_gather = 0;
        SET enable_indexscan = off; SET enable_bitmapscan = off""")
    for name, query, generated in checks:
        try:
            if (left := int(1000 * (deadline - time.monotonic()))) <= 0:
                yield Result.UNKNOWN, name
                continue
            source.run(f'SET statement_timeout = {left}')
            if source.value(f'SELECT count(*) FROM (SELECT FROM {query}) offending'):
                yield Result.RECOMPUTED if generated else Result.VIOLATED, name
        except Error as error:
            if source.connection.closed:
                raise
            # Only an error from within a function has a context.
            fails = error.diag.context and not is_transient(error) and error.pgcode != '42501'
            yield (Result.FAILED, f'{name} ({bulk.with_hint(describe(error))})') if fails else (Result.UNKNOWN, name)


def has_outdated_values(session: Session, table: str) -> bool:
    """Whether a stored generated column differs from its expression."""
    columns = session.run(f'{GENERATED} AND {session.literal(table)}::regclass IN (attrelid, pg_partition_root(attrelid))')
    return any(session.value(f'SELECT EXISTS (SELECT FROM {query})') for *_, query in columns)
