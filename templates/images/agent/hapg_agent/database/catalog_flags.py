"""The direct updates of catalogs, for which PostgreSQL has no command. Each one is reverted, or restores the original's value."""
import contextlib
from collections.abc import Iterator

from hapg_agent.postgres.session import Session


@contextlib.contextmanager
def writable_generated_columns(copy: Session) -> Iterator[None]:
    """Lets COPY write the stored values. Computing them again could give other values. An error discards the whole copy."""
    columns = copy.run("UPDATE pg_attribute SET attgenerated = '' WHERE attgenerated = 's' RETURNING attrelid, attnum")
    yield
    for column in columns:
        copy.run("UPDATE pg_attribute SET attgenerated = 's' WHERE attrelid = %s::oid AND attnum = %s", *column)


@contextlib.contextmanager
def without_expressions(session: Session, table: str) -> Iterator[None]:
    """Lets the superuser query one table. The planner would otherwise call the functions in its indexes and statistics."""
    with session.savepoint():
        session.run("""
            UPDATE pg_class SET relhasindex = false WHERE oid = %s::regclass
                AND EXISTS (SELECT FROM pg_index WHERE indrelid = oid AND num_nonnulls(indexprs, indpred) > 0);
            DELETE FROM pg_statistic_ext WHERE stxrelid = %s::regclass AND stxexprs IS NOT NULL""", table, table)
        yield


@contextlib.contextmanager
def without_domain_checks(source: Session) -> Iterator[None]:
    """Lets the superuser create a type and parse values."""
    with source.savepoint():
        source.run('DELETE FROM pg_constraint WHERE contypid <> 0; DELETE FROM pg_event_trigger')
        yield


def set_validated(session: Session, constraints: list[int], is_valid: bool) -> None:
    session.run('UPDATE pg_constraint SET convalidated = %s WHERE oid = ANY (%s::oid[])', is_valid, constraints)


def reset_default_privileges(copy: Session) -> None:
    """A temporary GRANT leaves an explicit list of the default privileges."""
    copy.run("""
        UPDATE pg_class SET relacl = NULL
        WHERE oid >= 16384 AND relacl = acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)""")
