-- The facts from which reach.py finds the code that an object can evaluate. It selects from the last four queries.
-- Objects that users create have an OID of at least 16384. reach.py substitutes the names that start with a dollar sign.
WITH routine AS NOT MATERIALIZED (
    SELECT p.tableoid AS catalog, p.*, $COMPILED AS is_compiled,
        -- Whether a function of PostgreSQL or of an extension with this name and volatility can run a query, check any domain, or
        -- use its caller's privileges in another way.
        proname ~ 'to_xml|^(crosstab|connectby|xpath_table|pg_stat_get|pg_input_)|^(array|domain|record|(multi)?range)_in$'
            OR (provolatile = 'v' AND proname !~ '^(random|gen_random|uuid|clock_timestamp|timeofday)') AS looks_privileged
    FROM pg_proc p
),

extension_member AS NOT MATERIALIZED (
    SELECT classid AS catalog, objid AS oid FROM pg_depend WHERE deptype = 'e'
),

-- Every expression that the catalogs store, as the text of its parse tree. An object that only names a function gets a tree that calls it.
--   needs_write   Only a write evaluates the expression.
--   is_invoker    The expression reads tables as the current role.
-- A function's body and a materialized view's query have no owner here, because confinement.py and owners.py limit them.
stored (catalog, oid, owner, tree, needs_write, is_invoker) AS (
    -- Views and rules
    SELECT r.tableoid, r.oid, CASE WHEN relkind <> 'm' THEN relowner END, concat(ev_qual, ev_action), ev_type <> '1',
        EXISTS (SELECT FROM pg_options_to_table(reloptions) WHERE CASE option_name WHEN 'security_invoker' THEN option_value::bool END)
    FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class
    -- Row security policies
    UNION ALL
    SELECT p.tableoid, p.oid, relowner, concat(polqual, polwithcheck), polcmd NOT IN ('r', '*'), true
    FROM pg_policy p JOIN pg_class c ON c.oid = polrelid
    -- The checks of tables and domains
    UNION ALL
    SELECT k.tableoid, k.oid, coalesce(typowner, relowner), conbin::text, contypid = 0, false
    FROM pg_constraint k LEFT JOIN pg_type t ON t.oid = contypid LEFT JOIN pg_class c ON c.oid = conrelid
    -- Defaults and generated columns, without their calls of nextval
    UNION ALL
    SELECT d.tableoid, d.oid, relowner, replace(adbin::text, format(':funcid %s ', 'nextval'::regproc::oid), ''), true, false
    FROM pg_attrdef d JOIN pg_class c ON c.oid = adrelid
    -- The triggers that fire on a replica
    UNION ALL
    SELECT t.tableoid, t.oid, relowner, concat(':funcid ', tgfoid, tgqual), true, false
    FROM pg_trigger t JOIN pg_class c ON c.oid = tgrelid WHERE tgenabled IN ('A', 'R')
    -- Indexes and partition keys
    UNION ALL
    SELECT c.tableoid, oid, relowner, concat(indexprs, indpred, partexprs), true, false
    FROM pg_class c LEFT JOIN pg_index ON indexrelid = oid LEFT JOIN pg_partitioned_table ON partrelid = oid
    -- Extended statistics
    UNION ALL
    SELECT s.tableoid, s.oid, relowner, stxexprs::text, true, false FROM pg_statistic_ext s JOIN pg_class c ON c.oid = stxrelid
    -- The defaults of domains
    UNION ALL
    SELECT tableoid, oid, typowner, typdefaultbin::text, true, false FROM pg_type
    -- Default arguments
    UNION ALL
    SELECT tableoid, oid, proowner, proargdefaults::text, false, false FROM pg_proc
    -- Function bodies in standard SQL syntax
    UNION ALL
    SELECT tableoid, oid, NULL, prosqlbody::text, false, false FROM pg_proc
    -- Operators
    UNION ALL
    SELECT tableoid, oid, oprowner, concat(':funcid ', oprcode::oid), false, false FROM pg_operator
    -- Casts, which the owner of either type can create
    UNION ALL
    SELECT k.tableoid, k.oid, typowner, concat(':funcid ', castfunc), false, false
    FROM pg_cast k JOIN pg_type t ON t.oid IN (castsource, casttarget)
    -- Aggregates
    UNION ALL
    SELECT p.tableoid, p.oid, proowner, concat(':funcid ', part::oid), false, false
    FROM pg_aggregate JOIN pg_proc p ON p.oid = aggfnoid,
        unnest(ARRAY[aggtransfn, aggfinalfn, aggcombinefn, aggmtransfn, aggminvtransfn, aggmfinalfn]) part
),

user_expression AS (
    SELECT * FROM stored WHERE oid >= 16384 AND tree <> ''
),

-- Adds what the functions of each expression can do. The columns are null if it calls none.
with_calls AS (
    SELECT e.*, calls.*
    FROM user_expression e, LATERAL (
        SELECT bool_or(is_library AND looks_privileged) AS calls_privileged,
            bool_or(NOT has_function_privilege(owner, f.oid, 'EXECUTE')) AS calls_forbidden,
            bool_or(prosecdef) AS calls_definer,
            array_agg(f.oid::int8) FILTER (WHERE proowner <> owner AND NOT (is_library OR prosecdef)) AS callees
        FROM regexp_matches(tree, ':(?:funcid|opfuncid|aggfnoid|winfnoid) ([0-9]+)', 'g') m
            JOIN routine f ON f.oid = m[1]::oid,
            LATERAL (
                SELECT f.oid < 16384 OR (is_compiled AND prokind <> 'a')
                    OR EXISTS (SELECT FROM extension_member x WHERE (x.catalog, x.oid) = (f.catalog, f.oid)) AS is_library
            ) origin
    ) calls
),

