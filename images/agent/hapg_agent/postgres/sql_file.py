"""Runs an SQL file as the owner of its database, and records that in the same transaction."""
from hapg_agent.cluster import LOCK_TIMEOUT, Cluster
from hapg_agent.common import sql
from hapg_agent.common.system import Failure, ProgramFailure, secret

PREPARE = '''
-- A former owner of the database must not control the table that the present owner writes to: it could attach a trigger.
ALTER SCHEMA hapostgres OWNER TO :"owner";
CREATE TABLE IF NOT EXISTS hapostgres.sql_file (file text PRIMARY KEY, sha256 text NOT NULL, at timestamptz NOT NULL DEFAULT now());
DO $$
BEGIN
  IF NOT EXISTS (
    SELECT FROM pg_class JOIN pg_roles r ON r.oid = relowner JOIN pg_namespace n ON n.oid = relnamespace
    WHERE nspname = 'hapostgres' AND relname = 'sql_file' AND relkind = 'r' AND (rolsuper OR relowner = nspowner)
  ) THEN
    RAISE 'hapostgres.sql_file must be a table owned by the superuser or the database owner. Review it, then drop it or change its owner';
  END IF;
END $$;
GRANT SELECT ON hapostgres.sql_file TO PUBLIC;
GRANT INSERT ON hapostgres.sql_file TO :"owner";
'''
RUN = r'''
\encoding UTF8
SET statement_timeout = 0;
SET default_transaction_read_only = off;
-- If the file contains ROLLBACK, the statements after it must not commit.
\set AUTOCOMMIT off
:begin
\set path /etc/hapostgres/ :file
\if :as_superuser
  SELECT pg_catalog.current_schemas(false) AS schemas, pg_catalog.current_setting('search_path') AS search_path \gset
  \set script `LC_ALL=C tr -c '[:print:]' ' ' <:'path'`
  SET LOCAL search_path = pg_catalog, pg_temp;
  SET LOCAL overload_check.subject = :'file';
  SET LOCAL overload_check.schemas = :'schemas';
  SET LOCAL overload_check.extensions = '{}';
  SET LOCAL overload_check.script = :'script';
  :check
  SELECT set_config('search_path', :'search_path', true);
\endif
-- This reference is satisfied only at the end, so a COMMIT in the file fails.
CREATE TEMPORARY TABLE hapg_end (reached boolean PRIMARY KEY) ON COMMIT DROP;
CREATE TEMPORARY TABLE hapg_file (
  reached boolean CONSTRAINT "the file runs in one transaction and must not commit it" REFERENCES pg_temp.hapg_end
    DEFERRABLE INITIALLY DEFERRED
) ON COMMIT DROP;
INSERT INTO pg_temp.hapg_file VALUES (true);
\i :path
INSERT INTO pg_temp.hapg_end VALUES (true);
INSERT INTO hapostgres.sql_file (file, sha256) VALUES (:'file', :'sum');
COMMIT;
'''


def run(cluster: Cluster, database: str, owner: str, file: str, sum: str, begin: str, overload_check: str) -> None:
    """After an error other than 'verifier' and 'rolled-back', the file may have been committed."""
    server = cluster.writable_leader().replace(dbname=database)
    as_superuser = owner == cluster.superuser
    # The file may call any role's code. Unlike SET ROLE, a separate login gives that code no way back to the superuser.
    # In both cases, the file gets the search path of the owner's sessions.
    if as_superuser:
        session = server.replace(options=server.parameters['options'].replace(f'-c {sql.SEARCH_PATH}', ''))
    elif (password := secret(f'role_{owner}_password')).startswith('SCRAM-SHA-256$'):
        raise Failure(f'cannot log in as {owner}, because its secret is a SCRAM verifier instead of a password', 'verifier')
    else:
        session = server.replace(user=owner, password=password, options=f'-c {LOCK_TIMEOUT}', target_session_attrs='any')
    try:
        server.psql(PREPARE, owner=owner)
        session.psql(RUN, '--output=/dev/null', file=file, sum=sum, begin=begin, check=overload_check, as_superuser=as_superuser)
    except ProgramFailure as failure:
        # psql exits with 3 after an error in a statement.
        raise Failure(str(failure), 'rolled-back' if failure.status == 3 else 'failed') from None
