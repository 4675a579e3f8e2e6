namespace HAPostgres.Qualification.Scenarios;

/// <summary>Docker Engine stops on the leader's host as at a reboot: all containers get SIGTERM, and SIGKILL after 10 s.</summary>
internal class EngineRestart : Scenario
{
    /// <summary>The lock and the member's key share a lease. If the key has outlived the lock, the lock did not expire.</summary>
    private const string LockWasReleased = """
        survivor=$(other $leader)
        lock=/service/orders/leader
        election=$(etcdctl $survivor get --write-out fields $lock | awk '/CreateRevision/ { print $3 }')
        etcdctl $survivor get --rev $election --keys-only ${lock%leader}members/patroni-$leader | grep $leader
        """;

    public override async Task Run(LiveCluster cluster)
    {
        (string stopped, int timeline) = (cluster.Leader, cluster.Writer.Timeline);

        await cluster.Bash("on $leader pkill --exact dockerd; await '! on $leader true'");
        await cluster.Writer.WaitForRows(20);

        await cluster.Bash(LockWasReleased);
        await cluster.Lab.StartEngine(stopped);
        await cluster.WaitForRecovery(after: timeline);
        Assert.NotEqual(stopped, await cluster.FindLeader());
    }
}

internal sealed class EngineRestartWithSlowCheckpoint : EngineRestart
{
    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash("on $leader pkill -STOP --full '^postgres: .*checkpointer'");
        await base.Run(cluster);
    }
}