-- Adds what each expression reads. Another role's view, and a table that is read as the current role, can show more than the owner sees.
with_reads AS (
    SELECT e.*, reads.*
    FROM with_calls e, LATERAL (
        SELECT bool_or(c.oid < 16384) AS reads_catalog,
            bool_or(relowner <> owner AND (relkind = 'v' OR (is_invoker AND (
                relrowsecurity
                OR NOT has_table_privilege(owner, c.oid, 'SELECT')
                OR NOT has_schema_privilege(owner, relnamespace, 'USAGE')
            )))) AS reads_hidden
        FROM regexp_matches(tree, ':relid ([0-9]+)', 'g') m JOIN pg_class c ON c.oid = m[1]::oid
    ) reads
),

-- An expression is opaque if the catalogs do not show what it uses. Command type 1 is SELECT.
classified AS (
    SELECT *, calls_privileged OR (catalog = 'pg_proc'::regclass AND (reads_catalog OR tree ~ ':commandType [^1]')) AS is_opaque
    FROM with_reads
),

-- The fields of reach.Expression. For a read, the planner evaluates the constant parts of a table's expressions, but only a
-- SECURITY DEFINER function could receive their values.
expressions AS (
    SELECT catalog, oid, owner::regrole::text, needs_write AND calls_definer IS NOT TRUE AS needs_write, is_opaque,
        is_opaque OR calls_forbidden OR reads_hidden AS uses_privileges, callees
    FROM classified
    WHERE is_opaque OR calls_forbidden OR reads_hidden OR callees IS NOT NULL
),

-- The body is null if it does not show what the function uses. The caller of a polymorphic function chooses a type, which can have code.
functions AS (
    SELECT catalog, f.oid, proowner::regrole::text AS owner, prosecdef AS is_definer,
        CASE WHEN lanname IN ('sql', 'plpgsql')
            AND NOT (prosecdef AND EXISTS (SELECT FROM pg_type WHERE oid = ANY (proargtypes) AND typtype = 'p'))
        THEN prosrc END AS body
    FROM routine f JOIN pg_language l ON l.oid = prolang
    WHERE f.oid >= 16384 AND NOT is_compiled
),

-- Each row says that evaluating the first object can evaluate the second.
edges AS (
    -- What an object uses
    SELECT classid, objid, refclassid, refobjid FROM pg_depend WHERE objid >= 16384 AND refobjid >= 16384 AND deptype IN ('n', 'a', 'i')
    -- Its parts, except foreign keys
    UNION
    SELECT CASE WHEN classid = 'pg_rewrite'::regclass AND relkind = 'm' THEN $OWN ELSE refclassid END, refobjid, classid, objid
    FROM pg_depend LEFT JOIN pg_class c ON (c.tableoid, c.oid) = (refclassid, refobjid)
    WHERE objid >= 16384 AND deptype IN ('a', 'i')
        AND classid = ANY ('{pg_class,pg_constraint,pg_statistic_ext,pg_rewrite,pg_policy,pg_amop,pg_amproc}'::regclass[])
        AND (classid, objid) NOT IN (SELECT tableoid, oid FROM pg_constraint WHERE contype = 'f')
    -- Its children
    UNION
    SELECT 'pg_class'::regclass, inhparent, 'pg_class'::regclass, inhrelid FROM pg_inherits
    -- The casts and operator classes of a type. No catalog records that an expression uses them, as to_json and ORDER BY do.
    UNION
    SELECT 'pg_type'::regclass, type, tableoid, oid FROM pg_cast, unnest(ARRAY[castsource, casttarget]) type WHERE type >= 16384
    UNION
    SELECT 'pg_type'::regclass, opcintype, tableoid, oid FROM pg_opclass WHERE opcintype >= 16384
    -- The negator and the commutator, with which the planner can replace an operator
    UNION
    SELECT tableoid, oid, tableoid, other FROM pg_operator, unnest(ARRAY[oprnegate, oprcom]) other WHERE other >= 16384
),

-- What the text of a function can refer to. It can use an operator or a cast without naming it, so these have an empty name.
names (name, catalog, oid, is_opaque) AS (
    SELECT relname::text, tableoid, oid, false FROM pg_class
    UNION ALL
    SELECT typname, tableoid, oid, false FROM pg_type WHERE oid >= 16384
    UNION ALL
    SELECT proname, catalog, oid, is_compiled AND looks_privileged FROM routine WHERE oid >= 16384 OR looks_privileged
    UNION ALL
    SELECT '', tableoid, oid, false FROM (SELECT tableoid, oid FROM pg_operator UNION ALL SELECT tableoid, oid FROM pg_cast) o
    WHERE oid >= 16384 AND NOT EXISTS (SELECT FROM extension_member x WHERE (x.catalog, x.oid) = (o.tableoid, o.oid))
)
