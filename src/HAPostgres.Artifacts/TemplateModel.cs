using System.Globalization;
using HAPostgres.Artifacts.Shared;
using HAPostgres.Artifacts.Stack;
using HAPostgres.Objects;
using Scriban.Runtime;

namespace HAPostgres.Artifacts;

/// <summary>
/// What a template can name: <c>cluster</c> (the topology, in snake_case), what follows from it, and the ports inside containers.
/// </summary>
internal static class TemplateModel
{
    private static readonly ObjectScript s_firstStart = new(isFirstStart: true);

    public static ScriptObject Of(ClusterTopology topology)
    {
        // The role of the connection strings in the README.
        string owner = topology.Postgres.Databases is [var first, ..] ? first.Owner : "";
        return new()
        {
            ["pools_session"] = topology.PoolModeOf(owner) == PoolMode.Session,
            ["client_pool_size"] = topology.ClientPoolSizeOf(owner),
            ["cluster"] = topology,
            ["recovery"] = RecoveryEstimate.Of(topology),
            ["budgets"] = HostBudget.Of(topology),
            ["sizing"] = Sizing.Of(topology),
            ["connections"] = ConnectionBudget.Of(topology),
            ["sql_begin"] = s_firstStart.Begin,
            ["sql_objects"] = s_firstStart.All(topology),
            ["stack_file"] = StackFile.Path,
            ["version"] = ProductVersion.Full,
            ["pooler"] = new PoolerSettings(topology),
            ["connect"] = new ConnectQueries(topology),
            ["pool_port"] = ContainerPorts.Pool,
            ["primary_port"] = ContainerPorts.Primary,
            ["replicas_port"] = ContainerPorts.Replicas,
            ["upstream_port"] = ContainerPorts.Upstream,
            ["stats_port"] = ContainerPorts.Stats,
            ["fast_check_interval"] = ProxyChecks.FastInterval(topology.HAProxy),
            // A client sends its first packet as soon as it is connected: one round trip, and room for a lost packet.
            ["first_byte"] = Duration.FromSeconds(3),
            ["login_timeout"] = LoginTimeout(topology),
            ["tls_ciphers"] = TlsCiphers.Text,
            ["socket_directory"] = ProxySocket.Directory,
            ["replicas_socket_path"] = ProxySocket.ReplicasPath,
            ["replicas_socket_port"] = ProxySocket.ReplicasPort,
            ["read_suffix"] = PgBouncerTopology.ReadSuffix,
            ["state_socket"] = ProxySocket.State,
            ["expiring_passwords"] = ExpiringPasswords(topology),
            ["metrics_socket"] = MetricsService.Socket,
            ["leader_name"] = PgBouncerService.LeaderName(topology),
            ["import_name"] = PgBouncerService.ImportName(topology),
            ["backup_port"] = BackupTopology.Port,
            ["backup_metrics_port"] = BackupTopology.MetricsPort,
            ["backup_name"] = ServiceNames.Backup,
            ["backup_client_name"] = ServiceNames.BackupClient,
            ["proxy_socket_volume"] = ServiceNames.ProxySocketVolume,
            ["repository_network"] = ServiceNames.RepositoryNetwork,
            ["prometheus"] = topology.Monitoring?.Prometheus,
            ["prometheus_name"] = $"{ServiceNames.Prometheus}.{topology.Domain}",
            ["prometheus_port"] = PrometheusTopology.Port,
            ["alertmanager_port"] = PrometheusTopology.AlertmanagerPort,
            ["prometheus_network"] = ServiceNames.PrometheusNetwork,
            ["prometheus_page"] = topology.Monitoring?.Prometheus is { } own ? Monitoring.PrometheusFiles.StatusPage(topology, own) : null,
            ["grafana"] = topology.Monitoring?.Prometheus?.Grafana,
            ["grafana_name"] = $"{ServiceNames.Grafana}.{topology.Domain}",
            ["grafana_port"] = GrafanaService.Port,
            ["status_page"] = topology.Monitoring?.StatusPage,
            ["status_socket"] = StatusService.Socket,
        };
    }

    private static ScriptArray ExpiringPasswords(ClusterTopology topology) =>
        [
            .. from role in topology.Postgres.Roles
            where role is { HasPassword: true, ValidUntil: not null }
            let end = DateTimeOffset.Parse($"{role.ValidUntil}T00:00:00Z", CultureInfo.InvariantCulture)
            select new ScriptObject { ["role"] = role.Name, ["time"] = end.ToUnixTimeSeconds() },
        ];

    private static Duration LoginTimeout(ClusterTopology topology)
    {
        Duration failover = RecoveryEstimate.Of(topology).HostLost;
        return failover < topology.PgBouncer.QueryWaitTimeout ? failover : topology.PgBouncer.QueryWaitTimeout;
    }
}
