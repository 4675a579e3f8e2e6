using System.Text.Json.Nodes;
using HAPostgres.Client;
using Npgsql;
using Xunit;
using static HAPostgres.Cluster.UpgradeLab;

namespace HAPostgres.Cluster;

public class UpgradeTests
{
    [LongFact]
    public async Task A_gigabyte_is_upgraded_twice_under_writes_without_a_failed_statement()
    {
        ClusterTests.SkipUnlessWanted();
        await using UpgradeLab lab = await BootAsync();
        await lab.DeployAsync(15, tables: 100, rows: 10_500);
        string checksum = await lab.ChecksumAsync(lab.Leader);

        await UpgradeUnderWritesAsync(lab, 17);
        await lab.FinishAsync(checksum);
        await UpgradeUnderWritesAsync(lab, 18);
        await lab.FinishAsync(checksum);

        await lab.SucceedAsync("verify");
    }

    [LongFact]
    public async Task Five_thousand_tables_are_upgraded_and_restored_to_times_before_and_after()
    {
        ClusterTests.SkipUnlessWanted();
        await using UpgradeLab lab = await BootAsync();
        lab.AllowsLongPause = true;
        await lab.DeployAsync(17, tables: 5000, rows: 1);
        JsonNode copy = JsonNode.Parse(lab.Manifest())!;
        await lab.SqlAsync(lab.Leader, "CREATE TABLE marks (name text)");
        string before = await MarkAsync(lab, "before");
        await UpgradeUnderWritesAsync(lab, 18);
        await lab.SucceedAsync(["deploy", "--finish", .. Confirmed]);
        string after = await MarkAsync(lab, "after");
        await lab.SucceedAsync("backup", "check");

        await lab.SucceedAsync(["restore", "--time", after, .. Confirmed]);
        Assert.Equal("after", await lab.SqlAsync(lab.Leader, "TABLE marks"));

        Assert.Contains(
            "'restore --to'",
            (await lab.RunAsync(["restore", "--time", before, .. Confirmed])).Output,
            StringComparison.Ordinal
        );
        using ArtifactsVariant old = new(new ManifestFile("cluster.hapg.json", SingleMember(copy)));
        string secrets = Path.Combine(ExampleSwarm.Secrets, "copy");
        (await new ExampleSwarm().Run(old, "up", "--yes", "--secrets", secrets)).Succeeded();
        await lab.SucceedAsync("restore", "--time", before, "--to", old.Path, "--to-secrets", secrets, "--confirm", "copy");
        string member = await lab.Swarm.Lab.Container("node1", "copy_patroni-node1");
        Assert.Equal("before", (await lab.Swarm.Lab.Docker("node1", "exec", member, "psql", "-XAtc", "TABLE marks", "app")).Output.Trim());
    }

