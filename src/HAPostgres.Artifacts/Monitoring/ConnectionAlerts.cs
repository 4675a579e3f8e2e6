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
            $"{Instance} is using {{{{ $value }}}} of {most} connections",
            "PostgreSQL rejects new connections when it reaches max_connections.",
            "Query pg_stat_activity with `hapg psql` to identify the clients. Connect applications through PgBouncer."
        );
        yield return new(
            "PoolerNearLimit",
            Warning,
            FiveMinutes,
            $"pgbouncer_used_clients{{$}} > {pool.MaxClientConnections / 10 * 9L}",
            $"PgBouncer on {Host} is using {{{{ $value }}}} of {pool.MaxClientConnections} client connections",
            "PgBouncer rejects new clients when it reaches the limit.",
            "Distribute the clients across the hosts, or increase pgbouncer.maxClientConnections."
        );
        yield return new(
            "PoolFull",
            Warning,
            FiveMinutes,
            "pgbouncer_pools_server_active_connections{$} > 0 and pgbouncer_pools_client_waiting_connections{$} > 0",
            $"Pool {{{{ $labels.user }}}}@{{{{ $labels.database }}}} on {Host} is exhausted",
            "All of its server connections are in use, and clients are waiting.",
            "Run `hapg doctor`, which names the sessions and the limit."
        );
        yield return new(
            "ClientsWaitLong",
            Critical,
            default,
            $"pgbouncer_pools_client_maxwait_seconds{{$}} > {Number(pool.QueryWaitTimeout.Seconds / 2.0)}",
            $"A client of {{{{ $labels.database }}}} on {Host} has waited for {{{{ $value }}}} s",
            $"PgBouncer disconnects the client after {pool.QueryWaitTimeout} (pgbouncer.queryWaitTimeout).",
            "Run `hapg status` to check for a leader. If the cluster has a leader, check for long-running transactions that exhaust the "
                + "pool."
        );
        yield return new(
            "ProxyNearLimit",
            Warning,
            FiveMinutes,
            "haproxy_frontend_current_sessions{$,proxy=~\"primary-clients|replicas-clients\"} "
                + $"> {topology.HAProxy.PortConnections / 10 * 9L}",
            $"HAProxy frontend {{{{ $labels.proxy }}}} on {Host} is using {{{{ $value }}}} of {topology.HAProxy.PortConnections} "
                + "connections",
            "New clients have to wait when the frontend reaches the limit.",
            "Connect applications through PgBouncer, or increase haproxy.maxConnections."
        );
        yield return new(
            "ProxyRefusesClients",
            Warning,
            FiveMinutes,
            "increase(haproxy_frontend_denied_connections_total{$,proxy=~\"primary-clients|replicas-clients\"}[5m]) > 0",
            $"HAProxy on {Host} is rejecting connections to {{{{ $labels.proxy }}}}",
            $"A client address has exceeded its limit of {topology.HAProxy.MaxConnectionsPerSource} connections.",
            "Reduce the application's connections, or increase haproxy.maxConnectionsPerSource. Applications behind the same NAT share "
                + "the limit."
        );
        yield return new(
            "ProxySeesNoLeader",
            Critical,
            RecoveryEstimate.Of(topology).ToleratedDowntime,
            "haproxy_backend_active_servers{$,proxy=\"primary\"} == 0",
            $"HAProxy on {Host} cannot find a leader",
            "Clients that connect through HAProxy or PgBouncer on this host cannot write.",
            "Compare the proxies with `hapg status`. If another proxy finds the leader, check this host's network."
        );
        if (topology.Patroni.Members.Count > 1)
            yield return new(
                "ProxySeesNoReplica",
                Warning,
                FiveMinutes,
                "haproxy_backend_active_servers{$,proxy=\"replicas\"} == 0",
                $"HAProxy on {Host} has no eligible replica",
                topology.HAProxy.ReplicasFallback == ReplicasFallback.Leader
                    ? "Connections to the replica port are routed to the leader."
                    : "Connections to the replica port fail.",
                "Run `hapg status` to check the state and lag of the replicas."
            );
    }
}
