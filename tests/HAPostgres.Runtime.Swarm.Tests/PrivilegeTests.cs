using HAPostgres.Runtime.Commands;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The commands run against a cluster in which a tenant has planted the code of tests/tenant-traps.sql.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class PrivilegeTests(DeployedCluster cluster)
{
    private const string Declared = "tenant";
    private const string Created = "user=postgres 'of' a tenant";
    private const string Confirm = "--confirm saasodoo-db-infra";

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    private static readonly string[] s_online =
    [
        "setup --yes",
        "plan",
        "verify",
        "status",
        "doctor",
        "history",
        "logs --tail 5",
        $"psql --user postgres --database {Declared} -- --command=\\dx",
        "certs",
        "check",
        "completion bash",
        "reload --yes",
        "pause --yes",
        "resume",
        "restore-point traps",
        "backup check",
        "backups",
    ];

    private static readonly string[] s_disruptive =
    [
        "backup --full",
        "restore --verify",
        "switchover --yes",
        "secrets rotate odoo --yes",
        $"restore {Confirm}",
        $"restore --discard {Confirm}",
    ];

    /// <summary>These commands refuse to run, because the cluster has a leader and no standby cluster.</summary>
    private static readonly string[] s_refused = ["failover --yes", "promote --yes", "demote --yes"];

    /// <summary>These commands take minutes. They start and stop services, or combine the other commands.</summary>
    private static readonly string[] s_omitted = ["restart", "drain", "reinit", "drill", "stop", "start", "remove", "up", "dev"];

    /// <summary>With these settings, the traps make writes or statements fail in the declared database.</summary>
    private static readonly string[] s_blocking =
    [
        "default_transaction_read_only",
        "statement_timeout",
        "transaction_timeout",
        "idle_session_timeout",
    ];

    [Fact]
    public void Every_command_is_listed() =>
        Assert.Equal(
            CommandLine.Build(cluster.Topology).Subcommands.Select(static c => c.Name).Order(),
            ((string[])[.. s_online, .. s_disruptive, .. s_refused, .. s_omitted, "deploy"])
                .Select(static c => c.Split(' ')[0])
                .Distinct()
                .Order()
        );

    [LongFact]
    public async Task No_command_runs_code_of_a_tenant()
    {
        using ArtifactsVariant granted = Variant(""" "grants": ["readers"] """),
            revoked = Variant(
                """ "schemas": ["sales"], "extensions": ["citext", "pg_buffercache"], "settings": { "app.grid": "{{1,2}}" } """
            );
        (await cluster.Swarm.Run(granted, "deploy", "--yes")).Succeeded();
        await AsTenant("postgres", $"CREATE DATABASE \"{Created}\"");
        try
        {
            string traps = File.ReadAllText(Path.Combine(Repository.Root, "tests", "tenant-traps.sql"));
            await AsTenant(Declared, traps);
            await AsTenant(Created, traps);
            // The pooler looks up the password and runs its connect query.
            await AsTenant(Created, "SELECT", cluster.Topology.PgBouncer.Port);

            foreach (string command in (string[])["deploy --yes", .. s_online, .. s_refused, .. s_disruptive])
                await Run(revoked, command);
        }
        finally
        {
            await AsTenant("postgres", $"DROP DATABASE \"{Created}\" WITH (FORCE)");
            (await cluster.Swarm.Deploy("deploy", "--drop", "--yes", "--confirm", Declared, "--confirm", "readers")).Succeeded();
        }
    }

    private async Task Run(ArtifactsVariant variant, string command)
    {
        string[] arguments = command.Split(' ');
        ShellResult result = await (arguments[0] == "psql" ? Psql(arguments) : cluster.Swarm.Run(variant, arguments));
        TestContext.Current.SendDiagnosticMessage($"{command}: exit code {result.ExitCode}");

        if (command == "doctor")
            Assert.True(ReportsOnlyTheBlockingSettings(result.Output), result.Output);
        else
            Assert.True(result.ExitCode == 0 != s_refused.Contains(command), $"{command}: {result.Output}");
        Assert.DoesNotContain("tenant code ran", result.Output, StringComparison.Ordinal);
        await cluster.WaitUntilHealthy(s_bound);
        foreach (string database in new[] { Declared, Created })
            Assert.False((bool)(await AsTenant(database, "SELECT is_called FROM trap.sprung"))!, $"{command} ran a trap in {database}");
    }

    private static bool ReportsOnlyTheBlockingSettings(string output) =>
        s_blocking.All(setting => output.Contains($"database {Declared}: problem: {setting} ", StringComparison.Ordinal))
        && output.Contains($"doctor: {s_blocking.Length} problems,", StringComparison.Ordinal);

    /// <summary>The session belongs to the operator, who protects it as docs/security.md describes.</summary>
    private Task<ShellResult> Psql(string[] arguments) =>
        Shell.Run(
            "dotnet",
            [ExampleSwarm.Program, .. arguments],
            s_bound,
            new Dictionary<string, string>(ExampleSwarm.Environment(cluster.Swarm.Lab.EngineOf("node1")))
            {
                ["PGOPTIONS"] =
                    "-c search_path=pg_catalog -c role=none -c statement_timeout=0 -c transaction_timeout=0 -c idle_session_timeout=0",
            }
        );

    private async Task<object?> AsTenant(string database, string sql, int? port = null)
    {
        await using NpgsqlConnection connection = new(
            new NpgsqlConnectionStringBuilder(cluster.ConnectionString(port ?? cluster.Topology.HAProxy.PrimaryPort))
            {
                Username = "odoo",
                Password = LabCluster.Variable("ROLE_ODOO_PASSWORD"),
                Database = database,
                Timeout = 60,
                CommandTimeout = 120,
            }.ConnectionString
        );
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand statement = new(sql, connection);
        return await statement.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }

    private static ArtifactsVariant Variant(string settings) =>
        ExampleSwarm.Variant(
            ("\"createDatabase\": true }", "\"createDatabase\": true }, { \"name\": \"readers\", \"login\": false }"),
            ("\"databases\": [", $$""" "databases": [{ "name": "{{Declared}}", "owner": "odoo", {{settings}} }, """)
        );
}
