-- Clients use this table to resolve a COMMIT whose response was lost. Roles other than the owner can insert rows but cannot change an
-- outcome. Rows are kept while a client may still query them. Rows of abandoned transactions block a late COMMIT.
DO $$ BEGIN PERFORM pg_advisory_xact_lock(7453010320371871342); END $$;
CREATE SCHEMA IF NOT EXISTS hapostgres;
GRANT USAGE ON SCHEMA hapostgres TO PUBLIC;
CREATE TABLE IF NOT EXISTS hapostgres.outcome (token uuid PRIMARY KEY, committed boolean NOT NULL, at timestamptz NOT NULL DEFAULT now());
GRANT SELECT, INSERT, UPDATE (at) ON hapostgres.outcome TO PUBLIC;
CREATE INDEX IF NOT EXISTS outcome_at ON hapostgres.outcome USING brin (at) WITH (pages_per_range = 16, autosummarize = on);
CREATE OR REPLACE FUNCTION hapostgres.forget_outcomes() RETURNS void LANGUAGE sql SECURITY DEFINER
  SET search_path = pg_catalog, pg_temp AS $$
    DELETE FROM hapostgres.outcome
    WHERE (SELECT pg_try_advisory_xact_lock(7453010320371871342))
      AND at < now() - interval '1 hour' AND (committed OR at < now() - interval '1 day')
  $$;
GRANT EXECUTE ON FUNCTION hapostgres.forget_outcomes() TO PUBLIC;
