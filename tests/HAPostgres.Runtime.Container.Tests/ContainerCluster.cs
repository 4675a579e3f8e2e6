using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using HAPostgres.InMemory;
using HAPostgres.Runtime;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using Npgsql;

namespace HAPostgres.Containers;

/// <summary>The base class of tests that run hapg's commands against a <see cref="ContainerSwarm"/>.</summary>
/// <param name="hosts">Each has a member. The first, "a", also has all other services.</param>
public abstract class ContainerCluster(params string[] hosts) : IAsyncLifetime
{
    internal const string Rows = "SELECT string_agg(name, ', ' ORDER BY id) FROM items";
    internal const string CreateTable = "CREATE TABLE items (id serial PRIMARY KEY, name text UNIQUE)";

    internal static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private static readonly Lock s_parser = new();
    private static RootCommand? s_root;

    private Sandbox? _sandbox;

    internal ContainerSwarm Swarm { get; private set; } = null!;

    internal JsonNode Manifest { get; } =
        JsonNode.Parse(
            $$"""
            {
              "name": "orders",
              "hosts": ["{{string.Join("\", \"", hosts)}}"],
              "postgres": {
                "roles": ["shop"],
                "databases": [{ "name": "shop", "owner": "shop" }],
                "parameters": { "shared_buffers": "32MB", "wal_level": "logical" }
              },
              "patroni": { "ttl": "40s", "loopWait": "2s", "retryTimeout": "15s", "synchronousModeStrict": true },
              "etcd": { "members": [{ "name": "etcd-a", "host": "a" }] },
              "pgbouncer": {
                "hosts": ["a"],
                "port": {{TestPorts.Reserve()}},
                "maxClientConnections": 500,
                "poolMode": "transaction",
                "queryWaitTimeout": "10min"
              },
              "haproxy": {
                "hosts": ["a"],
                "maxConnections": 500,
                "primaryPort": {{TestPorts.Reserve()}},
                "replicasPort": {{TestPorts.Reserve()}},
                "statsPort": {{TestPorts.Reserve()}}
              },
              "backup": { "repositories": [{ "host": "a" }], "schedule": { "differential": "never" } }
            }
            """
        )!;

    internal ClusterTopology Topology => Rendered.Topology;

    internal SecretsDirectory Secrets =>
        SecretsDirectory.Find($"{_sandbox!.Root}/secrets", "orders", Rendered.Artifacts.FullPath, static _ => null);

    internal static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private RenderedManifest Rendered => RenderedManifest.Of(Manifest.ToJsonString());

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && Environment.GetEnvironmentVariable("HAPOSTGRES_CLUSTER_TESTS") == "1",
            "requires root, a local engine with the images, and HAPOSTGRES_CLUSTER_TESTS=1; build/test.sh runs it"
        );
        _sandbox = await Sandbox.CreateAsync();
        Swarm = new(_sandbox, hosts);
        await Swarm.Client.CheckManagerAsync(Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_sandbox is null)
            return;
        await Swarm.DisposeAsync();
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            foreach (TaskContainer container in Swarm.Containers.Where(static c => !c.Definition.IsJob))
                Log($"== {container.Name}\n{(await Sandbox.RunAsync("docker", "logs", "--tail=30", container.Name)).Output}");
        }
        await _sandbox.DisposeAsync();
    }

    /// <summary>Runs a command for the current manifest. The command must return the expected exit code.</summary>
    /// <returns>Its output.</returns>
    internal async Task<string> HapgAsync(string line, ExitCode expected = ExitCode.Success)
    {
        ParseResult parsed;
        lock (s_parser)
            parsed = (s_root ??= CommandLine.Build(Topology)).Parse($"{line} --yes --timeout {Timeout.TotalSeconds}s");
        Assert.Empty(parsed.Errors);
        using StringWriter output = new();
        using CommandContext context = Open(output, GlobalOptions.Read(parsed));
        CommandDefinition command = CommandLine.Commands.Single(c => c.Name == parsed.CommandResult.Command.Name);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(2 * Timeout);
        try
        {
            Assert.Equal(expected, await command.RunAsync(context, parsed, limit.Token));
            return output.ToString();
        }
        finally
        {
            Log($"$ hapg {line}\n{output}");
        }
    }

    /// <summary>Runs a statement as the application, through the pooler.</summary>
    internal async Task<string> QueryAsync(string sql)
    {
        NpgsqlConnectionStringBuilder settings = new()
        {
            Host = (await Swarm.Client.NodesAsync(Cancel))[0].Address,
            Port = Topology.PgBouncer.Port,
            Username = "shop",
            Password = Secrets.ReadEnv()["ROLE_SHOP_PASSWORD"],
            Pooling = false,
            Timeout = (int)Timeout.TotalSeconds,
            CommandTimeout = (int)Timeout.TotalSeconds,
        };
        await using NpgsqlConnection connection = new(settings.ConnectionString);
        await connection.OpenAsync(Cancel);
        await using NpgsqlCommand command = new(sql, connection);
        return $"{await command.ExecuteScalarAsync(Cancel)}";
    }

    internal Task InsertAsync(string name) => QueryAsync($"INSERT INTO items (name) VALUES ('{name}')");

    internal Task<string> ExecAsync(string service, params string[] command) =>
        Sandbox.DockerAsync(["exec", Swarm.Newest(service).Name, .. command]);

    /// <summary>Runs a statement as the superuser, in a service's container.</summary>
    internal Task<string> PsqlAsync(string service, string sql, string database = "shop") =>
        ExecAsync(service, "psql", "-XAtqc", sql, database);

    /// <summary>Checks the rows through the pooler, and on each member after it has replayed the leader's WAL.</summary>
    internal async Task AssertRowsAsync(string expected, params IEnumerable<string> members)
    {
        Assert.Equal(expected, await QueryAsync(Rows));
        string position = await QueryAsync("SELECT pg_current_wal_flush_lsn()::text");
        string replayed = $"SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '{position}'";
        foreach (string member in members)
        {
            await UntilAsync($"{member} has replayed {position}", async () => await PsqlAsync(member, replayed) == "t");
            Assert.Equal(expected, await PsqlAsync(member, Rows));
        }
    }

    /// <summary>The repository takes and verifies its first backup without a command.</summary>
    internal async Task WaitForBackupAsync(Predicate<BackupReport> isReady)
    {
        using CommandContext context = Open(TextWriter.Null, new());
        await UntilAsync(
            "the first backup is ready",
            async () => isReady(await BackupProbe.ReadAsync(context, Cancel)),
            intervalSeconds: 5
        );
    }

    internal static async Task UntilAsync(string description, Func<Task<bool>> condition, int intervalSeconds = 1)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            Assert.True(waited.Elapsed < Timeout, $"Timed out waiting until {description}.");
            await Task.Delay(TimeSpan.FromSeconds(intervalSeconds), Cancel);
        }
    }

    private CommandContext Open(TextWriter output, RunOptions options) =>
        new(Topology, Rendered.Artifacts, Secrets, Swarm.Client, new Reporter(json: false, output, output, redirected: true), options);

    private static void Log(string text) => TestContext.Current.TestOutputHelper!.WriteLine(text);
}
