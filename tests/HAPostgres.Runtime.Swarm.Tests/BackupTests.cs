using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>WAL archived from the first start, backups, and the way back to a point in time; all on one swarm.</summary>
public class BackupTests
{
    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(3);

    [LongFact]
    public async Task Rows_come_back_after_a_mistake_and_after_the_loss_of_all_data_and_a_dead_repository_holds_up_no_stop()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        (await swarm.Run(Manifest, "up", "--yes")).Succeeded();
        // The first full backup is taken by itself.
        await DeployedCluster.Until(async () => (await Backups(swarm, Manifest)).Length > 0, "the service took no full backup by itself");
        string leader = swarm.ConnectionString(5000, s_hosts);
        await Execute(leader, "CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g");
        (await swarm.Run(Manifest, "backup")).Succeeded();
        Assert.Equal(["full", "incr"], await Backups(swarm, Manifest));
        (await swarm.Run(Manifest, "backup", "check")).Succeeded();
        await IsWhole(swarm);
        await RebuildFromBackup(swarm, leader);

        // A switchover moves the archive to a new timeline; no WAL file may be missing between them.
        (await swarm.Run(Manifest, "switchover", "--yes")).Succeeded();
        await Execute(leader, "INSERT INTO kept SELECT g FROM generate_series(1001, 2000) g");
        string before = await Ask(leader, "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'");
        await Execute(leader, "DROP TABLE kept");

        ShellResult restored = await swarm.Run(Manifest, "restore", "--time", before, "--confirm", "orders");
        Assert.True(restored.ExitCode == 0 && !restored.Output.Contains("could not archive", StringComparison.Ordinal), restored.Output);
        Assert.Equal("2000", await Ask(leader, "SELECT count(*) FROM kept"));
        (await swarm.Run(Manifest, "verify")).Succeeded();
        (await swarm.Run(Manifest, "restore", "--discard", "--confirm", "orders")).Succeeded();
        (await swarm.Run(Manifest, "restore", "--verify")).Succeeded();

        await LoseAllData(swarm, leader);

