using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Lost images, volumes and disks, and faults of the swarm.</summary>
public sealed class HostOutageTests(OutageLab lab) : OutageTest(lab)
{
    /// <summary>The engine that the docker command selects is the source of images that no host has.</summary>
    internal const string WithBuildEngine = "eval \"$(build/engine.sh up)\"; COMMAND";

    [LongFact, Outage("Images were pruned on the former leader's host")]
    public async Task Images_pruned_on_one_host()
    {
        await Break(
            """
            hapg stop --confirm $cluster
            on $leader docker system prune --all --force >/dev/null
            # Without SSH, the images cannot be copied.
            ! hapg start --timeout 20s
            """
        );
        await Repair($"{Lab.Leader}: images are missing", options: await Lab.EnableSsh());
    }

    [LongFact, Outage("Images were pruned on all hosts after `stop`", "hapg start")]
    public async Task Images_pruned_on_all_hosts()
    {
        await Break(
            """
            hapg stop --confirm $cluster
            for host in $hosts; do on $host docker system prune --all --force >/dev/null; done
            """
        );
        await Repair("the cluster is stopped", options: await Lab.EnableSsh(), shell: WithBuildEngine);
    }

    [LongFact, Outage("All etcd volumes are lost")]
    public async Task All_etcd_volumes_lost()
    {
        await LoseEtcdVolumes("1 2 3");
        await Lab.Bash("await 'docker exec $(docker ps --quiet --filter name=_etcd1) entrypoint etcdctl endpoint health'");
        await Repair("etcd has lost the cluster's state");
    }

    [LongFact, Outage("Two of three etcd volumes are lost")]
    public async Task Two_etcd_volumes_lost()
    {
        await LoseEtcdVolumes("2 3");
        await Lab.Bash("for n in 2 3; do await 'docker service ps --no-trunc ${cluster}_etcd$n | grep exit..78'; done");
        await Repair("etcd2, etcd3: .*lost its volume");
    }

    [LongFact, Outage("The leader's data directory was deleted")]
    public async Task Data_directory_deleted()
    {
        await Break(
            """
            # The server creates files until its directory is gone.
            await 'on $leader rm -r /var/lib/patroni/$leader'
            await "member $(tr 123 231 <<<$leader) patronictl list | grep 'Leader.*running' | grep --invert-match $leader"
            """
        );
        await Repair("data directory .* is missing");
    }

    [LongFact, Outage("The leader's data disk is full", Person = "Enlarge the disk, or free space.")]
    public async Task Disk_full_on_the_leader()
    {
        await FillDisks("$leader");
        await Repair($"{Lab.Leader}: the disk .* full", "on $leader rm /var/lib/patroni/filler");
    }

    [LongFact, Outage("All data disks are full", Person = "Enlarge the disks, or free space.")]
    public async Task Disk_full_on_all_members()
    {
        await FillDisks("$hosts");
        await Repair("the disk .* full", "for host in $hosts; do on $host rm /var/lib/patroni/filler; done");
    }

    [LongFact, Outage("The swarm is locked", "docker swarm unlock", Person = "Unlock the other managers too.")]
    public async Task Swarm_locked()
    {
        await Break(
            """
            docker swarm update --autolock >/dev/null
            docker swarm unlock-key --quiet >$work/unlock
            for host in $hosts; do await 'on $host grep ENCRYPTED /var/lib/docker/swarm/certificates/swarm-node.key'; done
            reboot $hosts
            """
        );
        await Repair(
            "swarm is locked",
            "for host in node2 node3; do on $host docker swarm unlock <$work/unlock & done; wait",
            shell: "COMMAND <$work/unlock; docker swarm update --autolock=false; await 'hapg verify'"
        );
    }

    [LongFact, Outage("A host's address has changed", Person = "[Join it to the swarm again](hosts.md#change-the-address-of-a-host).")]
    public async Task Address_changed()
    {
        await Break(
            """
            on node3 ip address delete $HAPG_LAB_SUBNET.13/24 dev eth0
            on node3 ip address add $HAPG_LAB_SUBNET.23/24 dev eth0
            on node3 pkill -KILL --exact dockerd
            await 'docker node inspect node3 --format "{{.Status}} {{.ManagerStatus}}" | grep "ready.*[.]23.*unreachable"'
            """
        );
        await Repair(
            "node3: the host's address is",
            """
            docker node demote node3
            await 'on node3 docker swarm leave --force || on node3 docker info | grep "Swarm: inactive"'
            on node3 docker swarm join --token "$(docker swarm join-token --quiet manager)" $HAPG_LAB_SUBNET.11:2377
            await 'docker node ls | grep Down'
            """
        );
        Lab.Reusable = false;

        // The name node13 has the address .23.
        await using NpgsqlConnection moved = new(Lab.Cluster.ConnectionString(Lab.Swarm.Topology.PgBouncer.Port, "node13"));
        await moved.OpenAsync(TestContext.Current.CancellationToken);
    }

    private Task LoseEtcdVolumes(string numbers) =>
        Break(
            $"numbers='{numbers}'\n"
                + """
                # Elections raise the Raft term above that of a new etcd, as in any cluster that has run for a while.
                etcdctl() { docker exec "$(docker ps -qf name=_etcd1)" entrypoint etcdctl "$@"; }
                endpoints=$(etcdctl member list | cut -d , -f 5 | tr -d ' ' | paste -s -d ,)
                for id in $(etcdctl member list | cut -d , -f 1); do
                  await 'docker exec --env ETCDCTL_ENDPOINTS=$endpoints $(docker ps -qf name=_etcd1) entrypoint etcdctl move-leader $id'
                done
                for n in $numbers; do docker service scale --detach ${cluster}_etcd$n=0; done
                for n in $numbers; do await 'on node$n sh -c "docker container prune -f; docker volume rm ${cluster}_etcd$n-data"'; done
                for n in $numbers; do docker service scale --detach ${cluster}_etcd$n=1; done
                """
        );

    /// <summary>Writes WAL until the leader has crashed.</summary>
    private Task FillDisks(string hosts) =>
        Break(
            $"full={hosts}\n"
                + """
                for host in $full; do
                  on $host sh -c 'cd /var/lib/patroni; ! fallocate --length 4G filler && ! cat /dev/zero >>filler'
                done
                ! sql $leader "SELECT count(pg_logical_emit_message(false, 'x', repeat('x', 1 << 20))) FROM generate_series(1, 1000)"
                """
        );
}
