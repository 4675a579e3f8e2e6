using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;

namespace HAPostgres.Images.Tests;

/// <summary>The superuser's scripts on a real server, in a database whose owner has planted code for them.</summary>
public class PrivilegeTests
{
    private const string Roles = """ "roles": ["app", "other", { "name": "readers", "login": false }] """;

    [Fact]
    public async Task No_script_runs_code_of_the_owner_or_uses_its_settings()
    {
        ClusterTopology before = Shop(""" "grants": [{ "role": "readers", "privileges": ["write"] }] """),
            after = Shop(
                """
                "schemas": ["sales"], "grants": [{ "role": "other", "schema": "sales" }, "other"],
                "settings": { "application_name": "a\\b" },
                "extensions": ["citext", "pg_buffercache", { "name": "hstore", "schema": "sales" }], "sqlFiles": ["tables.sql"]
                """
            );
        await using ObjectsServer server = await ObjectsServer.Start(before);
        Assert.Equal("", await server.QueryAs("app", "shop", File.ReadAllText(Path.Combine(Example.Root, "tests/tenant-traps.sql"))));

        await server.Deploy(after, before);
        // Scripts of extensions can return to the search path of the connection.
        const string Script = """
            \connect -reuse-previous=on shop
            SET search_path = pg_catalog;
            DO $$ BEGIN ASSERT (SELECT reset_val FROM pg_settings WHERE name = 'search_path') = 'public'; END $$;
            """;
        Assert.Equal("", (await server.Run(new DeclaredObjects.ChangeObjects([], [], Script, [], new([], [], [], [])))).Error);
        Assert.Equal("", await server.RunFile(after, "tables.sql", "CREATE TABLE orders (); RESET ROLE; RESET SESSION AUTHORIZATION;"));
        string file = (await server.QueryAs("app", "shop", "SELECT pg_catalog.pg_relation_filepath('orders')")).Trim();
        // This setting locks the owner out too, so it is not among the traps.
        Assert.Equal("", await server.Query("SET ROLE app; ALTER DATABASE shop SET local_preload_libraries = missing"));
        PackageUse[] uses = (await server.Run(new PackageUse.Request(Standby: false))).Value;
        await server.Query("ALTER DATABASE shop RESET local_preload_libraries");

        Assert.Equal(
            ["hapostgres pg_stat_statements", "shop citext", "shop hstore", "shop pg_buffercache"],
            uses.Where(static u => u is { Kind: "extension", Name: not "plpgsql" }).Select(static u => $"{u.Database} {u.Name}").Order()
        );
        Assert.Equal("table public.orders", (await server.Run(new DamagedRelations.Request(new() { [file] = "shop" }))).Value[file]);
        Assert.Equal(
            "f\ncitext|public\nhstore|sales\npg_buffercache|public\n",
            await server.QueryAs(
                "app",
                "shop",
                """
                SET search_path = pg_catalog;
                SELECT is_called FROM trap.sprung;
                SELECT extname, extnamespace::regnamespace FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY 1;
                """
            )
        );
        // The traps work: a superuser session that is not protected runs into one.
        Assert.Contains(
            "tenant code ran as postgres",
            await server.Ask(
                null,
                """
                PGOPTIONS='-c statement_timeout=0 -c transaction_timeout=0 -c idle_session_timeout=0' \
                  psql -X "host=$at user=postgres dbname=shop" -c 'SELECT now()'
                """
            ),
            StringComparison.Ordinal
        );
    }

