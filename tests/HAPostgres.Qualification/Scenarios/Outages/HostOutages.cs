namespace HAPostgres.Qualification.Scenarios;

internal sealed class ImagesPruned() : Outage("Images were pruned on the former leader's host")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            hapg stop --confirm orders
            on $leader docker system prune --all --force >/dev/null
            # Without SSH, the images cannot be copied.
            fails hapg start --timeout 20s
            enable_ssh
            """
        );
        await Repair(cluster, $"{cluster.Leader}: images are missing", options: OverSsh);
    }
}

internal sealed class ImagesPrunedEverywhere() : Outage("Images were pruned on all hosts after `stop`", "hapg start")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            hapg stop --confirm orders
            for host in $hosts node4; do on $host docker system prune --all --force >/dev/null; done
            enable_ssh
            """
        );
        await Repair(cluster, "the cluster is stopped", options: OverSsh, shell: WithBuildEngine);
    }
}

internal sealed class EtcdVolumesLost() : Outage("All etcd volumes are lost")
{
    /// <summary>Deletes the volumes on the hosts in the variable <c>lost</c>.</summary>
    public const string Script = """
        # Elections raise the Raft term above that of a new etcd, as in any cluster that has run for a while.
        for host in $hosts; do await 'move_etcd_leader $host'; done
        for host in $lost; do docker service scale --detach orders_etcd-$host=0; done
        for host in $lost; do await 'on $host sh -c "docker container prune -f; docker volume rm orders_etcd-$host-data"'; done
        for host in $lost; do docker service scale --detach orders_etcd-$host=1; done
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash($"lost=$hosts\n{Script}\nawait 'etcdctl node1 endpoint health'");
        await Repair(cluster, "etcd has lost the cluster's state");
    }
}

internal sealed class TwoEtcdVolumesLost() : Outage("Two of three etcd volumes are lost")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            $"""
            lost='node2 node3'
            {EtcdVolumesLost.Script}
            for host in $lost; do await 'docker service ps --no-trunc orders_etcd-$host | grep exit..78'; done
            """
        );
        await Repair(cluster, "etcd-node2, etcd-node3: .*lost its data");
    }
}

internal sealed class DataDirectoryDeleted() : Outage("The leader's data directory was deleted")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            # The server creates files until its directory is gone.
            await 'on $leader rm -r /var/lib/patroni/$leader'
            await 'member $(other $leader) patronictl list | grep "Leader.*running" | grep --invert-match $leader'
            """
        );
        await Repair(cluster, "data directory .* is missing");
    }
}

internal sealed class DiskFull() : Outage("The leader's data disk is full", first: "Enlarge the disk, or free space.")
{
    /// <summary>Fills the disks of the hosts in the variable <c>full</c>, and writes WAL until the leader crashes.</summary>
    public const string Script = """
        for host in $full; do
          on $host sh -c 'cd /var/lib/patroni; ! fallocate --length 8G filler && ! cat /dev/zero >>filler'
        done
        fails sql $leader "SELECT count(pg_logical_emit_message(false, 'x', repeat('x', 1 << 20))) FROM generate_series(1, 1000)"
        """;

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash($"full=$leader\n{Script}");
        await Repair(cluster, $"{cluster.Leader}: the disk .* full", "on $leader rm /var/lib/patroni/filler");
    }
}

internal sealed class AllDisksFull() : Outage("All data disks are full", first: "Enlarge the disks, or free space.")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash($"full=$hosts\n{DiskFull.Script}");
        await Repair(cluster, "the disk .* full", "for host in $hosts; do on $host rm /var/lib/patroni/filler; done");
    }
}

internal sealed class SwarmLocked() : Outage("The swarm is locked", "docker swarm unlock", "Unlock the other managers too.")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            docker swarm update --autolock >/dev/null
            docker swarm unlock-key --quiet >$work/unlock
            for host in $hosts; do await 'on $host grep ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key'; done
            reboot_all
            """
        );
        await Repair(
            cluster,
            "swarm is locked",
            "for host in node2 node3; do on $host docker swarm unlock <$work/unlock & done; wait",
            shell: "COMMAND <$work/unlock"
        );
        await cluster.WaitForRecovery();
        await cluster.Bash("docker swarm update --autolock=false");
    }
}

internal sealed class AddressChanged()
    : Outage("A host's address has changed", first: "[Join it to the swarm again](hosts.md#change-the-address-of-a-host).")
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            on node3 ip address delete $HAPG_LAB_SUBNET.13/24 dev eth0
            on node3 ip address add $HAPG_LAB_SUBNET.23/24 dev eth0
            on node3 pkill -KILL --exact dockerd
            # The node becomes ready only if its first connection to another manager succeeds. Otherwise, it stays down.
            await 'docker node inspect node3 --format "{{.Status}} {{.ManagerStatus}}" | grep -E "(down|ready.*[.]23).*unreachable"'
            """
        );
        await Repair(
            cluster,
            "node3: (the host's address is|Swarm reports that the node is down)",
            """
            docker node inspect --format {{.ID}} node3 >$work/previous
            docker node demote node3
            await 'on node3 docker swarm leave --force || on node3 docker info | grep "Swarm: inactive"'
            on node3 docker swarm join --token "$(docker swarm join-token --quiet manager)" $HAPG_LAB_SUBNET.11:2377
            await 'docker node ls | grep Down'
            """,
            shell: "COMMAND; docker node rm $(<$work/previous)"
        );
        // The name node13 has the address .23.
        await Sql.Execute(cluster.View.ConnectionString(cluster.Topology.PgBouncer.Port, "node13"), "SELECT 1");
    }
}

internal sealed class DiskUnmounted() : Outage("A replica's data disk is not mounted", first: "Mount the disk.")
{
    public override Clients MayInterrupt => Clients.Report;

    public override async Task Run(LiveCluster cluster)
    {
        // An empty mount point remains, as after a boot without the disk.
        string output = await cluster.Bash(
            """
            host=$(other $leader)
            on $host sh -c "cd /var/lib/patroni; mv $host unmounted; mkdir $host"
            on $host docker kill $(container $host)
            await '! member $leader patronictl list | grep $host'
            fails hapg up --yes
            [[ -z $(on $host ls -A /var/lib/patroni/$host) ]]
            """
        );
        Assert.Contains("--yes is not sufficient", output, StringComparison.Ordinal);
        await Repair(cluster, "data directory .* is missing", "on $(other $leader) mv -T /var/lib/patroni/{unmounted,$(other $leader)}");
    }
}
