"""Copies and compares large objects, which have no code."""
from hapg_agent.common.session import Session
from hapg_agent.copying import checksums, rows
from hapg_agent.database.differences import Differences
from hapg_agent.database.pace import Pace
from hapg_agent.database.staging import attempt
from hapg_agent.database.tables import sender

DEFINITIONS = """
    SELECT format('SELECT lo_create(%s); ALTER %s OWNER TO %s;', m.oid, name, lomowner::regrole)
        || coalesce(format('COMMENT ON %s IS ', name) || quote_literal(description) || ';', ''),
        CASE WHEN lomacl IS NULL THEN '' ELSE format('REVOKE ALL ON %s FROM %s; %s', name, lomowner::regrole, (
            SELECT string_agg(format('SET ROLE %s; GRANT %s ON %s TO %s %s; RESET ROLE;', grantor::regrole, privilege_type, name,
                coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END), '')
            FROM aclexplode(lomacl))) END
    FROM pg_largeobject_metadata m LEFT JOIN pg_description ON (classoid, objoid) = ('pg_largeobject'::regclass, m.oid),
        concat('LARGE OBJECT ', m.oid) name"""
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


def copy(source: Session, destination: Session, pace: Pace, differences: Differences) -> None:
    with source.savepoint():
        source.run(f'DECLARE definitions NO SCROLL CURSOR FOR {DEFINITIONS}')
        # Each object takes a lock until the commit.
        while batch := source.run('FETCH 50 FROM definitions'):
            destination.run(''.join(create for create, _ in batch))
            for _, grants in batch:
                if grants and (error := attempt(destination, grants)):
                    differences.add('privileges of a large object', 'could not be restored', error, grants)
    rows.transfer(sender(source, 'SELECT loid, pageno, data FROM pg_largeobject ORDER BY 1, 2'), destination, WRITER, pace)
    destination.run('DISCARD TEMP')


def compare(source: Session, destination: Session, differences: Differences) -> None:
    if len({checksums.of(session, 'pg_largeobject', ['loid', 'pageno', 'data'], []) for session in (source, destination)}) > 1:
        differences.add('large objects', 'have other contents')
