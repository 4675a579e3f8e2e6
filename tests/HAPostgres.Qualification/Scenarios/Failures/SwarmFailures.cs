namespace HAPostgres.Qualification.Scenarios;

/// <summary>With <c>etcd.hostPort</c>, etcd keeps its quorum while the overlay network between its members is cut.</summary>
internal sealed class EtcdOverlayCut : Scenario
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Edit(static m => m["etcd"]!["hostPort"] = 2390);
        await cluster.Hapg("deploy", "--yes");
        await cluster.Bash(
            $$$"""
            overlay() { # -I or -D
              for host in $hosts; do
                etcd=$(on $host docker ps --quiet --filter name=orders_etcd)
                address=$(on $host docker exec $etcd getent hosts etcd-$host.{{{cluster.Topology.Domain}}} | cut -d ' ' -f 1)
                on $host nsenter --net --target $(on $host docker inspect --format {{.State.Pid}} $etcd) \
                  iptables --wait $1 INPUT -d $address -p tcp --dport 2380 -j DROP
              done
            }
            overlay -I
            sleep 20 # The existing connections time out.
            for host in $hosts; do await 'etcdctl $host endpoint health'; done
            overlay -D
            """
        );

        await cluster.Edit(static m => m["etcd"]!.AsObject().Remove("hostPort"));
        await cluster.Hapg("deploy", "--yes");
        Assert.DoesNotContain("_host.", await cluster.Bash("etcdctl node1 member list"), StringComparison.Ordinal);
    }
}

/// <summary>Swarm gives no DNS name to a task that starts while its managers elect a leader. The health check must replace it.</summary>
internal sealed class TaskWithoutName : Scenario
{
    public override Clients MayInterrupt => Clients.Report;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            host=$(other $leader)
            first=$(container $host)
            successor() { now=$(container $host) && [[ $now =~ ^[0-9a-f]+$ && $now != "$1" ]]; }
            managers() { on $1 docker node ls --format '{{.Hostname}} {{.ManagerStatus}}' | grep -E 'Leader|Reachable'; }

            # The next container is not healthy until it has the lock on the data directory.
            on $host touch /run/hold
            on $host flock /var/lib/patroni/$host sh -c 'while [ -e /run/hold ]; do sleep 0.2; done' &>/dev/null &
            on $host docker kill $first
            await 'successor $first'
            nameless=$now

            elected=$(managers node1 | awk '/Leader/ { print $1 }')
            on $(other $elected) docker node demote $elected
            await 'on $elected docker info --format {{.Swarm.ControlAvailable}} | grep false'
            await '[[ $(managers $(other $elected) | wc -l) == 2 ]]'
            on $(other $elected) docker node promote $elected
            await '[[ $(managers $elected | wc -l) == 3 ]]'
            await 'docker service ps --filter desired-state=running --format {{.CurrentState}} orders_patroni-$host | grep ^Running'
            on $host rm /run/hold

            await 'successor $nameless'
            on $host docker logs $nameless 2>&1 | grep 'not registered in Swarm DNS'
            """
        );
        await cluster.WaitForRecovery();
    }
}
