namespace HAPostgres.Qualification.Scenarios;

internal sealed class StopAndStart : Scenario
{
    public override async Task Run(LiveCluster cluster)
    {
        string leader = cluster.Leader;

        await cluster.Hapg("stop", "--confirm", "orders");
        Assert.Equal("", await cluster.Bash("for host in $hosts; do on $host docker ps --filter name=orders_ --format {{.Names}}; done"));
        (await cluster.TryHapg("deploy", "--yes")).Refused(1, "is stopped, and 'deploy'");
        Assert.Contains("'start'", (await cluster.TryHapg("status")).Output, StringComparison.Ordinal);
        await cluster.Hapg("start");

        Assert.Equal(leader, await cluster.FindLeader());
    }
}