        // A repository that does not answer: its service is scaled to nothing.
        (await swarm.Lab.Docker("node1", "service", "scale", "orders_backup-node3=0")).Succeeded();
        ShellResult doctor = await swarm.Run(Manifest, "doctor");
        Assert.True(doctor.ExitCode == 1, doctor.Output);
        Assert.Contains("backup-node3", doctor.Output, StringComparison.Ordinal);
        await using MeasuringWriter writer = await MeasuringWriter.Start(swarm.ConnectionString(6432, s_hosts));
        (await swarm.Run(Manifest, "switchover", "--yes")).Succeeded();
        await writer.WaitForRows(20, s_bound);
        await writer.Stop();
        Measured.Note($"switchover, its repository dead: longest gap {writer.LongestGap.TotalSeconds:0.0} s");
        Assert.Empty(await writer.LostRows(leader));
    }

    private static async Task RebuildFromBackup(ManifestSwarm swarm, string leader)
    {
        // A replica skips a backup that is followed by 30% of its size in WAL. Timed segment switches would reach that in 30 s.
        await AlterSystem(swarm, await swarm.LeaderHost(s_hosts), "SET archive_timeout = 0");
        await Execute(leader, "CREATE TABLE large AS SELECT g, repeat('x', 1000) AS text FROM generate_series(1, 300000) g");
        // Otherwise autovacuum writes each page into the WAL once more, after the backup.
        await Execute(leader, "VACUUM large");
        (await swarm.Run(Manifest, "backup", "--full")).Succeeded();
        string replica = await Ask(leader, "SELECT application_name FROM pg_stat_replication ORDER BY 1 LIMIT 1");
        (await swarm.Run(Manifest, "reinit", replica, "--confirm", replica)).Succeeded();
        // Neither the rebuilt replica nor the backup that is restored later may keep the setting.
        foreach (string member in s_hosts)
            await AlterSystem(swarm, member, "RESET archive_timeout");
        (await swarm.Run(Manifest, "backup")).Succeeded();
        ShellResult log = await swarm.Run(Manifest, "logs", replica, "--since", "5min");
        string[] made = [.. log.Output.Split('\n').Where(static l => l.Contains("replica", StringComparison.Ordinal))];
        Assert.True(
            made.Any(static l => l.EndsWith("replica has been created using repository", StringComparison.Ordinal)),
            string.Join('\n', made)
        );
    }

    private static async Task AlterSystem(ManifestSwarm swarm, string host, string change)
    {
        string[] psql = ["exec", await swarm.Lab.Container(host, $"orders_patroni-{host}"), "psql", "-Xv", "ON_ERROR_STOP=1"];
        (await swarm.Lab.Docker(host, [.. psql, "-c", $"ALTER SYSTEM {change}", "-c", "SELECT pg_reload_conf()"])).Succeeded();
    }

    // As on new hosts: what remains is the repository, the manifest, and the secrets on the operator's machine.
    private static async Task LoseAllData(ManifestSwarm swarm, string leader)
    {
        (await swarm.Run(Manifest, "restore-point", "the last")).Succeeded();
        (await swarm.Run(Manifest, "backup", "check")).Succeeded();
        await Execute(leader, "INSERT INTO kept SELECT g FROM generate_series(2001, 3000) g");
        (await swarm.Run(Manifest, "backup", "check")).Succeeded();
        (await swarm.Run(Manifest, "remove", "--all-data", "--confirm", "DELETE ALL DATA")).Succeeded();
        (await swarm.Run(Manifest, "setup", "--yes")).Succeeded();
        (await swarm.Run(Manifest, "deploy", "--yes")).Succeeded();
        // A new cluster has nothing to do with the backups of the old one, and says so.
        ShellResult other = await swarm.Run(Manifest, "doctor");
        Assert.Contains("belongs to another cluster", other.Output, StringComparison.Ordinal);
        ShellResult check = await swarm.Run(Manifest, "backup", "check");
        Assert.True(check.ExitCode == 1, check.Output);

        Stopwatch clock = Stopwatch.StartNew();
        ShellResult restored = (await swarm.Run(Manifest, "restore", "--confirm", "orders")).Succeeded();
        Assert.Contains("could not archive the last WAL", restored.Output, StringComparison.Ordinal);
        Measured.Note($"all data lost: restored from the repository in {clock.Elapsed.TotalSeconds:0} s");
        Assert.Equal("3000", await Ask(leader, "SELECT count(*) FROM kept"));
        (await swarm.Run(Manifest, "verify")).Succeeded();
        // The first member leads alone, so Patroni's failsafe key does not list the second.
        string[] restore = ["restore", "--name", "the last", "--confirm", "orders", "--member"];
        await swarm.KillAt(Manifest, "rename the data directories", [.. restore, "patroni-node1"]);
        (await swarm.Run(Manifest, [.. restore, "patroni-node2"])).Succeeded();
        Assert.Equal("node2", await swarm.LeaderHost(s_hosts));
        Assert.Equal("2000", await Ask(leader, "SELECT count(*) FROM kept"));
        await IsWhole(swarm);
    }

    private static async Task IsWhole(ManifestSwarm swarm)
    {
        (await swarm.Run(Manifest, "backups")).Succeeded();
        ShellResult status = await swarm.Run(Manifest, "status", "--json");
        int begin = status.Output.IndexOf('{', StringComparison.Ordinal);
        using JsonDocument document = JsonDocument.Parse(status.Output[begin..(status.Output.LastIndexOf('}') + 1)]);
        JsonElement repository = Assert.Single(document.RootElement.GetProperty("backups").EnumerateArray());
        Assert.Equal(0, repository.GetProperty("missingWal").GetInt32());
        Assert.Equal(JsonValueKind.Null, repository.GetProperty("fault").ValueKind);
    }

    /// <summary>Their kinds, oldest first; none while no repository answers.</summary>
    internal static async Task<string[]> Backups(ManifestSwarm swarm, string manifest, string repository = "backup-node3")
    {
        ShellResult result = await swarm.Run(manifest, "backups", "--json");
        int begin = result.Output.IndexOf('{', StringComparison.Ordinal);
        using JsonDocument document = JsonDocument.Parse(result.Output[begin..(result.Output.LastIndexOf('}') + 1)]);
        return document.RootElement.TryGetProperty("backups", out JsonElement backups)
            ?
            [
                .. backups
                    .EnumerateArray()
                    .Where(b => b.GetProperty("repository").GetString() == repository)
                    .Select(static b => b.GetProperty("kind").GetString()!),
            ]
            : [];
    }

    internal static async Task Execute(string connectionString, string sql)
    {
        await using NpgsqlConnection connection = new(connectionString);
        await connection.OpenAsync();
        // 300 MB on three hosts with one disk take their time.
        await using NpgsqlCommand command = new(sql, connection) { CommandTimeout = (int)s_bound.TotalSeconds };
        await command.ExecuteNonQueryAsync();
    }

    internal static async Task<string> Ask(string connectionString, string sql)
    {
        await using NpgsqlConnection connection = new(connectionString);
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(sql, connection);
        return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture)!;
    }

    internal const string Manifest = """
        {
          "name": "orders",
          "hosts": ["node1", "node2", "node3"],
          "postgres": { "parameters": { "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100 } },
          "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
          "etcd": { "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } } },
          "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 10, "minPoolSize": 0, "reservePoolSize": 0 },
          "haproxy": { "maxConnections": 500 },
          "backup": {
            "repositories": [{ "host": "node3" }],
            "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } }
          },
          "objectives": { "recoveryPoint": "10s" }
        }
        """;
}
