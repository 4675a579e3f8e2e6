namespace HAPostgres.Qualification.Scenarios;

/// <summary>The only etcd volume that remains still names the former leader.</summary>
internal sealed class QuorumForcedFromOutdatedVolume : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await FormerLeader.Create(cluster, FormerLeader.LosePower);
        await cluster.Bash(
            $$"""
            manager=$(other $leader)
            for host in $(others $leader); do on $manager docker service scale --detach orders_{patroni,etcd}-$host=0; done
            for host in $(others $leader); do
              await '[[ -z $(container $host) ]]'
              await 'on $host sh -c "docker container prune -f; docker volume rm orders_etcd-$host-data"'
            done
            delay_others $leader 'etcdctl $leader endpoint health && member $leader healthcheck'
            tests/lab/lab.sh start-engine $leader
            for host in $(others $leader); do on $manager docker service scale --detach orders_{patroni,etcd}-$host=1; done
            for host in $(others $leader); do await 'docker service ps --no-trunc orders_etcd-$host | grep exit..78'; done
            hapg deploy --yes
            wait $!
            """
        );
        await StaleReplica.AssertRows(cluster);
        await cluster.WaitForRecovery();
    }
}

/// <summary>That host keeps its etcd volume, so the new etcd members cannot found a cluster.</summary>
internal sealed class StackRemovedWhileHostOff() : Outage("The stack and its volumes were removed while a host was off")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await FormerLeader.Create(cluster, FormerLeader.LosePower);
        await cluster.Bash(
            """
            on $(other $leader) docker stack rm orders
            for host in $(others $leader); do
              await '[[ -z $(on $host docker ps --all --quiet --filter name=orders) ]]'
              on $host docker volume prune --all --force
            done
            tests/lab/lab.sh start-engine $leader
            await '[[ $(docker node ls --format {{.Status}} | sort --unique) == Ready ]]'
            for host in $hosts; do await '[[ -z $(on $host docker network ls --quiet --filter name=orders) ]]'; done
            """
        );
        await Repair(cluster, "no services");
        await StaleReplica.AssertRows(cluster);
    }
}

/// <summary>The copies name the former leader, which starts first. No command of hapg takes part in the recovery.</summary>
internal sealed class EtcdVolumesRestored : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash("for host in $hosts; do save $host etcd; done");
        await FormerLeader.Create(cluster, "docker service scale --detach orders_patroni-$leader=0");
        await cluster.Bash(
            """
            docker service scale --detach orders_{etcd,patroni}-node{1..3}=0
            for host in $hosts; do
              await '[[ -z $(on $host docker ps --quiet --filter name=orders_etcd --filter name=orders_patroni) ]]'
              restore $host etcd
            done
            delay_others $leader 'etcdctl $leader endpoint health && member $leader healthcheck'
            docker service scale --detach orders_{etcd,patroni}-node{1..3}=1
            wait $!
            docker service scale --detach orders_backup-node3=1
            """
        );
        await cluster.WaitForRecovery();
        await StaleReplica.AssertRows(cluster);
    }
}

/// <summary>The leader's host returns to an earlier state. The next host was off since then, and only the third one has the rows.</summary>
internal sealed class HostSnapshotRestored()
    : Outage("A host was restored from a snapshot, and the host with the newest data is off", first: "Start that host.")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash("save $leader etcd; save $leader patroni");
        await StaleReplica.Create(cluster, "tests/lab/lab.sh kill-engine $(other $leader)");
        await cluster.Bash(
            """
            newest=$(other $(other $leader))
            await 'sql $leader "SELECT application_name, sync_state FROM pg_stat_replication" | grep -E "$newest.* (sync|quorum)"'
            tests/lab/lab.sh kill-engine $newest
            # The swarm has no quorum, so it does not replace the containers.
            on $leader docker kill $(on $leader docker ps --quiet --filter name=orders_etcd --filter name=orders_patroni)
            restore $leader etcd
            restore $leader patroni
            """
        );
        int acknowledged = cluster.Writer.Ledger.Acknowledged.Length;

        await cluster.Bash(
            """
            tests/lab/lab.sh start-engine $(other $leader)
            for host in $leader $(other $leader); do
              await 'on $host docker logs $(container $host) |& grep -E "election: |Lock owner"'
            done
            sleep 20 # The outdated members have time to elect a leader.
            """
        );

        Assert.Equal(acknowledged, cluster.Writer.Ledger.Acknowledged.Length);
        await Repair(
            cluster,
            "Swarm reports that the node is down",
            """
            tests/lab/lab.sh start-engine $(other $(other $leader))
            await '[[ $(docker node ls --format {{.Status}} | sort --unique) == Ready ]]'
            """,
            "--host $(engine $leader)"
        );
        await StaleReplica.AssertRows(cluster);
    }
}

