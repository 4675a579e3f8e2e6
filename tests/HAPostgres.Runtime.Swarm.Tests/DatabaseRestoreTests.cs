using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

public class DatabaseRestoreTests
{
    private static readonly string[] s_restore = ["restore", "--database", "shop", "--yes"];

    [LongFact]
    public async Task One_of_fifty_tenants_is_restored_from_a_bucket_while_the_others_write()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        await using BucketServer bucket = await BucketServer.Start(swarm.Lab.ThisMachine);
        await bucket.WriteCredentials(ExampleSwarm.Secrets);
        TenantLab lab = new(swarm, bucket.Repository);
        await lab.Deploy("backup-s3");
        (string expected, string time) = await DropTable(lab);
        string[] restore = [.. s_restore, "--time", time];

        await lab.UnderWrites("restore of a database from S3", () => lab.Run([.. restore, "--as", "shop_before"]));
        Assert.Equal(expected, await lab.Dump("shop_before"));
        await lab.Shell("export PGUSER=shop PGPASSWORD=tenant; pg_dump --table=invoices shop_before | psql --set=ON_ERROR_STOP=1 shop");
        Assert.Equal(expected, await lab.Dump("shop"));
        await BackupTests.Execute(lab.Login("shop"), "DROP TABLE invoices");

        await using NpgsqlConnection reader = new(lab.Login("shop", port: 5001));
        await reader.OpenAsync(TestContext.Current.CancellationToken);
        await BackupTests.Execute(lab.Login("shop", port: 6432), "SELECT 1");
        await lab.UnderWrites("swap of a copy", () => lab.Run([.. s_restore, "--as", "shop_before", "--replace", "--confirm", "shop"]));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => reader.ReloadTypesAsync(TestContext.Current.CancellationToken));
        Assert.Equal("380000", await BackupTests.Ask(lab.Login("shop", port: 6432), "SELECT count(*) FROM invoices"));

        await lab.Run("psql", "--user", "postgres", "--", "--command", "DROP DATABASE shop (FORCE)");
        await lab.UnderWrites("restore of a dropped database from S3", () => lab.Run([.. restore, "--as", "shop"]));
        Assert.Equal(expected, await lab.Dump("shop"));

        await BackupTests.Execute(lab.Login("shop"), "DROP TABLE invoices");
        await lab.UnderWrites("restore of a database, killed at each step", () => KillAndResume(swarm, lab, restore));
        Assert.Equal(expected, await lab.Dump("shop"));

        await swarm.KillAt(lab.Manifest, "load and check", [.. restore, "--as", "shop_abandoned"], () => UntilLoading(lab));
        await lab.Run("restore", "--abandon");
        Assert.Equal("2", await lab.Admin("SELECT count(*) FROM pg_database WHERE datname ~ '^shop_|^hapostgres_restore'"));
        await lab.Run([.. s_restore, "--discard", "--confirm", "shop"]);
        Assert.Equal("shop", await lab.Admin("SELECT datname FROM pg_database WHERE datname ~ '^shop'"));
        foreach (PatroniMember member in swarm.Topology.Patroni.Members)
            (await swarm.Lab.Exec(member.Host, "test", "!", "-e", $"{member.DataDirectory}/database.restoring")).Succeeded();
        await lab.Run("backup");
        await lab.Run("verify");
    }

    internal static async Task<(string Dump, string Time)> DropTable(TenantLab lab)
    {
        await BackupTests.Execute(lab.Login("shop"), "UPDATE invoices SET body = now() WHERE id <= 1000");
        (string, string) before = (await lab.Dump("shop"), await lab.Now());
        await BackupTests.Execute(lab.Login("shop"), "DROP TABLE invoices");
        return before;
    }

    private static async Task KillAndResume(ManifestSwarm swarm, TenantLab lab, string[] restore)
    {
        string[] resume = [.. s_restore, "--confirm", "shop"];
        await swarm.KillAt(
            lab.Manifest,
            "recover a private",
            [.. restore, "--replace", "--confirm", "shop"],
            static () => Task.Delay(6000)
        );
        await swarm.KillAt(lab.Manifest, "load and check", resume, () => UntilLoading(lab));
        await swarm.KillAt(lab.Manifest, "replace shop", resume, static () => Task.Delay(700));
        await swarm.KillAt(lab.Manifest, "delete the private", resume);
        await lab.Run(s_restore);
    }

    private static Task UntilLoading(TenantLab lab) =>
        DeployedCluster.Until(
            async () => await lab.Admin("SELECT 1 FROM pg_database WHERE datname = 'hapostgres_restore'") == "1",
            "no load"
        );
}