    private static async Task UpgradeUnderWritesAsync(UpgradeLab lab, int version)
    {
        (string leader, string relinked) = (lab.Leader, lab.Relinked);
        string facts = await lab.SqlAsync(
            leader,
            "SELECT pg_size_pretty(pg_database_size('app')) || ', ' || count(*) FROM pg_stat_user_tables"
        );
        string upgrade = $"upgrade from {lab.Version} to {version}, {facts} tables";
        await lab.SetVersionAsync(version);
        await using MeasuringWriter writer = await MeasuringWriter.Start(lab.Pool);
        await BackupTests.Execute(lab.Pool, "DROP TABLE IF EXISTS units; CREATE TABLE units (id int)");
        TaskCompletionSource upgraded = new();
        Task<int> units = RunUnitsAsync(lab, until: upgraded.Task);
        await LabCluster.Until(
            async () => await BackupTests.Ask(lab.Pool, "SELECT count(*) FROM units") != "0",
            "the client did not commit"
        );
        await lab.BackdateTablesAsync();
        await lab.SqlAsync(leader, "ANALYZE t1");
        // An automatic analysis would leave unconsumed changes in the slot.
        await lab.SqlAsync(leader, "VACUUM ANALYZE", "feed");
        await lab.SqlAsync(leader, "SELECT pg_replication_slot_advance('changes', pg_current_wal_lsn())", "feed");

        ShellResult deploy = await lab.RunAsync(["deploy", .. Confirmed]);
        upgraded.SetResult();
        deploy.Succeeded();
        await writer.Stop();

        Measured.Note($"{upgrade}: longest gap {writer.LongestGap.TotalSeconds:0.0} s, {writer.AcknowledgedIds.Count} rows acknowledged");
        Assert.Empty(writer.Ledger.Failures);
        Assert.Empty(await writer.LostRows(lab.Pool));
        Assert.Equal($"{await units}", await BackupTests.Ask(lab.Pool, "SELECT count(*) FROM units"));
        string log = (
            await lab.Swarm.Lab.Docker(relinked, "logs", await lab.Swarm.Lab.Container(relinked, $"orders_patroni-{relinked}"))
        ).Output;
        Assert.Contains("relinked the data", log, StringComparison.Ordinal);
        Assert.Equal("", await lab.SqlAsync(leader, "SELECT name FROM pg_available_extensions WHERE installed_version <> default_version"));
        Assert.Equal("2", await lab.SqlAsync(leader, "SELECT count(DISTINCT tablename) FROM pg_stats WHERE tablename IN ('t1', 'parts')"));
        Assert.Equal("t", await lab.SqlAsync(leader, "SELECT n_live_tup > 0 FROM pg_stat_user_tables WHERE relname = 't1'"));
        Assert.Equal("changes", await lab.SqlAsync(leader, "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'"));
    }

    /// <summary>Commits transactions through HAPostgres.Client with Npgsql's default timeouts.</summary>
    private static async Task<int> RunUnitsAsync(UpgradeLab lab, Task until)
    {
        ClusterTopology cluster = lab.Swarm.Topology;
        NpgsqlConnectionStringBuilder pooled = new(lab.Swarm.ConnectionString(6432, Hosts))
        {
            Pooling = true,
            NoResetOnClose = true,
            Timeout = 15,
            CommandTimeout = 30,
        };
        await using HAPostgresDataSource client = new(
            new(cluster, "hapostgres", new("hapostgres"), RecoveryEstimate.Of(cluster).HostLost),
            new() { ConnectionString = pooled.ConnectionString, MaxWait = lab.AllowsLongPause ? TimeSpan.FromMinutes(5) : null }
        );
        int units = 0;
        for (; !until.IsCompleted; units++)
        {
            await client.RunAsync(
                static async (connection, cancel) =>
                {
                    await using NpgsqlCommand insert = new("INSERT INTO units VALUES (1)", connection);
                    await insert.ExecuteNonQueryAsync(cancel);
                }
            );
            await Task.Delay(100);
        }
        return units;
    }

    /// <returns>A time at which the table contains only this mark.</returns>
    private static async Task<string> MarkAsync(UpgradeLab lab, string name)
    {
        await lab.SqlAsync(lab.Leader, $"INSERT INTO marks VALUES ('{name}')");
        string time = await lab.SqlAsync(lab.Leader, "SELECT now()");
        await lab.SqlAsync(lab.Leader, "DELETE FROM marks");
        return time;
    }

    internal static string SingleMember(JsonNode manifest)
    {
        (manifest["name"], manifest["hosts"]) = ("copy", new JsonArray("node1"));
        manifest["patroni"]!["dataDirectory"] = "/var/lib/copy";
        manifest["pgbouncer"]!["port"] = 6442;
        manifest["haproxy"] = JsonNode.Parse("""{ "primaryPort": 5010, "replicasPort": 5011, "statsPort": 7010, "maxConnections": 500 }""");
        manifest.AsObject().Remove("backup");
        manifest.AsObject().Remove("objectives");
        return manifest.ToJsonString();
    }
}