/// <summary>The operator continues without the only member that has the rows, and that member returns.</summary>
internal sealed class MemberDiverged()
    : Outage("A member has commits that the leader lacks", "hapg reinit …", "[Save them](disaster-recovery.md#a-member-has-diverged).")
{
    private const string Checksum =
        "on $leader find /var/lib/patroni/$leader/data/{base,global,pg_wal} -type f -exec cksum {} + | sort | cksum";

    /// <summary>Runs the first block of commands in the manual's procedure, and counts the rows in the dump.</summary>
    private const string DumpCopy = """
        sed -n '/^## A member has diverged/,/^```$/p' docs/disaster-recovery.md |
          sed "1,/^\`\`\`console/d; \$d; s/^\$ //; s/node1/$leader/g" >$work/procedure
        on $leader bash -exc "cd /tmp; $(<$work/procedure)"
        [[ $(on $leader sed -n '/^COPY public.acknowledged/,/^\\/p' /tmp/shop-diverged.sql | grep --count '^[0-9]') == 1000 ]]
        on $leader rm -r /tmp/shop-diverged.sql /var/lib/patroni/$leader-diverged
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        (TimeSpan replicated, int timeline) = (Ledger.Now, cluster.Writer.Timeline);
        await StaleReplica.Create(
            cluster,
            """
            for host in $(others $leader); do docker service scale --detach orders_patroni-$host=0; done
            for host in $(others $leader); do await '[[ -z $(container $host) ]]'; done
            hapg resume --unreplicated --confirm orders
            """
        );
        await cluster.Bash(
            $$$"""
            docker service scale --detach orders_patroni-$leader=0
            await '[[ -z $(container $leader) ]]'
            {{{Checksum}}} >$work/checksum
            etcdctl node1 del --prefix {{{cluster.Topology.Patroni.Namespace}}}/
            tests/lab/lab.sh kill-engine $leader
            DOCKER_HOST=$(engine $(other $leader))
            await 'docker node inspect --format {{.Status.State}} $leader | grep down'
            docker service scale --detach orders_patroni-node{1..3}=1
            for host in $(others $leader); do
              await 'on $host docker logs $(container $host) |& grep "patroni-$leader has not been examined"'
            done
            fails hapg failover --yes |& tee $work/refusal
            hapg failover $(grep --only-matching -e '--confirm patroni-node.' $work/refusal)
            docker service scale --detach orders_backup-node3=1
            tests/lab/lab.sh start-engine $leader
            await 'on $leader docker logs $(container $leader) |& grep "this member has diverged"'
            """
        );
        // The operator has accepted the loss of the rows that the replicas lacked.
        cluster.Writer.Ledger.Revise(a => a.Timeline == timeline && a.Ended > replicated ? Outcome.Unknown : a.Outcome);
        await cluster.View.WaitUntilHostsAreBack(LiveCluster.Bound);
        string replicas = await cluster.Psql("postgres", "TABLE pg_stat_replication; SHOW synchronous_standby_names");
        Assert.DoesNotContain($"patroni-{cluster.Leader}", replicas, StringComparison.Ordinal);

        await Repair(
            cluster,
            $"patroni-{cluster.Leader}: .* may have commits that the leader lacks",
            DumpCopy,
            shell: $"""
            fails COMMAND
            {Checksum} | diff $work/checksum -
            COMMAND --confirm patroni-$leader
            """
        );
        await cluster.WaitForRecovery();
        Assert.Equal("0", await cluster.Psql("shop", "SELECT count(*) FROM acknowledged; DROP TABLE acknowledged"));
    }
}

/// <summary>Two of three members must elect a leader without a command, although nobody has examined the former leader's data.</summary>
internal sealed class TwoHostsReturnAfterPowerLoss : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        int timeline = cluster.Writer.Timeline;

        await cluster.Bash("reboot_all $(others $leader)");
        await cluster.Writer.WaitForRows(20);
        await cluster.Lab.StartEngine(cluster.Leader);

        await cluster.WaitForRecovery(after: timeline);
    }
}

/// <summary>The leader is replaced in an ordinary failover. It then lacks 1,000 acknowledged rows, and so does the archive.</summary>
internal static class FormerLeader
{
    public const string LosePower = "tests/lab/lab.sh kill-engine $leader";

    /// <param name="stop">A script that stops the leader.</param>
    public static async Task Create(LiveCluster cluster, string stop)
    {
        await StaleReplica.Create(
            cluster,
            $"""
            {stop}
            await 'member $(other $leader) patronictl list | grep "Leader.*running" | grep --invert-match $leader'
            """
        );
    }
}
