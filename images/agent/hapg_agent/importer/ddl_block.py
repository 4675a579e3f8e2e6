"""Event triggers that reject schema changes. A statement that leaves the fingerprint unchanged is permitted.

A statement with CONCURRENTLY commits several times, so an error at its end would leave an invalid index or a half-detached partition.
Such a statement therefore keeps a row in the table 'running' until it ends, and a deferred trigger rejects a commit with that row.
"""
from hapg_agent.common.session import Session
from hapg_agent.importer import fingerprint
from hapg_agent.importer.settings import NAME

# The commands whose effects the fingerprint covers.
REPEATABLE = (
    '^(GRANT|REVOKE|COMMENT|(CREATE|ALTER) (TABLE|INDEX|VIEW|MATERIALIZED VIEW|FOREIGN TABLE|SEQUENCE|FUNCTION|PROCEDURE|ROUTINE|AGGREGATE'
    '|TYPE|DOMAIN|SCHEMA|EXTENSION|TRIGGER|RULE|POLICY|STATISTICS|COLLATION|SERVER|DEFAULT PRIVILEGES))'
)
REJECT = """RAISE 'schema changes are blocked during an import' USING ERRCODE = 'object_not_in_prerequisite_state',
    HINT = 'Finish or abandon the import first. "hapg status" shows how.'"""
PRIVILEGED = 'LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp'
DROPPED_INDEX = r'(?i)drop\s+index\s+concurrently\s+(?:if\s+exists\s+)?((?:\w+|"[^"]+")(?:\.(?:\w+|"[^"]+"))?)(?:[\s;]|$)'


def install(session: Session) -> None:
    session.run(f"""
        CREATE TABLE {NAME}.baseline (fingerprint jsonb);
        CREATE FUNCTION {NAME}.fingerprint() RETURNS jsonb LANGUAGE plpgsql
            SET jit = off SET extra_float_digits = 3 SET bytea_output = hex SET quote_all_identifiers = off
            AS $$ BEGIN RETURN ({fingerprint.query(fingerprint.parts(session) | fingerprint.DETAILS)}); END $$;

        CREATE UNLOGGED TABLE {NAME}.running ();
        CREATE FUNCTION {NAME}.block_commit() RETURNS trigger {PRIVILEGED} AS $$
        BEGIN
            IF EXISTS (TABLE {NAME}.running) THEN
                {REJECT};
            END IF;
            RETURN NULL;
        END $$;
        CREATE CONSTRAINT TRIGGER block_commit AFTER INSERT ON {NAME}.running DEFERRABLE
            FOR EACH ROW EXECUTE FUNCTION {NAME}.block_commit();

        CREATE FUNCTION {NAME}.block_ddl() RETURNS event_trigger {PRIVILEGED} AS $$
        BEGIN
            IF current_setting('application_name') = '{NAME}' OR tg_tag IN ('REFRESH MATERIALIZED VIEW', 'REINDEX') THEN
                RETURN;
            ELSIF tg_event = 'ddl_command_start' THEN
                IF current_query() COLLATE "C" ~* 'concurrently' THEN
                    SET CONSTRAINTS {NAME}.block_commit DEFERRED;
                    INSERT INTO {NAME}.running DEFAULT VALUES;
                END IF;
                RETURN;
            ELSIF tg_event = 'table_rewrite' THEN
                PERFORM FROM pg_class WHERE oid = pg_event_trigger_table_rewrite_oid() AND relpersistence <> 't';
            ELSIF tg_event = 'sql_drop' THEN
                PERFORM FROM pg_event_trigger_dropped_objects() WHERE original AND NOT is_temporary AND tg_tag <> 'ALTER TABLE';
            ELSE
                DELETE FROM {NAME}.running WHERE true;
                PERFORM FROM pg_event_trigger_ddl_commands() WHERE coalesce(schema_name, object_identity, '') !~ 'pg_temp';
                IF FOUND AND tg_tag ~ '{REPEATABLE}' THEN
                    PERFORM WHERE {NAME}.fingerprint() IS DISTINCT FROM (TABLE {NAME}.baseline);
                END IF;
            END IF;
            IF FOUND THEN
                {REJECT};
            END IF;
        END $$;

        -- After the insertion above, PostgreSQL itself rejects DROP INDEX CONCURRENTLY. This only provides a clearer message.
        CREATE FUNCTION {NAME}.block_index() RETURNS event_trigger LANGUAGE plpgsql AS $$
        BEGIN
            IF pg_catalog.to_regclass(substring(pg_catalog.current_query() FROM $pattern${DROPPED_INDEX}$pattern$)) IS NOT NULL THEN
                {REJECT};
            END IF;
        END $$;

        CREATE EVENT TRIGGER {NAME}_index ON ddl_command_start WHEN TAG IN ('DROP INDEX') EXECUTE FUNCTION {NAME}.block_index();
        CREATE EVENT TRIGGER {NAME}_start ON ddl_command_start WHEN TAG IN ('CREATE INDEX', 'DROP INDEX', 'ALTER TABLE')
            EXECUTE FUNCTION {NAME}.block_ddl();
        CREATE EVENT TRIGGER {NAME}_rewrite ON table_rewrite EXECUTE FUNCTION {NAME}.block_ddl();
        CREATE EVENT TRIGGER {NAME}_ddl ON ddl_command_end EXECUTE FUNCTION {NAME}.block_ddl();
        CREATE EVENT TRIGGER {NAME}_drop ON sql_drop EXECUTE FUNCTION {NAME}.block_ddl();
        INSERT INTO {NAME}.baseline SELECT {NAME}.fingerprint()""")


def remove(session: Session) -> None:
    session.run(f"""
        DROP FUNCTION IF EXISTS {NAME}.block_ddl, {NAME}.block_index, {NAME}.block_commit, {NAME}.fingerprint CASCADE;
        DROP TABLE IF EXISTS {NAME}.baseline, {NAME}.running""")
