using HAPostgres.Cluster;

namespace HAPostgres.Containers;

public sealed class UpgradeTests() : ContainerCluster("a", "b", "c")
{
    private const string SystemId = "SELECT system_identifier FROM pg_control_system()";

    private static readonly string[] s_members = ["orders_patroni-a", "orders_patroni-b", "orders_patroni-c"];

    [Fact]
    public Task An_upgrade_keeps_the_rows()
    {
        Assert.SkipWhen(LongTests.Wanted, "the long test of the rollback includes it");
        return UpgradeAsync();
    }

    [LongFact]
    public async Task A_rollback_discards_only_the_writes_after_the_upgrade()
    {
        (string kept, string oldSystem) = await UpgradeAsync();

        await HapgAsync("deploy --rollback --confirm orders");

        Assert.Equal("f", await PsqlAsync(kept, "SELECT pg_is_in_recovery()"));
        Assert.Equal(oldSystem, await QueryAsync(SystemId));
        await InsertAsync("after the rollback");
        await AssertRowsAsync("before the upgrade, after the rollback", s_members);
    }

    /// <returns>The member that keeps the old data, and that data's system identifier.</returns>
    private async Task<(string Kept, string OldSystem)> UpgradeAsync()
    {
        Manifest["patroni"]!["image"] = await BuildOldImageAsync();
        Manifest["postgres"]!["version"] = 16;
        await HapgAsync("setup");
        await HapgAsync("deploy");
        await WaitForBackupAsync(static report => report.Verified.Any());
        await QueryAsync(CreateTable);
        await InsertAsync("before the upgrade");
        string oldSystem = await QueryAsync(SystemId);
        await AssertRowsAsync("before the upgrade", s_members);
        string[] oldFiles = await Task.WhenAll(s_members.Select(TableFileAsync));

        Manifest["patroni"]!.AsObject().Remove("image");
        Manifest["postgres"]!["version"] = 17;
        await HapgAsync("deploy --confirm orders");

        string kept = Assert.Single(s_members, m => Swarm.Newest(m).Completion.IsCompleted);
        Assert.NotEqual(oldSystem, await QueryAsync(SystemId));
        await InsertAsync("after the upgrade");
        await AssertRowsAsync("before the upgrade, after the upgrade", s_members.Except([kept]));
        // A replica that fails to relink its files copies them, and then has the same rows.
        foreach (string member in s_members.Except([kept]))
            Assert.Contains(await TableFileAsync(member), oldFiles);
        return (kept, oldSystem);
    }

    /// <returns>The inode number and the creation time.</returns>
    private async Task<string> TableFileAsync(string member) =>
        await ExecAsync(member, "stat", "--format=%i %W", $"data/{await PsqlAsync(member, "SELECT pg_relation_filepath('items')")}");

    /// <summary>The default run has only PostgreSQL 17. This custom image provides it under the paths of version 16.</summary>
    private async Task<string> BuildOldImageAsync()
    {
        string image = Topology.Patroni.Image.Replace("/patroni:", "/test-patroni:", StringComparison.Ordinal)[..^2] + "16";
        string dockerfile = $"""
            FROM {Topology.Patroni.Image}
            USER root
            RUN ln -s 17 /usr/lib/postgresql/16 && ln -s 17 /usr/share/postgresql/16
            USER 999:999
            """;
        (await Shell.Run("docker", ["build", "--network=none", "--tag", image, "-"], Timeout, input: dockerfile)).Succeeded();
        return image;
    }
}
