using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>Connections of servers, pools and proxies near their limits.</summary>
internal static class ConnectionAlerts
{
    public static IEnumerable<Alert> Of(ClusterTopology topology)
    {
        PgBouncerTopology pool = topology.PgBouncer;
        int most = ConnectionBudget.Of(topology).MaxConnections;
        yield return new(
            "ConnectionsNearLimit",
            Warning,
            FiveMinutes,
            $"sum by (cluster, instance) (pg_stat_activity_count{{$,backend_type=\"client backend\"}}) > {most / 10 * 9}",
            $"{Instance} has {{{{ $value }}}} of {most} connections",
            "At max_connections PostgreSQL refuses new ones.",
            "`psql` and pg_stat_activity show whose they are. Let applications use the pool on 6432."
        );
        yield return new(
            "PoolerNearLimit",
            Warning,
            FiveMinutes,
            $"pgbouncer_used_clients{{$}} > {pool.MaxClientConnections / 10 * 9L}",
            $"The pooler of {Host} has {{{{ $value }}}} of {pool.MaxClientConnections} clients",
            "It refuses further ones.",
            "Spread the clients over the hosts, or raise pgbouncer.maxClientConnections."
        );
        yield return new(
            "PoolFull",
            Warning,
            FiveMinutes,
            $"{FullPools(pool)} and pgbouncer_pools_client_waiting_connections{{$}} > 0",
            $"The pool {{{{ $labels.user }}}}@{{{{ $labels.database }}}} of {Host} is full, and clients wait",
            "All its connections are at work.",
            "Look for long transactions first, then raise "
                + $"{(pool.RolePools.Count > 0 ? "the role's poolSize or " : "")}pgbouncer.defaultPoolSize."
        );
        yield return new(
            "ClientsWaitLong",
            Critical,
            default,
            $"pgbouncer_pools_client_maxwait_seconds{{$}} > {Number(pool.QueryWaitTimeout.Seconds / 2.0)}",
            $"A client of {{{{ $labels.database }}}} on {Host} has waited for {{{{ $value }}}} s",
            $"After {pool.QueryWaitTimeout} (pgbouncer.queryWaitTimeout) the pooler ends its connection.",
            "Either nobody leads (another alert says so), or the pool is full of long transactions."
        );
        yield return new(
            "ProxyNearLimit",
            Warning,
            FiveMinutes,
            "haproxy_frontend_current_sessions{$,proxy=~\"primary-clients|replicas-clients\"} "
                + $"> {topology.HAProxy.PortConnections / 10 * 9L}",
            $"The port {{{{ $labels.proxy }}}} of the proxy of {Host} has {{{{ $value }}}} of {topology.HAProxy.PortConnections} "
                + "connections",
            "Further clients wait.",
            "Let applications use the pool on 6432, or raise haproxy.maxConnections."
        );
        yield return new(
            "ProxyRefusesClients",
            Warning,
            FiveMinutes,
            "increase(haproxy_frontend_denied_connections_total{$,proxy=~\"primary-clients|replicas-clients\"}[5m]) > 0",
            $"The proxy of {Host} refuses connections ({{{{ $labels.proxy }}}})",
            $"An address has more than {topology.HAProxy.MaxConnectionsPerSource} (haproxy.maxConnectionsPerSource).",
            "Let the application keep fewer connections, or raise the setting. Applications behind one NAT are one address."
        );
        yield return new(
            "ProxySeesNoLeader",
            Critical,
            topology.Objectives.RecoveryTime ?? RecoveryEstimate.Of(topology).HostLost,
            "haproxy_backend_active_servers{$,proxy=\"primary\"} == 0",
            $"The proxy of {Host} finds no leader",
            "Clients of this host's ports, its pooler included, cannot write.",
            "Where another host's proxy finds one, the network of this host is at fault: `status` compares them."
        );
        if (topology.Patroni.Members.Count > 1)
            yield return new(
                "ProxySeesNoReplica",
                Warning,
                FiveMinutes,
                "haproxy_backend_active_servers{$,proxy=\"replicas\"} == 0",
                $"The proxy of {Host} finds no replica that may serve",
                topology.HAProxy.ReplicasFallback == ReplicasFallback.Leader
                    ? "The leader answers the replicas' clients, too."
                    : "Clients of the replicas' port get no connection.",
                "`status` shows the replicas and how far they are behind."
            );
    }

    private static string FullPools(PgBouncerTopology pool)
    {
        const string Active = "pgbouncer_pools_server_active_connections";
        if (pool.RolePools.Count == 0)
            return $"{Active}{{$}} >= {pool.DefaultPoolSize}";
        string others = string.Join("|", pool.RolePools.Select(static p => p.Role));
        IEnumerable<string> ofRoles = pool.RolePools.Select(static p => $"{Active}{{$,user=\"{p.Role}\"}} >= {p.Size}");
        return $"({string.Join(" or ", ofRoles.Prepend($"{Active}{{$,user!~\"{others}\"}} >= {pool.DefaultPoolSize}"))})";
    }
}
