namespace HAPostgres.Qualification.Scenarios;

/// <summary>The restore is killed while one member has the restored data and the others have the previous data.</summary>
internal sealed class PointInTimeRestore : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Hapg("backup");
        // The recovery must follow a timeline change in the archive.
        await cluster.Hapg("switchover", "--yes");
        await cluster.FindLeader();
        RecoveryTarget target = await RecoveryTarget.Now(cluster);
        int timeline = cluster.Writer.Timeline;

        await cluster.KillAt("step 1 of", ["restore", "--time", target.Time, "--confirm", "orders"], () =>
            LabCluster.Until(() => Exists(cluster, "data.restoring"), "the recovery did not start")
        );
        await LabCluster.Until(() => Exists(cluster, "data.before-*"), "the data directory was not swapped");
        (await cluster.TryHapg("deploy", "--yes", "--break-lock", "--maintenance-unseen")).Refused(1, "is unfinished");
        await cluster.Hapg("restore", "--confirm", "orders", "--break-lock");

        target.ExpectRestored(cluster.Writer.Ledger, timeline);
        await cluster.Hapg("restore", "--discard", "--confirm", "orders");
        Assert.False(await Exists(cluster, "data.before-*"), "the previous data was not discarded");
        Assert.DoesNotContain("orders-restore", await cluster.Bash("docker service ls"), StringComparison.Ordinal);
    }

    private static async Task<bool> Exists(LiveCluster cluster, string pattern)
    {
        ShellResult find = await cluster.Lab.Exec(
            cluster.Leader,
            "find",
            $"/var/lib/patroni/{cluster.Leader}",
            "-maxdepth",
            "1",
            "-name",
            pattern
        );
        return find.Succeeded().Output != "";
    }
}