    [LongFact]
    public async Task A_database_name_is_never_executed_as_SQL()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Shop(""" "schemas": [] """));

        const string Injection = "pg_tblspc/0, 0); CREATE ROLE injected; --/1";
        DamagedRelations.Request request = new(new() { ["base/1/1"] = $"x\n{Injection}|", [Injection] = "" });
        Assert.Empty((await server.Run(request)).Value);

        Assert.Equal("", await server.Query("SELECT rolname FROM pg_roles WHERE rolname = 'injected'"));
    }

    [LongTheory]
    [InlineData("CREATE FUNCTION cube_dim(text) RETURNS int RETURN 1", "function public.cube_dim(text) (owner app)")]
    [InlineData("CREATE OPERATOR < (LEFTARG = int, RIGHTARG = int, FUNCTION = int4lt)", "operator public.<(integer,integer) (owner app)")]
    public async Task An_untrusted_extension_is_rejected_while_its_script_could_call_code_of_the_owner(string planted, string named)
    {
        ClusterTopology topology = Shop(""" "extensions": ["earthdistance"] """);
        await using ObjectsServer server = await ObjectsServer.Start(Shop(""" "schemas": [] """));
        Assert.Equal("", await server.QueryAs("app", "shop", $"CREATE FUNCTION unrelated() RETURNS int RETURN 1; {planted}"));

        Assert.Contains($"could execute code of another role: {named}. Review", await server.TryDeploy(topology), StringComparison.Ordinal);

        Assert.Equal("plpgsql\n", await server.Query("SELECT extname FROM pg_extension", "shop"));
        await server.QueryAs("app", "shop", "DROP FUNCTION IF EXISTS cube_dim(text); DROP OPERATOR IF EXISTS public.< (int, int)");
        Assert.Single(await server.Deploy(topology));
    }

    [LongFact]
    public async Task An_extension_update_waits_for_uncommitted_definitions_and_then_checks_them()
    {
        ClusterTopology topology = Shop(""" "extensions": [{ "name": "pg_buffercache", "version": "1.4" }] """);
        await using ObjectsServer server = await ObjectsServer.Start(
            Shop(""" "extensions": [{ "name": "pg_buffercache", "version": "1.2" }] """)
        );
        const string Plant = "SET ROLE app; CREATE FUNCTION pg_buffercache_summary(int) RETURNS int RETURN 1";
        await server.OpenTransaction("shop", Plant);

        Assert.Contains("lock timeout", await server.TryDeploy(topology), StringComparison.Ordinal);

        await server.EndTransaction();
        await server.Query(Plant, "shop");
        Assert.Contains("public.pg_buffercache_summary(integer) (owner app)", await server.TryDeploy(topology), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task A_file_of_the_superuser_does_not_run_code_of_a_former_owner()
    {
        ClusterTopology topology = Shop(""" "owner": "postgres", "sqlFiles": ["a.sql"] """);
        const string Text = "-- Größe\nCREATE TABLE sizes AS SELECT round(1.5::float8, 1);";
        await using ObjectsServer server = await ObjectsServer.Start(Shop(""" "schemas": [] """));
        await server.QueryAs(
            "app",
            "shop",
            "CREATE TABLE hapostgres.sql_file (file text, sha256 text); CREATE FUNCTION round(float8, int) RETURNS int RETURN 1"
        );
        await server.Deploy(topology);

        Assert.Contains("sql_file must be a table", await server.RunFile(topology, "a.sql", Text), StringComparison.Ordinal);
        await server.Query("DROP TABLE hapostgres.sql_file", "shop");
        Assert.Contains(
            "public.round(double precision,integer) (owner app)",
            await server.RunFile(topology, "a.sql", Text),
            StringComparison.Ordinal
        );

        await server.Query("ALTER FUNCTION round(float8, int) OWNER TO postgres", "shop");
        Assert.Equal("", await server.RunFile(topology, "a.sql", Text));
        Assert.Equal("1\n", await server.Query("TABLE public.sizes", "shop"));
    }

    [LongFact]
    public async Task Memberships_and_privileges_are_revoked_from_every_grantor()
    {
        ClusterTopology before = Topology(
            """
            "roles": ["app", { "name": "other", "memberOf": ["readers"] }, "admin", { "name": "readers", "login": false }],
            "databases": [{ "name": "shop", "schemas": ["sales"], "grants": [{ "role": "readers", "schema": "sales" }] }]
            """
        );
        await using ObjectsServer server = await ObjectsServer.Start(before);
        Assert.Equal(
            "",
            await server.Query(
                """
                GRANT readers TO admin WITH ADMIN OPTION;
                SET ROLE app;
                CREATE TABLE sales.orders ();
                GRANT CONNECT ON DATABASE shop TO admin WITH GRANT OPTION;
                GRANT ALL ON SCHEMA sales TO admin WITH GRANT OPTION;
                GRANT SELECT ON sales.orders TO admin WITH GRANT OPTION;
                SET ROLE admin;
                GRANT readers TO other;
                GRANT CONNECT ON DATABASE shop TO readers;
                GRANT USAGE ON SCHEMA sales TO readers;
                GRANT SELECT ON sales.orders TO readers;
                ALTER DEFAULT PRIVILEGES IN SCHEMA sales GRANT SELECT ON TABLES TO readers;
                """,
                "shop"
            )
        );

        await server.Deploy(Shop(""" "schemas": ["sales"] """), before);

        Assert.Equal(
            "f|f|f|f|t\n",
            await server.Query(
                """
                SELECT pg_has_role('other', 'readers', 'MEMBER'), has_database_privilege('readers', 'shop', 'CONNECT'),
                  has_schema_privilege('readers', 'sales', 'USAGE'), has_table_privilege('readers', 'sales.orders', 'SELECT'),
                  has_table_privilege('admin', 'sales.orders', 'SELECT')
                """,
                "shop"
            )
        );
    }

    [LongFact]
    public async Task DDL_and_SQL_files_stop_waiting_for_a_lock()
    {
        ClusterTopology topology = Shop(""" "connectionLimit": 90, "sqlFiles": ["a.sql"] """);
        await using ObjectsServer server = await ObjectsServer.Start(Shop(""" "schemas": [] """));
        await server.QueryAs("app", "shop", "CREATE TABLE orders ()");
        await server.OpenTransaction("shop", "TABLE orders; ALTER DATABASE shop CONNECTION LIMIT 5");

        Assert.NotNull(LockTimeout.Remedy(await server.TryDeploy(topology)));
        Assert.NotNull(LockTimeout.Remedy(await server.RunFile(topology, "a.sql", "ALTER TABLE orders ADD id int;")));
    }

    private static ClusterTopology Shop(string settings) => Topology($$"""{{Roles}}, "databases": [{ "name": "shop", {{settings}} }] """);

    private static ClusterTopology Topology(string postgres) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{postgres}} } }""");
}
