using System.Text.Json;

namespace HAPostgres.Qualification.Scenarios;

/// <summary><c>plan</c> lists exactly the manual changes to the swarm, Patroni and PostgreSQL, and <c>deploy</c> reverts them.</summary>
internal sealed class ManualChanges : Scenario
{
    private const string Stack = "--label com.docker.stack.namespace=orders";

    private static readonly (string Options, string Change)[] s_proxy =
    [
        ("--label-add manual=1", "label manual"),
        ("--update-parallelism 2", "update config Parallelism"),
        ("--rollback-parallelism 3", "rollback config Parallelism"),
        ("--constraint-add node.platform.os==linux", "constraint node.platform.os==linux"),
        ("--publish-add mode=host,published=16432,target=16432", "port 16432"),
    ];

    private static readonly (string Options, string Change)[] s_pooler =
    [
        ("--env-add MANUAL=1", "environment MANUAL"),
        ("--container-label-add manual=1", "container label manual"),
        ("--limit-memory 300M", "limit MemoryBytes"),
        ("--reserve-cpu 0.06", "reservation NanoCPUs"),
        ("--mount-add type=tmpfs,target=/manual", "mount /manual"),
        ("--health-interval 11s", "healthcheck Interval"),
        ("--restart-max-attempts 3", "restart policy MaxAttempts"),
        ("--workdir /tmp", "Dir"),
        ("--host-add manual:127.0.0.1", "host entry 127.0.0.1 manual"),
        ("--stop-grace-period 17s", "StopGracePeriod"),
    ];

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("postgres", "ALTER SYSTEM SET work_mem = 5000; SELECT pg_reload_conf()", "node1");
        await cluster.Bash(
            $"""
            member $leader patronictl edit-config --force --quiet --set loop_wait=1
            docker service create --detach --no-resolve-image --replicas 0 {Stack} --name orders_manual {cluster.Topology.HAProxy.Image}
            docker config create {Stack} orders_manual /etc/hostname
            docker network create --driver overlay {Stack} orders_manual
            docker service scale --detach orders_etcd-node3=0
            docker node update --label-rm orders.pgbouncer node3
            docker service update --detach --no-resolve-image {string.Join(' ', s_pooler.Select(static c => c.Options))} orders_pgbouncer
            docker service update --quiet --no-resolve-image {string.Join(' ', s_proxy.Select(static c => c.Options))} orders_haproxy
            """
        );
        string[] expected =
        [
            "setting|work_mem|by ALTER SYSTEM on patroni-node1",
            "setting|patroni loop_wait|",
            "service|orders_manual|",
            "config|orders_manual|",
            "network|orders_manual|",
            "service|orders_etcd-node3|replicas",
            "node-label|orders.pgbouncer=true|nodes",
            .. s_pooler.Select(static c => $"service|orders_pgbouncer|{c.Change}"),
            .. s_proxy.Select(static c => $"service|orders_haproxy|{c.Change}"),
        ];

        JsonElement plan = LiveCluster.Json(await cluster.TryHapg("plan", "--json"));

        Assert.Equal(
            expected.Order(),
            from change in plan.GetProperty("changes").EnumerateArray()
            let line = $"{change.GetProperty("subject")}|{change.GetProperty("name")}|{change.GetProperty("what")}"
            orderby line
            select line
        );
        await cluster.Hapg("deploy", "--yes");
    }
}
