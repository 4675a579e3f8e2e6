using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>The module hapostgres_pooling, as the rendered configuration of PgBouncer loads it.</summary>
public class SharedConnectionTests
{
    private const string Replica = """
        pg_basebackup --no-sync --checkpoint=fast --write-recovery-conf --dbname='host=/tmp user=postgres' --pgdata=/tmp/replica
        pg_ctl --pgdata=/tmp/replica --log=/tmp/replica.log --silent start -o '-p 5433 -c unix_socket_directories=/tmp'
        """;

    [Theory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public Task Session_state_fails_on_a_shared_connection(int version) =>
        version >= 17
            ? Run(Topology("transaction", version), Replica, "Transactions Roles Replicas")
            : Run(Topology("transaction", version), "", "Transactions Roles");

    [LongFact]
    public Task Roles_that_override_session_pooling_are_checked() => Run(Topology("session"), "", "Roles");

    [Fact]
    public async Task A_server_without_the_module_ends_a_shared_connection_unless_it_is_the_source_of_an_import()
    {
        ConnectQueries queries = new(Topology("transaction"));

        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            """
            initdb --no-sync --auth=trust --pgdata=/tmp/data >/dev/null
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --silent start
            for query in leader replicas import; do
              psql -XAtq -c "$(</test/$query)" -c "SELECT '$query is usable'" 2>&1 | grep -o '^FATAL\|^ERROR\|.* is usable'
            done
            """,
            new Dictionary<string, string>
            {
                ["/test/leader"] = Sql(queries.Leader),
                ["/test/replicas"] = Sql(queries.Replicas),
                ["/test/import"] = Sql(queries.Import),
            },
            "--tmpfs=/usr/lib/postgresql/17/lib/plugins"
        );

        Assert.Equal((0, "FATAL\nFATAL\nERROR\nimport is usable\n"), (code, output));

        static string Sql(string setting) => Regex.Match(setting, "'(.*)'").Groups[1].Value.Replace("''", "'", StringComparison.Ordinal);
    }

    private static ClusterTopology Topology(string mode, int version = 17) =>
        Example.Compile(
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"],
              "pgbouncer": { "poolMode": "{{mode}}", "readPools": {{(version >= 17 ? "true" : "false")}} },
              "postgres": { "version": {{version}},
                "roles": [{ "name": "app", "poolMode": "transaction", "poolSize": 1 }, { "name": "app_jobs", "poolMode": "session" },
                  { "name": "single", "poolMode": "statement" }, "reader"],
                "databases": [{ "name": "shop", "owner": "app", "grants": [{ "role": "app_jobs" }, { "role": "single" }] }] } }
            """
        );

    private static async Task Run(ClusterTopology topology, string prepare, string classes)
    {
        string tests = await File.ReadAllTextAsync(
            Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/test_shared_connections.py")
        );
        string output = await PooledServer.Run(
            topology,
            $"""
            own shop <<<'GRANT TEMPORARY ON DATABASE shop TO app_jobs; ALTER SYSTEM SET max_prepared_transactions = 1;'
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --silent restart
            {prepare}
            until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done
            python3 - {classes} <<'END'
            {tests}
            END
            """
        );

        Assert.EndsWith("\nOK\n", output, StringComparison.Ordinal);
    }
}
