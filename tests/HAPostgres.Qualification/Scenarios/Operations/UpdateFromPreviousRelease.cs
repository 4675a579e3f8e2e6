namespace HAPostgres.Qualification.Scenarios;

/// <summary>
/// Updates, rolls back, updates again, and restores a backup of the previous release. The edit gives the rollback a change even if the
/// images are the same.
/// </summary>
internal sealed class UpdateFromPreviousRelease : Scenario
{
    public override Origin Needs => new(ScenarioList.PreviousRelease, 15);

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Hapg("backup");
        RecoveryTarget beforeUpdate = await RecoveryTarget.Now(cluster);

        await cluster.UseRelease(null);
        // The jobs of these commands run in the previous release's image.
        await cluster.Hapg("status");
        await cluster.Hapg("backup");
        await cluster.Hapg("backup", "check");
        Assert.Contains("Run 'deploy' first", (await cluster.TryHapg("restore", "--verify")).Output, StringComparison.Ordinal);
        await cluster.Edit(static m => m["postgres"]!["parameters"]!["work_mem"] = "3MB");
        ShellResult plan = await cluster.TryHapg("plan", "--json");
        Assert.Equal(2, plan.ExitCode);
        Assert.Empty(LiveCluster.Json(plan).GetProperty("notSeen").EnumerateArray());
        await cluster.Hapg("deploy", "--yes");
        await cluster.Writer.Check();

        await cluster.Hapg("deploy", "--rollback", "--yes");
        await cluster.UseRelease(Needs.Commit);
        await cluster.Edit(static m => m["postgres"]!["parameters"]!.AsObject().Remove("work_mem"));
        // A rollback does not revert roles, and the default of their limit depends on the release.
        Assert.All(LiveCluster.Json(await cluster.TryHapg("plan", "--json")).GetProperty("changes").EnumerateArray(), static change =>
            Assert.Equal("connectionLimit", change.GetProperty("what").GetString())
        );
        await cluster.Hapg("deploy", "--yes");
        await cluster.Hapg("plan");

        await cluster.UseRelease(null);
        await cluster.Hapg("deploy", "--yes");
        await cluster.Writer.Check();
        await cluster.Hapg("restore", "--verify");

        int timeline = cluster.Writer.Timeline;
        await cluster.Hapg("restore", "--time", beforeUpdate.Time, "--confirm", "orders");
        beforeUpdate.ExpectRestored(cluster.Writer.Ledger, timeline);
        await cluster.Hapg("restore", "--discard", "--confirm", "orders");
    }
}
