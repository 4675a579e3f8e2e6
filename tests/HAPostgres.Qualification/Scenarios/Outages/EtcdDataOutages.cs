namespace HAPostgres.Qualification.Scenarios;

internal sealed class QuorumForcedAfterPowerLoss : Scenario
{
    /// <summary>The surviving etcd member is a follower. It has applied its last entry, but not stored that commit index.</summary>
    public const string Script = """
        manager=$(other $leader)
        await 'etcdctl $leader endpoint status | grep ", false, false,"'
        etcdctl $leader put /last-write "$RANDOM"
        for host in $(others $leader); do on $host sh -c 'docker pause $(docker ps --quiet --filter name=orders_etcd)'; done
        sleep 1
        tests/lab/lab.sh kill-engine $leader
        for host in $(others $leader); do
          await 'on $manager docker service scale --detach orders_etcd-$host=0'
          on $host sh -c 'docker ps --quiet --filter name=orders_etcd | xargs -r docker kill' || true
          await 'on $host sh -c "docker container prune -f; docker volume rm orders_etcd-$host-data"'
        done
        tests/lab/lab.sh start-engine $leader
        for host in $(others $leader); do await 'docker service scale --detach orders_etcd-$host=1'; done
        for host in $(others $leader); do await 'docker service ps --no-trunc orders_etcd-$host | grep exit..78'; done
        hapg deploy --yes
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(Script);

        Assert.Single(await DistinctHashes(cluster));
        await cluster.WaitForRecovery();
    }

    /// <summary>Asks etcd itself, because the comparison of <c>verify</c> is also under test.</summary>
    public static async Task<string[]> DistinctHashes(LiveCluster cluster)
    {
        string hashes = await cluster.Bash(
            """
            revision=$(etcdctl node1 get / --write-out fields | awk '/"Revision"/ { print $3 }')
            for host in $hosts; do await 'etcdctl $host endpoint hashkv --rev $revision'; done
            for host in $hosts; do etcdctl $host endpoint hashkv --rev $revision | cut -d , -f 2; done
            """
        );
        return [.. hashes.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct()];
    }
}

/// <summary>Version 0.4 causes the difference, and its images still run during the repair.</summary>
internal sealed class EtcdMembersDiffer() : Outage("The etcd members hold different data")
{
    /// <summary>The deployment restarts the leader only afterward, for its new image.</summary>
    private const string WithServingLeader = """
        server() { sql $leader 'SELECT pg_postmaster_start_time(), pg_is_in_recovery()'; }
        before=$(server)
        members=$(etcdctl $leader member list | cut -d , -f 1)
        COMMAND &
        until (($(etcdctl $leader member list | grep ', started,' | grep --count --invert-match "$members") == 2)); do
          kill -0 $!
          sleep 2
        done
        after=$(server)
        wait $!
        [[ $after == "$before" ]]
        """;

    public override Origin Needs => new("86ee1f2b");

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(QuorumForcedAfterPowerLoss.Script);
        Assert.Equal(2, (await QuorumForcedAfterPowerLoss.DistinctHashes(cluster)).Length);
        await cluster.UseRelease(null);
        await cluster.FindLeader();

        Assert.Contains("hold different data", await cluster.Bash("fails hapg verify"), StringComparison.Ordinal);
        await Repair(cluster, "etcd: the etcd members hold different data", shell: WithServingLeader);

        Assert.Single(await QuorumForcedAfterPowerLoss.DistinctHashes(cluster));
    }
}
