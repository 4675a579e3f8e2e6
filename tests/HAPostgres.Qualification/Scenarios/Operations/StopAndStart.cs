namespace HAPostgres.Qualification.Scenarios;

internal sealed class StopAndStart : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string leader = cluster.Leader;

        string exits = await cluster.Bash(
            """
            trap 'kill $(jobs -p)' EXIT
            for host in $hosts; do
              docker --host ${DOCKER_HOST/node1/$host} events --filter event=die \
                --format '{{.Actor.Attributes.name}} {{.Actor.Attributes.exitCode}}' &
            done
            hapg stop --confirm orders
            """
        );
        // Exit code 137 means that Docker killed a container because it ignored its stop signal.
        Assert.Contains("orders_metrics", exits, StringComparison.Ordinal);
        Assert.DoesNotMatch("(?m)^orders_.* 137$", exits);
        Assert.Equal("", await cluster.Bash("for host in $hosts; do on $host docker ps --filter name=orders_ --format {{.Names}}; done"));
        (await cluster.TryHapg("deploy", "--yes")).Refused(1, "is stopped, and 'deploy'");
        Assert.Contains("'start'", (await cluster.TryHapg("status")).Output, StringComparison.Ordinal);
        await cluster.Hapg("start");

        Assert.Equal(leader, await cluster.FindLeader());
    }
}
