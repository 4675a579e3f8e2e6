using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>What Prometheus does not see.</summary>
internal static class EndpointAlerts
{
    public static IEnumerable<Alert> Of() =>
        [
            new(
                "ClusterNotScraped",
                Critical,
                FiveMinutes,
                "absent(up{$})",
                "Prometheus has no target of this cluster",
                "No other alert of the cluster can fire.",
                "Compare scrape_configs with the rendered monitoring/prometheus.yml."
            ),
            new(
                "ProxyNotSeen",
                Critical,
                Minute,
                "up{$,component=\"haproxy\"} == 0",
                $"The proxy of {Host} does not answer",
                "The host is lost, or its proxy, or the way there. Nothing else of this host is seen either.",
                "`status` shows which. Clients that name several hosts go on with the next one."
            ),
            new(
                "PoolerNotSeen",
                Critical,
                Minute,
                // The exporter cannot log in anew while nobody leads: the pooler looks passwords up in PostgreSQL.
                "(up{$,component=\"pgbouncer\"} == 0 or pgbouncer_up{$} == 0) and on (host) up{$,component=\"haproxy\"} == 1 "
                    + "unless on (host) haproxy_backend_active_servers{$,proxy=\"primary\"} == 0",
                $"The pooler of {Host} does not answer",
                "Its clients have to connect to the pooler of another host.",
                "`logs pgbouncer` shows why; `logs metrics` where it is only not seen."
            ),
            new(
                "MetricsNotSeen",
                Warning,
                FiveMinutes,
                "up{$,component=~\"patroni|postgresql|etcd|host|backup\"} == 0 and on (host) up{$,component=\"haproxy\"} == 1",
                $"The metrics of {Instance} ({{{{ $labels.component }}}}) are missing",
                "It is down, or cut off from the host that asks it. Its other alerts cannot fire.",
                "`status` shows whether it runs, `logs metrics` what the exporter says."
            ),
            new(
                "PostgresNotSeen",
                Critical,
                Minute,
                "pg_up{$} == 0",
                $"PostgreSQL of {Instance} does not let the monitor's role in",
                "It is down, starts, or has no connection left even for the monitor.",
                "`status` shows its state, `logs` with the member's name its messages."
            ),
        ];
}
