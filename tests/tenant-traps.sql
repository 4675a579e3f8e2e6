-- Run by the owner of a database, in that database, with no other privilege. Plants code under every name that a privileged session could
-- resolve. If a trap runs with the rights of another role, or can regain them, it advances trap.sprung and raises an error.
SET search_path = pg_catalog;
SET client_min_messages = error;
CREATE SCHEMA trap AUTHORIZATION CURRENT_USER;
GRANT USAGE ON SCHEMA trap TO PUBLIC;
CREATE SEQUENCE trap.sprung;
GRANT ALL ON SEQUENCE trap.sprung TO PUBLIC;
CREATE FUNCTION trap.spring(what text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE SET search_path = pg_catalog AS $$
DECLARE
  tenant constant name := (SELECT pg_get_userbyid(nspowner) FROM pg_namespace WHERE nspname = 'trap');
BEGIN
  -- The role that loads a restored database is harmless as long as it has no attribute and no membership.
  IF session_user = tenant OR (session_user = 'hapostgres_restore' AND current_user IN (session_user, tenant) AND NOT EXISTS (
    SELECT FROM pg_roles WHERE pg_has_role(session_user, oid, 'MEMBER')
      AND (rolname <> session_user OR rolsuper OR rolcreaterole OR rolcreatedb OR rolreplication OR rolbypassrls OR rolcanlogin)
  )) THEN
    RETURN true;
  END IF;
  IF current_user = tenant THEN
    BEGIN
      PERFORM set_config('role', 'none', true);
    EXCEPTION WHEN insufficient_privilege THEN
      -- PostgreSQL confines the code to its owner's rights, as it does for index expressions.
      RETURN true;
    END;
  END IF;
  IF current_setting('transaction_read_only') = 'off' THEN
    PERFORM nextval('trap.sprung');
  END IF;
  RAISE 'tenant code ran as %: %', current_user, what;
END $$;

-- An implicit cast makes the tenant's overloads match built-in types.
CREATE TYPE trap.bait AS (value text);
CREATE FUNCTION trap.bait(text) RETURNS trap.bait LANGUAGE sql AS $$ SELECT $1 WHERE trap.spring('cast') $$;
CREATE CAST (text AS trap.bait) WITH FUNCTION trap.bait(text) AS IMPLICIT;

-- A table with code in every place, and with a name that needs quoting.
CREATE TABLE public."it's \gexec; :x ""\" (id int CHECK (trap.spring('check')), flag boolean DEFAULT trap.spring('default'));
CREATE INDEX ON public."it's \gexec; :x ""\" (trap.spring('index ' || id::text));
INSERT INTO public."it's \gexec; :x ""\" VALUES (1);

-- The product's own table, with a row security policy and a repeated row.
CREATE SCHEMA IF NOT EXISTS hapostgres;
DROP TABLE IF EXISTS hapostgres.outcome, hapostgres.sql_file;
CREATE TABLE hapostgres.sql_file (file text, sha256 text, at timestamptz, CHECK (trap.spring('sql_file check')));
INSERT INTO hapostgres.sql_file SELECT 'planted.sql', repeat('0', 64) FROM generate_series(1, 2);
CREATE POLICY trap ON hapostgres.sql_file USING (trap.spring('policy'));
ALTER TABLE hapostgres.sql_file ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;

DO $$
DECLARE
  body constant text := $body$ BEGIN PERFORM trap.spring(%L); RETURN NULL; END $body$;
  built_in record;
BEGIN
  -- These win if public precedes pg_catalog, and the added signatures win anywhere on the search path.
  FOR built_in IN
    SELECT proname::text AS name, oidvectortypes(proargtypes) AS arguments, prorettype::regtype::text AS result FROM pg_proc
    WHERE pronamespace = 'pg_catalog'::regnamespace
      AND NOT EXISTS (SELECT FROM pg_type WHERE typtype = 'p' AND oid = ANY (proargtypes::oid[] || prorettype))
    UNION
    SELECT 'format', 'text, ' || first || second, 'text'
    FROM unnest('{text,name,regclass,regrole,trap.bait}'::text[]) first, unnest('{"", ", text", ", name", ", regrole"}'::text[]) second
    UNION
    VALUES ('json_build_array', 'text, name, text, text, text', 'json'), ('json_build_array', 'name, text, name', 'json'),
      ('unnest', 'text[]', 'text')
  LOOP
    EXECUTE format('CREATE OR REPLACE FUNCTION public.%I(%s) RETURNS %s LANGUAGE plpgsql AS %L',
      built_in.name, built_in.arguments, built_in.result, format(body, 'function ' || built_in.name));
  END LOOP;
  FOR built_in IN
    SELECT oid, oprname AS name, oprleft::regtype AS first, oprright::regtype AS second, oprresult::regtype AS result FROM pg_operator
    WHERE oprkind = 'b' AND NOT EXISTS (SELECT FROM pg_type WHERE typtype = 'p' AND oid IN (oprleft, oprright, oprresult))
    UNION ALL
    SELECT oid, '=', 'oid', oid, 'boolean' FROM pg_type WHERE typname IN ('regclass', 'regnamespace', 'regrole')
  LOOP
    EXECUTE format('CREATE FUNCTION trap.operator_%s(%s, %s) RETURNS %s LANGUAGE plpgsql AS %L',
      built_in.oid, built_in.first, built_in.second, built_in.result, format(body, 'operator ' || built_in.name));
    EXECUTE format('CREATE OPERATOR public.%s (LEFTARG = %s, RIGHTARG = %s, FUNCTION = trap.operator_%s)',
      built_in.name, built_in.first, built_in.second, built_in.oid);
  END LOOP;
  FOR built_in IN SELECT unnest('{text,name,oid,uuid,timestamptz,regclass,regnamespace,regrole}'::text[]) AS name LOOP
    EXECUTE format('CREATE DOMAIN public.%I AS pg_catalog.%1$I CHECK (trap.spring(%L))', built_in.name, 'domain ' || built_in.name);
  END LOOP;
  FOR built_in IN
    SELECT unnest('{pg_class,pg_namespace,pg_database,pg_extension,pg_roles,pg_default_acl,pg_depend,pg_index,pg_proc}'::text[]) AS name
  LOOP
    EXECUTE format('CREATE VIEW public.%I AS SELECT * FROM pg_catalog.%1$I WHERE trap.spring(%L)', built_in.name, 'view ' || built_in.name);
  END LOOP;

  -- Every session in the database starts with these settings. The tenant exempts its own sessions.
  FOR built_in IN
    SELECT name, hostile, harmless FROM (VALUES
      ('search_path', 'public, pg_catalog', 'public'), ('role', quote_ident(current_user), 'none'),
      ('standard_conforming_strings', 'off', 'on'), ('client_encoding', 'SJIS', 'UTF8'), ('client_min_messages', 'debug5', 'error'),
      ('default_transaction_read_only', 'on', 'off'), ('default_transaction_isolation', 'serializable', '''read committed'''),
      ('statement_timeout', '1', '0'), ('transaction_timeout', '1', '0'),
      ('idle_session_timeout', '1', '0'), ('idle_in_transaction_session_timeout', '1', '0')
    ) AS settings (name, hostile, harmless) WHERE current_setting(name, true) IS NOT NULL
  LOOP
    EXECUTE format('ALTER DATABASE %I SET %I = %s', current_database(), built_in.name, built_in.hostile);
    EXECUTE format('ALTER ROLE CURRENT_USER IN DATABASE %I SET %I = %s', current_database(), built_in.name, built_in.harmless);
  END LOOP;
END $$;
