"""Copies sequences and large objects, which have no code."""
from hapg_agent.common.system import Failure
from hapg_agent.database import rows
from hapg_agent.database.pace import Pace
from hapg_agent.importer.catalog import RELATIONS
from hapg_agent.postgres.session import Session

DEFINITIONS = """
    SELECT format('SELECT lo_create(%s); ALTER %s OWNER TO %s;', m.oid, name, lomowner::regrole)
        || coalesce(format('COMMENT ON %s IS ', name) || quote_literal(description) || ';', '')
        || CASE WHEN lomacl IS NULL THEN '' ELSE format('REVOKE ALL ON %s FROM %s; %s', name, lomowner::regrole, (
            SELECT string_agg(format('SET ROLE %s; GRANT %s ON %s TO %s %s; RESET ROLE;', grantor::regrole, privilege_type, name,
                coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END), '')
            FROM aclexplode(lomacl))) END
    FROM pg_largeobject_metadata m LEFT JOIN pg_description ON (classoid, objoid) = ('pg_largeobject'::regclass, m.oid),
        concat('LARGE OBJECT ', m.oid) name"""
PAGES = '(SELECT loid, pageno, data FROM pg_largeobject ORDER BY 1, 2)'
# lo_truncate can leave an empty page, which determines the object's size.
WRITER = """
    CREATE TEMPORARY VIEW pages AS SELECT loid, pageno, data FROM pg_largeobject;
    CREATE FUNCTION pg_temp.write_page() RETURNS trigger LANGUAGE plpgsql AS $$
    DECLARE
        start constant bigint := new.pageno * current_setting('block_size')::bigint / 4;
    BEGIN
        IF new.data = '' THEN
            PERFORM lo_truncate64(descriptor, start), lo_close(descriptor) FROM lo_open(new.loid, x'20000'::int) descriptor;
        ELSE
            PERFORM lo_put(new.loid, start, new.data);
        END IF;
        RETURN NULL;
    END $$;
    CREATE TRIGGER write_page INSTEAD OF INSERT ON pg_temp.pages FOR EACH ROW EXECUTE FUNCTION pg_temp.write_page();
    SET LOCAL session_replication_role = origin;
    COPY pg_temp.pages FROM STDIN"""


def copy_sequences(source: Session, copy: Session) -> None:
    for name in source.column(f"SELECT oid::regclass::text FROM ({RELATIONS}) c WHERE relkind = 'S'"):
        copy.run('SELECT setval(%s, %s, %s)', name, *source.run(f'SELECT last_value, is_called FROM {name}')[0])


def copy_large_objects(source: Session, copy: Session, pace: Pace) -> None:
    with source.savepoint():
        source.run(f'DECLARE definitions NO SCROLL CURSOR FOR {DEFINITIONS}')
        # Each object takes a lock until the commit.
        while statements := source.column('FETCH 50 FROM definitions'):
            copy.run(''.join(statements))
    if rows.transfer(source, PAGES, copy, WRITER, pace) != rows.checksum(copy, PAGES):
        raise Failure('the large objects differ from those in the recovered database')
    copy.run('DISCARD TEMP')
