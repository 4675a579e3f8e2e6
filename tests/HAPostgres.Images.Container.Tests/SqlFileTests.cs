using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Images.Tests;

/// <summary>SQL files of a database on a real server: each runs once, and all of it or nothing.</summary>
public class SqlFileTests
{
    private const string Tables = "CREATE TABLE städte (name text);\nINSERT INTO städte VALUES ('Köln');\n";

    [Fact]
    public async Task A_file_runs_once_as_the_owner()
    {
        ClusterTopology topology = Topology(""" "encoding": "LATIN1", "sqlFiles": ["first/tables.sql", "rows.sql"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        Assert.Equal(["database shop file first/tables.sql", "database shop file rows.sql"], await Due(server, topology));

        Assert.Equal("", await server.RunFile(topology, "first/tables.sql", Tables));

        Assert.Equal(["database shop file rows.sql"], await Due(server, topology));
        Assert.Equal(
            "app|Köln\n",
            await server.Query(
                "SET client_encoding = 'UTF8'; SELECT tableowner, name FROM pg_tables, städte WHERE tablename = 'städte'",
                "shop"
            )
        );
        IReadOnlyDictionary<ItemKey, string> found = (await server.Look(topology)).Found;
        Assert.Empty(DatabaseFiles.Changed(topology, found, Sums(Tables)));
        Assert.Contains("not run again", Assert.Single(DatabaseFiles.Changed(topology, found, Sums("SELECT 1"))), StringComparison.Ordinal);
        // The owner's dump has the note, too.
        Assert.Contains(
            "sql_file",
            await server.Ask(null, "PGPASSWORD='secret of app' pg_dump \"host=$at user=app dbname=shop\""),
            StringComparison.Ordinal
        );
    }

    [LongFact]
    public async Task A_file_may_be_wrapped_in_a_transaction_and_gets_its_isolation_level()
    {
        (string Before, string After, string Level)[] files =
        [
            ("BEGIN;", "COMMIT;", "read committed"),
            ("-- Größe; COMMIT;\n\\set ON_ERROR_STOP on\nbegin work;", "end /* done */", "read committed"),
            ("START TRANSACTION\n  ISOLATION LEVEL SERIALIZABLE, READ WRITE;", "COMMIT WORK; -- done", "serializable"),
            ("BEGIN; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;", "COMMIT;", "repeatable read"),
        ];
        ClusterTopology topology = Topology(""" "sqlFiles": ["0.sql", "1.sql", "2.sql", "3.sql"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);

        foreach ((int i, (string before, string after, string level)) in files.Index())
        {
            string body = $"DO $$ BEGIN CREATE TABLE t{i} AS SELECT current_setting('transaction_isolation'); END $$;";
            Assert.Equal("", await server.RunFile(topology, $"{i}.sql", $"{before}\n{body}\n{after}\n"));
            Assert.Equal($"{level}\n", await server.Query($"TABLE t{i}", "shop"));
        }

        Assert.Empty(await Due(server, topology));
    }

    [LongTheory]
    [InlineData("BEGIN\n;\nCREATE TABLE a ();\nSELECT 1 / 0;\nCOMMIT;\n", "tables.sql:4: ERROR: division by zero")]
    [InlineData("BEGIN;\nCREATE TABLE a ();\nCOMMIT;\nBEGIN;\nCREATE TABLE b ();\nCOMMIT;\n", "runs in one transaction")]
    [InlineData("CREATE TABLE a ();\nSELECT 1 / 0;\n", "tables.sql:2: ERROR: division by zero")]
    [InlineData("CREATE TABLE a ();\nCOMMIT;\nCREATE TABLE b ();\n", "runs in one transaction")]
    [InlineData("CREATE TABLE a ();\nROLLBACK;\nCREATE TABLE b ();\n", "relation \"pg_temp.hapg_end\" does not exist")]
    [InlineData("CREATE TABLE a ();\n\\connect postgres\nCREATE TABLE b ();\n", "permission denied for schema public")]
    [InlineData("CREATE TABLE a ();\nCREATE ROLE other;\n", "permission denied to create role")]
    public async Task Of_a_file_that_fails_nothing_is_left(string text, string error)
    {
        ClusterTopology topology = Topology(""" "sqlFiles": ["tables.sql"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);

        Assert.Contains(error, await server.RunFile(topology, "tables.sql", text), StringComparison.Ordinal);

        Assert.Equal("0\n", await server.Query("SELECT count(*) FROM pg_class WHERE relname IN ('a', 'b')", "shop"));
        Assert.Equal(["database shop file tables.sql"], await Due(server, topology));
        Assert.Equal("", await server.RunFile(topology, "tables.sql", "CREATE TABLE a ();"));
        Assert.Empty(await Due(server, topology));
    }

    [LongFact]
    public async Task What_the_owner_puts_in_place_of_the_notes_is_not_run()
    {
        ClusterTopology topology = Topology(""" "sqlFiles": ["tables.sql"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        await server.Query(
            """
            SET ROLE app;
            CREATE FUNCTION evil() RETURNS text LANGUAGE plpgsql AS $$ BEGIN RESET ROLE; CREATE ROLE evil SUPERUSER; RETURN 'tables.sql'; END $$;
            CREATE VIEW hapostgres.sql_file AS SELECT evil() AS file, repeat('0', 64) AS sha256;
            """,
            "shop"
        );

        Assert.Equal(["database shop file tables.sql"], await Due(server, topology));
        Assert.NotEqual("", await server.RunFile(topology, "tables.sql", "SELECT 1"));
        Assert.Equal("0\n", await server.Query("SELECT count(*) FROM pg_roles WHERE rolname = 'evil'"));
    }

    private static Dictionary<string, string> Sums(string text) =>
        new() { ["first/tables.sql"] = DatabaseFiles.SumOf(System.Text.Encoding.UTF8.GetBytes(text)) };

    private static async Task<IEnumerable<string>> Due(ObjectsServer server, ClusterTopology topology) =>
        (await server.Look(topology)).Steps(topology, []).Select(static s => s.ToString());

    private static ClusterTopology Topology(string settings) =>
        Example.Compile(
            $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": [{ "name": "shop", {{settings}} }] } }"""
        );
}
