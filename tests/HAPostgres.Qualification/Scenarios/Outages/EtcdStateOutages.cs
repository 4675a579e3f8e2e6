namespace HAPostgres.Qualification.Scenarios;

internal sealed class StackAndVolumesRemoved() : Outage("The stack and its volumes were removed while a replica was behind")
{
    public const string Script = """
        docker stack rm orders
        for host in $hosts; do await '[[ -z $(on $host docker network ls --quiet --filter name=orders) ]]'; done
        for host in $hosts; do on $host docker volume prune --all --force; done
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await StaleReplica.Create(cluster);
        await cluster.Bash(Script);
        await Repair(cluster, "no services", shell: $"{StaleReplica.DelayOthers}\nCOMMAND\nwait");
        await StaleReplica.AssertRows(cluster);
    }
}

/// <summary>The rendered file has the original secret names, so this must precede any rotation.</summary>
internal sealed class StackFileDeployedWithoutEtcdState : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await StaleReplica.Create(cluster);
        await cluster.Bash(
            $"""
            {StackAndVolumesRemoved.Script}
            {StaleReplica.DelayOthers}
            docker stack deploy --resolve-image never --compose-file $artifacts/docker-compose.infra.yml orders
            wait
            """
        );
        await cluster.WaitForRecovery();
        await StaleReplica.AssertRows(cluster);
        await cluster.Hapg("deploy", "--yes");
    }
}

/// <summary>These images do not compare their data, so only the repair protects the rows.</summary>
internal sealed class EtcdLostBeforeUpdate : Scenario
{
    public override Origin Needs => new("a732716b");

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await StaleReplica.Create(cluster);
        await cluster.UseRelease(null);
        await cluster.Bash($"lost=$hosts\n{EtcdVolumesLost.Script}\nawait 'etcdctl node1 endpoint health'\nhapg deploy --yes");
        await StaleReplica.AssertRows(cluster);
    }
}

/// <summary>No command of hapg takes part in the recovery.</summary>
internal sealed class MembersRestartWithoutEtcdState : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await StaleReplica.Create(cluster);
        await cluster.Bash(
            $$"""
            for host in $hosts; do docker service scale --detach orders_etcd-$host=0; done
            for host in $hosts; do await 'on $host sh -c "docker container prune -f; docker volume rm orders_etcd-$host-data"'; done
            {{StaleReplica.DelayOthers}}
            for host in $leader $(other $(other $leader)); do on $host docker kill "$(container $host)"; done
            docker service scale --detach orders_etcd-node{1..3}=1 orders_patroni-$(other $leader)=1
            wait
            docker service scale --detach orders_backup-node3=1
            """
        );
        await cluster.WaitForRecovery();
        await StaleReplica.AssertRows(cluster);
    }
}

internal sealed class EtcdLostInMaintenance() : Outage("All etcd volumes were lost in maintenance mode", "hapg resume")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        const string Started = "SELECT pg_postmaster_start_time(), pg_is_in_recovery()";
        string before = await cluster.Psql("postgres", Started);
        await cluster.Bash($"hapg pause --yes\nlost=$hosts\n{EtcdVolumesLost.Script}\nawait 'etcdctl node1 endpoint health'");

        Assert.Contains("is in maintenance mode", await cluster.Bash("fails hapg deploy --yes"), StringComparison.Ordinal);
        await Repair(cluster, "etcd has lost the cluster's state");

        await cluster.WaitForRecovery();
        Assert.Equal(before, await cluster.Psql("postgres", Started, cluster.Leader));
    }
}

/// <summary>The stale replica is already running, so only the check before its promotion can stop it.</summary>
internal sealed class EtcdKeysDeleted : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await StaleReplica.Create(cluster);
        await cluster.Bash(
            $"""
            stale=$(other $leader)
            await '! etcdctl node1 get {cluster.Topology.Patroni.Namespace}/orders/failsafe | grep $stale'
            for host in $(other $stale) $leader; do
              docker service scale --detach orders_patroni-$host=0
              await '[[ -z $(container $host) ]]'
            done
            docker service scale --detach orders_patroni-$stale=1
            await 'sql $stale "SELECT 1"'
            etcdctl node1 del --prefix {cluster.Topology.Patroni.Namespace}/
            await 'on $stale docker logs $(container $stale) |& grep "patroni-$leader has not been examined"'
            hapg deploy --yes
            """
        );
        await StaleReplica.AssertRows(cluster);
    }
}

internal sealed class VolumesPrunedAfterStop : Scenario
{
    private const string Stop = """
        hapg stop --confirm orders
        for host in $hosts; do on $host sh -c 'docker container prune --force; docker volume prune --all --force'; done
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string leader = cluster.Leader;
        await cluster.Bash($"{Stop}\nhapg start");
        Assert.Equal(leader, await cluster.FindLeader());

        string output = await cluster.Bash(
            $"""
            {Stop}
            on $(other $leader) rm -r /var/lib/patroni/$(other $leader)/data
            fails hapg start
            fails hapg doctor
            fails hapg failover --yes
            hapg failover --confirm patroni-$leader
            """
        );
        Assert.Matches("etcd: problem: .* has no data.* run 'failover'", output);
        await cluster.WaitForRecovery();
    }
}

/// <summary>The member after the leader lacks 1,000 acknowledged rows, and so does the archive.</summary>
internal static class StaleReplica
{
    public const string DelayOthers = "delay_others $(other $leader) 'member $(other $leader) healthcheck'";

    private const string StopReplica = """
        docker service scale --detach orders_patroni-$(other $leader)=0
        await '[[ -z $(container $(other $leader)) ]]'
        """;

    /// <param name="stop">A script that stops the members that must miss the rows.</param>
    public static async Task Create(LiveCluster cluster, string stop = StopReplica)
    {
        await cluster.Psql("shop", "CREATE TABLE acknowledged (id int)");
        await cluster.Bash(
            $"""
            docker service scale --detach orders_backup-node3=0
            await '[[ -z $(on node3 docker ps --quiet --filter name=orders_backup) ]]'
            {stop}
            """
        );
        await cluster.Writer.WaitForRows(5);
        await cluster.Psql("shop", "INSERT INTO acknowledged SELECT generate_series(1, 1000)");
    }

    public static async Task AssertRows(LiveCluster cluster) =>
        Assert.Equal("1000", await cluster.Psql("shop", "SELECT count(*) FROM acknowledged; DROP TABLE acknowledged"));
}
