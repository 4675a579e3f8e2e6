-- Precedes the creation or update of the extension new_extension.name in its transaction. PostgreSQL runs an extension's script as the
-- superuser, with the target schema on the search path. This block makes that safe, or sets the parameters for overloads.sql.
DO $$
DECLARE
  wanted constant name := current_setting('new_extension.name');
  target constant name := current_setting('new_extension.schema');
  version constant text := nullif(current_setting('new_extension.version'), '');
  directory constant text := (SELECT setting || '/extension/' FROM pg_config WHERE name = 'SHAREDIR');
  staging constant name := 'hapostgres_' || gen_random_uuid();
  needed record;
BEGIN
  SET LOCAL overload_check.schemas = '{}';
  SET LOCAL overload_check.extensions = '{}';
  SET LOCAL overload_check.script = '';
  WITH RECURSIVE versions AS (
    SELECT name, trusted, relocatable, schema, requires FROM pg_available_extension_versions
  ), closure (name) AS (
    SELECT wanted
    UNION
    SELECT required FROM closure JOIN versions USING (name), unnest(requires) required WHERE required <> 'plpgsql'
  )
  SELECT array_agg(DISTINCT name) AS names, bool_and(trusted) AS trusted, bool_and(relocatable AND extname IS NULL) AS movable,
    array_agg(DISTINCT coalesce(schema, target)) FILTER (WHERE extname IS NULL) AS schemas
  INTO needed FROM closure JOIN versions USING (name) LEFT JOIN pg_extension ON extname = name;

  -- The owner of a database can install a trusted extension without us. An unavailable one is reported by the statement that follows.
  IF needed.trusted IS NOT FALSE THEN
    RETURN;
  END IF;
  -- No other session sees this schema, so it contains only what the script creates.
  IF needed.movable AND needed.names = ARRAY[wanted] THEN
    BEGIN
      EXECUTE format('CREATE SCHEMA %I', staging);
      EXECUTE format('CREATE EXTENSION %I SCHEMA %I', wanted, staging) || coalesce(' VERSION ' || quote_literal(version), '');
      EXECUTE format('ALTER EXTENSION %I SET SCHEMA %I', wanted, target);
      EXECUTE format('DROP SCHEMA %I', staging);
      RETURN;
    EXCEPTION WHEN feature_not_supported THEN
      -- The script also creates objects in other schemas, so the extension cannot be moved. It is checked like any other.
    END;
  END IF;
  PERFORM set_config('overload_check.subject', 'the script of the extension ' || wanted, true),
    set_config('overload_check.schemas', coalesce(array_remove(needed.schemas, 'pg_catalog'), '{}')::text, true),
    set_config('overload_check.extensions', needed.names::text, true),
    set_config('overload_check.script', coalesce(string_agg(encode(pg_read_binary_file(path), 'escape'), ' '), ''), true)
  FROM (
    -- Some packages link one large script under many names.
    SELECT DISTINCT ON (sha256(pg_read_binary_file(directory || file))) directory || file AS path
    FROM pg_ls_dir(directory) file WHERE split_part(file, '--', 1) = ANY (needed.names) AND file LIKE '%.sql'
  ) AS scripts;
END $$;
