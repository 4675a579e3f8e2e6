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

    protected virtual string StopEngine => "on $leader pkill --exact dockerd";

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        (string stopped, int timeline) = (cluster.Leader, cluster.Writer.Timeline);

        await cluster.Bash($"{StopEngine}; await '! on $leader true'");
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

/// <summary>The leader loses DNS and the etcd member that it uses. The other etcd members have new addresses.</summary>
internal sealed class EngineRestartAfterEtcdTasksReplaced : EngineRestart
{
    private const string ReplaceEtcdTasks = """
        patroni_log() { on $leader docker logs $(container $leader) 2>&1; }
        selected() { patroni_log | grep -oP 'Selected new etcd server https://etcd-\Knode.' | tail -n 1; }
        loops() { patroni_log | grep --count 'the leader with the lock'; }
        replace() {
          on $1 docker kill $(on $1 docker ps --quiet --filter name=orders_etcd)
          await "on $1 docker ps --quiet --filter name=orders_etcd --filter health=healthy | grep ."
          await "((\$(loops) > $(loops) + 1))"
        }
        # Patroni chooses the next etcd member at random.
        until [[ $(selected) == $leader ]]; do replace $(selected); done
        for host in ${hosts/$leader}; do replace $host; done
        """;

    /// <summary>As on a busy host, Patroni reacts only after the engine has left the overlay networks.</summary>
    protected override string StopEngine =>
        "on $leader sh -c 'pkill -STOP --exact patroni && pkill --exact dockerd && sleep 1 && pkill -CONT --exact patroni'";

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(ReplaceEtcdTasks);
        await base.Run(cluster);
    }
}
