using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Release aade93c3 starts an operation with its own program and images, and this release completes it.</summary>
public class UnfinishedReleaseTests(EarlierRelease release) : IClassFixture<EarlierRelease>
{
    [LongFact]
    public async Task A_restore_and_an_import_are_completed()
    {
        ClusterTests.SkipUnlessWanted();
        string[] images = await release.BuildAsync(17);
        await using ImportLab lab = new(await ManifestSwarm.Boot(3));
        await lab.Swarm.Lab.Load(images);
        await lab.SetUpAsync("shop");
        lab.Manifest["pgbouncer"]!["poolMode"] = "transaction";

        lab.Swarm.Release = release;
        string leader = await KilledRestoreTests.DeployAndKillRestoreAsync(lab.Swarm, $"{lab.Manifest}");
        lab.Swarm.Release = null;
        await lab.SucceedAsync("restore", "--confirm", "orders", "--break-lock");
        Assert.Equal("1000", await BackupTests.Ask(leader, "SELECT count(*) FROM kept"));

        await lab.FillAsync("shop", rows: 100);
        lab.Import("postgres", "shop");
        lab.Swarm.Release = release;
        await lab.SucceedAsync("deploy", "--yes");
        lab.Swarm.Release = null;
        await using MeasuringWriter writer = await MeasuringWriter.Start(leader);
        await lab.SourceAsync("shop", "DELETE FROM t0 WHERE id > 50");
        await lab.SucceedAsync(["promote", .. ImportLab.Confirmed]);
        await lab.FinishAsync();
        await writer.Stop();
        Assert.Empty(await writer.LostRows(leader));
        await lab.AssertEqualAsync("shop");
    }

    [LongFact]
    public async Task An_upgrade_is_completed()
    {
        ClusterTests.SkipUnlessWanted();
        string[] images = await release.BuildAsync(15, 17);
        await using UpgradeLab lab = await UpgradeLab.BootAsync();
        await lab.Swarm.Lab.Load(images);
        lab.Swarm.Release = release;
        await lab.DeployAsync(15, tables: 10, rows: 100);
        string checksum = await lab.ChecksumAsync(lab.Leader);
        await lab.SetVersionAsync(17);
        await lab.KillAtAsync("disable failovers", ["deploy", .. UpgradeLab.Confirmed]);

        lab.Swarm.Release = null;
        await lab.SucceedAsync(["deploy", "--break-lock", .. UpgradeLab.Confirmed]);

        await lab.FinishAsync(checksum);
    }
}
