using System.Text.Json.Nodes;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A cluster with transaction pooling whose manifest changes its major version.</summary>
internal sealed class UpgradeLab(ManifestSwarm swarm) : IAsyncDisposable
{
    public static readonly string[] Hosts = ["node1", "node2", "node3"];
    public static readonly string[] Confirmed = ["--yes", "--confirm", "orders"];

    private const string Schema = """
        CREATE EXTENSION pg_trgm VERSION '1.5';
        CREATE TABLE notes (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, body text, size int GENERATED ALWAYS AS (length(body)) STORED);
        INSERT INTO notes (body)
        SELECT string_agg(md5((n * g)::text), ' ') FROM generate_series(1, 20) n, generate_series(1, 200) g GROUP BY n;
        CREATE INDEX ON notes USING gin (body gin_trgm_ops);
        CREATE MATERIALIZED VIEW sizes AS SELECT size FROM notes;
        CREATE TABLE parts (id int) PARTITION BY RANGE (id);
        CREATE TABLE part PARTITION OF parts DEFAULT;
        INSERT INTO parts VALUES (1);
        CREATE UNLOGGED TABLE cache (id serial PRIMARY KEY);
        INSERT INTO cache DEFAULT VALUES;
        SELECT lo_from_bytea(4242, 'large object');
        """;

    private const string Checksums = """
        SELECT md5(string_agg(query_to_xml(format('SELECT count(*), sum(hashtextextended(t::text, 0)) FROM %s t', oid::regclass),
            false, true, '')::text, '' ORDER BY relname))
        FROM pg_class WHERE relkind IN ('r', 'm') AND relpersistence = 'p'
            AND (relnamespace = 'public'::regnamespace OR relname = 'pg_largeobject')
        """;

    public ManifestSwarm Swarm => swarm;

    public int Version { get; set; }

    /// <summary>Whether poolers and clients wait five minutes. With many tables, a slow machine exceeds their default timeouts.</summary>
    public bool AllowsLongPause { get; set; }

    public string Leader { get; private set; } = "";

    /// <summary>The last replica keeps the old version.</summary>
    public string Relinked => Hosts.First(h => h != Leader);

    /// <summary>A connected client waits for as long as the poolers hold it.</summary>
    public string Pool =>
        new NpgsqlConnectionStringBuilder(swarm.ConnectionString(6432, "node1")) { CommandTimeout = 300 }.ConnectionString;

    public static async Task<UpgradeLab> BootAsync() => new(await ManifestSwarm.Boot(3));

    /// <param name="rows">Per table. A row takes about 1 kB.</param>
    public async Task DeployAsync(int version, int tables, int rows)
    {
        await SetVersionAsync(version);
        Assert.DoesNotContain("could not confirm", await SucceedAsync("up", "--yes"), StringComparison.Ordinal);
        foreach (string host in Hosts)
            Assert.Equal("changes", await SqlAsync(host, "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'"));
        Leader = await swarm.LeaderHost(Hosts);
        await LabCluster.Until(async () => (await BackupTests.Backups(swarm, Manifest())).Length > 0, "no first backup was taken");
        await SqlAsync(Leader, Schema);
        await VerifyBackupAsync();
        await SqlAsync(
            Leader,
            $"""
            DO $$ BEGIN FOR n IN 1..{tables} LOOP
              EXECUTE format('CREATE TABLE t%s (id serial PRIMARY KEY, body char(400), more char(550))', n);
              EXECUTE format('INSERT INTO t%s (body, more) SELECT md5(g::text), g FROM generate_series(1, {rows}) g', n);
              COMMIT;
            END LOOP; END $$
            """
        );
    }

    public async Task SetVersionAsync(int version)
    {
        Version = version;
        await swarm.Lab.Load(ManifestCompiler.Compile(new("cluster.hapg.json", Manifest())).Topology!.Patroni.Image);
    }

