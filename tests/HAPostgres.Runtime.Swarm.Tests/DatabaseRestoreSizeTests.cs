using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Records the durations that docs/restore-database.md publishes.</summary>
public class DatabaseRestoreSizeTests
{
    [LongFact]
    public async Task A_tenant_is_restored_in_a_small_and_in_a_large_cluster()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        TenantLab lab = new(swarm, """{ "host": "node3" }""");
        await lab.Deploy("backup-node3");
        await Measure(lab);

        foreach (string tenant in TenantLab.Others.Append("shop"))
            await BackupTests.Execute(lab.Login(tenant), TenantLab.Invoices);
        await DeployedCluster.Until(
            async () => await lab.Admin("SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'") == "0",
            "the WAL is not archived"
        );
        await lab.Run("backup");
        await Measure(lab);
    }

    private static async Task Measure(TenantLab lab)
    {
        string sizes = await lab.Admin(
            "SELECT pg_size_pretty(pg_database_size('shop')) || ' of ' || pg_size_pretty(sum(pg_database_size(oid))) FROM pg_database"
        );
        await lab.UnderWrites("no restore", static () => Task.Delay(TimeSpan.FromSeconds(30)));
        (string expected, string time) = await DatabaseRestoreTests.DropTable(lab);
        for (int run = 0; run < 3; run++)
        {
            await lab.UnderWrites(
                $"restore of {sizes}",
                () => lab.Run("restore", "--database", "shop", "--time", time, "--as", "shop_before", "--yes")
            );
            Assert.Equal(expected, await lab.Dump("shop_before"));
            await lab.Admin("DROP DATABASE shop_before");
        }
    }
}
