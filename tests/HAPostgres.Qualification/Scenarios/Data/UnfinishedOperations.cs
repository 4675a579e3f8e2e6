namespace HAPostgres.Qualification.Scenarios;

/// <summary>Release aade93c3 starts the operations with its own program and images, and the checkout completes them.</summary>
internal sealed class UnfinishedRestoreAndImport : Scenario
{
    public override Origin Needs => new("aade93c3");

    public override async Task Run(LiveCluster cluster)
    {
        await new PointInTimeRestore().Run(cluster);
        await cluster.UseRelease(Needs.Commit);
        await new Import().Run(cluster);
    }
}

internal sealed class UnfinishedUpgrade : MajorUpgrade
{
    public override Origin Needs => new("aade93c3", 15);
}
