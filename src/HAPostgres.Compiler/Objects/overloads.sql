-- Fails if a script that the superuser is about to run in this transaction could resolve a name to an object of a non-superuser.
-- overload_check.schemas is the script's search path, to which the schemas of overload_check.extensions are added.
-- overload_check.script is its text. If the text is empty, it is unknown, and may call any function.
DO $$
DECLARE
  schemas name[] := current_setting('overload_check.schemas');
  script constant text := current_setting('overload_check.script');
  deadline timestamptz;
  called text[];
  writers xid[];
  objects text;
BEGIN
  IF schemas <@ '{pg_catalog}' AND current_setting('overload_check.extensions') = '{}' THEN
    RETURN;
  END IF;
  called := ARRAY(SELECT DISTINCT lower(substring(right(rtrim(part, E' \t\r\n"'), 63) FROM '\w+$')) FROM string_to_table(script, '(') part);

  -- The result must hold until the commit. The lock blocks new definitions, and the loop waits for those that are not yet committed.
  LOCK pg_namespace, pg_proc, pg_operator IN SHARE MODE;
  deadline := clock_timestamp() + current_setting('lock_timeout')::interval;
  writers := ARRAY(
    SELECT backend_xid FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
    UNION ALL
    SELECT transaction FROM pg_prepared_xacts WHERE database = current_database());
  WHILE EXISTS (SELECT FROM pg_locks WHERE transactionid = ANY (writers)) LOOP
    IF clock_timestamp() > deadline THEN
      RAISE 'lock timeout: % has to wait for open write transactions in the database %',
        current_setting('overload_check.subject'), current_database();
    END IF;
    PERFORM pg_sleep(0.05);
  END LOOP;

  schemas := schemas || ARRAY(
    SELECT nspname FROM pg_extension JOIN pg_namespace n ON n.oid = extnamespace
    WHERE extname = ANY (current_setting('overload_check.extensions')::name[]) AND nspname <> 'pg_catalog');
  WITH path AS (
    SELECT oid FROM pg_namespace WHERE nspname = ANY (schemas)
  ), candidates (catalog, object, schema, owner) AS (
    SELECT tableoid, oid, pronamespace, proowner FROM pg_proc WHERE script = '' OR lower(proname) IN (SELECT unnest(called))
    UNION ALL
    SELECT tableoid, oid, oprnamespace, oprowner FROM pg_operator
    UNION ALL
    -- Every table and view has a type of the same name.
    SELECT t.tableoid, t.oid, t.typnamespace, t.typowner
    FROM pg_type t JOIN pg_type hidden USING (typname) JOIN pg_roles r ON r.oid = hidden.typowner
    WHERE rolsuper AND hidden.typnamespace IN (TABLE path) AND t.typelem = 0
  )
  SELECT string_agg(DISTINCT format('%s (owner %I)', pg_describe_object(catalog, object, 0), rolname), ', ') INTO objects
  FROM candidates JOIN pg_roles r ON r.oid = owner WHERE schema IN (TABLE path) AND NOT rolsuper;
  IF objects IS NOT NULL THEN
    RAISE '% runs as the superuser in the database %, and could execute code of another role: %. %',
      current_setting('overload_check.subject'), current_database(), left(objects, 1000),
      'Review these objects, then drop them, move them to another schema, or make the superuser their owner'
      USING ERRCODE = 'ZH001'; -- A major upgrade recognizes this code.
  END IF;
END $$;