    public string Manifest()
    {
        JsonNode manifest = JsonNode.Parse(BackupTests.Manifest)!;
        manifest["postgres"]!["version"] = Version;
        manifest["postgres"]!["parameters"]!["wal_level"] = "logical";
        manifest["postgres"]!["parameters"]!["max_locks_per_transaction"] = 256;
        manifest["postgres"]!["databases"] = JsonNode.Parse("""[{ "name": "app", "owner": "app" }, { "name": "feed", "owner": "app" }]""");
        manifest["postgres"]!["roles"] = JsonNode.Parse("""[{ "name": "app" }]""");
        manifest["patroni"]!["slots"] = JsonNode.Parse("""[{ "name": "changes", "database": "feed", "plugin": "test_decoding" }]""");
        manifest["pgbouncer"]!["poolMode"] = "transaction";
        if (AllowsLongPause)
            manifest["pgbouncer"]!["queryWaitTimeout"] = "300s";
        return manifest.ToJsonString();
    }

    public async Task<ShellResult> RunAsync(params string[] arguments)
    {
        ShellResult result = await swarm.Run(Manifest(), arguments);
        TestContext.Current.SendDiagnosticMessage($"{string.Join(' ', arguments)}\n{result.Output}");
        return result;
    }

    public async Task<string> SucceedAsync(params string[] arguments) => (await RunAsync(arguments)).Succeeded().Output;

    /// <summary>
    /// Debian's PostgreSQL 18.6 cannot read the column versions of 15.20 and 17.12. If the new image is that old, this makes the tables
    /// look as if an earlier minor release had created them. None of them stores a composite value.
    /// </summary>
    public async Task BackdateTablesAsync()
    {
        string image = ManifestCompiler.Compile(new("cluster.hapg.json", Manifest())).Topology!.Patroni.Image;
        ShellResult version = await swarm.Lab.Docker(Leader, "run", "--rm", "--network=none", image, "postgres", "--version");
        if (!version.Succeeded().Output.Contains(" 18.6 ", StringComparison.Ordinal))
            return;
        Measured.Note("the column versions of the source were removed, because the target is PostgreSQL 18.6");
        foreach (string database in (await SqlAsync(Leader, "SELECT datname FROM pg_database WHERE datallowconn")).Split('\n'))
            await SqlAsync(
                Leader,
                "UPDATE pg_attribute SET attoptions = NULL WHERE attrelid >= 16384 AND attoptions IS NOT NULL",
                database
            );
    }

    /// <summary>Moves the leader away from node1, whose engine and pooler the tests use.</summary>
    public async Task AvoidFirstHostAsync()
    {
        if (await swarm.LeaderHost(Hosts) == "node1")
            await SucceedAsync("switchover", "--yes");
        Leader = await swarm.LeaderHost(Hosts);
    }

    public Task KillAtAsync(string step, string[] arguments, Func<Task>? meanwhile = null) =>
        swarm.KillAt(Manifest(), step, arguments, meanwhile);

    public async Task<string> SqlAsync(string host, string statement, string database = "app") =>
        (await ExecAsync(host, "psql", "-XAtq", "--dbname", database, "--command", statement)).Succeeded().Output.Trim();

    public async Task<ShellResult> ExecAsync(string host, params string[] command) =>
        await swarm.Lab.Docker(host, ["exec", await swarm.Lab.Container(host, $"orders_patroni-{host}"), .. command]);

    public Task<string> ChecksumAsync(string host) => SqlAsync(host, Checksums);

    /// <summary>Finishes the upgrade, and checks the data on every member.</summary>
    public async Task FinishAsync(string checksum)
    {
        await SucceedAsync(["deploy", "--finish", .. Confirmed]);
        foreach (string host in Hosts)
        {
            Assert.StartsWith($"{Version}.", await SqlAsync(host, "SHOW server_version"), StringComparison.Ordinal);
            Assert.Equal(checksum, await ChecksumAsync(host));
        }
        Leader = Relinked;
        // A finish that also updates the images has already switched over.
        if (await swarm.LeaderHost(Hosts) != Leader)
            await SucceedAsync("switchover", "--to", $"patroni-{Leader}", "--yes");
        (await ExecAsync(Leader, "pg_amcheck", "--all", "--install-missing", "--heapallindexed")).Succeeded();
        await SucceedAsync("plan");
    }

    public ValueTask DisposeAsync() => swarm.DisposeAsync();

    /// <summary>The schedule verifies the first backup.</summary>
    private Task VerifyBackupAsync() =>
        LabCluster.Until(
            async () => (await RunAsync("backups")).Output.Contains("verified at", StringComparison.Ordinal),
            "the first backup was not verified"
        );
}
