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
                "Prometheus has no scrape targets for this cluster",
                "No other alert can fire for the cluster.",
                "Compare scrape_configs with the rendered monitoring/prometheus.yml."
            ),
            new(
                "ProxyNotSeen",
                Critical,
                Minute,
                "up{$,component=\"haproxy\"} == 0",
                $"HAProxy on {Host} is unreachable",
                "The host, its proxy or the network path has failed. All other metrics from this host are also unavailable.",
                "Run `hapg status` to locate the failure. Clients with a multi-host connection string switch to the next host."
            ),
            new(
                "PoolerNotSeen",
                Critical,
                Minute,
                // The exporter cannot log in anew while nobody leads: the pooler looks passwords up in PostgreSQL.
                "(up{$,component=\"pgbouncer\"} == 0 or pgbouncer_up{$} == 0) and on (host) up{$,component=\"haproxy\"} == 1 "
                    + "unless on (host) haproxy_backend_active_servers{$,proxy=\"primary\"} == 0"
                    + UnlessStandby,
                $"PgBouncer on {Host} is not responding",
                "If PgBouncer is down, its clients must connect to another host.",
                "Check `hapg logs pgbouncer`. If PgBouncer is running, check the exporter with `hapg logs metrics`."
            ),
            new(
                "MetricsNotSeen",
                Warning,
                FiveMinutes,
                "up{$,component=~\"patroni|postgresql|etcd|host|backup\"} == 0 and on (host) up{$,component=\"haproxy\"} == 1" + UnlessKept,
                $"Metrics from {Instance} ({{{{ $labels.component }}}}) are missing",
                "The component is down or unreachable from the host that scrapes it. Its other alerts cannot fire.",
                "Run `hapg status` to check whether it is running. Check `hapg logs metrics` for exporter errors."
            ),
            new(
                "ScrapesFailOften",
                Warning,
                default,
                // Eleven failures per hour can suppress an alert that waits for five minutes.
                "resets(up{$}[1h]) > 10",
                $"Scrapes of {Instance} ({{{{ $labels.component }}}}) were interrupted more than 10 times in an hour",
                "Each failed scrape restarts the waiting period of the component's other alerts, so they may never fire.",
                "Run `hapg status` to find unreported faults. Check the host's load and `hapg logs metrics`."
            ),
            new(
                "PostgresNotSeen",
                Critical,
                Minute,
                "pg_up{$} == 0" + UnlessKept,
                $"The monitoring role cannot connect to PostgreSQL on {Instance}",
                "PostgreSQL is down, is starting, or has no free connection slots.",
                "Check `hapg status` and `hapg logs MEMBER`."
            ),
        ];
}
