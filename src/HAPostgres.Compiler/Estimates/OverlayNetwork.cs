namespace HAPostgres.Estimates;

/// <summary>One of the cluster's networks.</summary>
/// <param name="Setting">The path of its settings.</param>
/// <param name="Subnet">What the manifest gives it; null where Docker chooses.</param>
/// <param name="Users">Whose containers have addresses there.</param>
internal sealed record OverlayNetwork(string Setting, string? Subnet, params ServiceRole[] Users)
{
    public const string Application = "networks.application";

    /// <summary>Those that the cluster has.</summary>
    public static IEnumerable<OverlayNetwork> Of(ClusterTopology topology)
    {
        NetworkTopology networks = topology.Networks;
        yield return new(Application, networks.ApplicationSubnet, ServiceRole.PgBouncer, ServiceRole.HAProxy);
        yield return new(
            "networks.internal",
            networks.InternalSubnet,
            ServiceRole.Etcd,
            ServiceRole.Patroni,
            ServiceRole.Backup,
            ServiceRole.Metrics
        );
        yield return new(
            "networks.backend",
            networks.BackendSubnet,
            ServiceRole.Patroni,
            ServiceRole.HAProxy,
            ServiceRole.PgBouncer,
            ServiceRole.Metrics,
            ServiceRole.Prometheus,
            ServiceRole.Grafana,
            ServiceRole.Status
        );
        if (topology.Etcd.HostPort is not null)
            yield return new("networks.etcdHosts", networks.EtcdHostsSubnet, ServiceRole.Etcd);
        if (topology.HasRemoteRepository)
            yield return new("networks.repositoryEgress", networks.RepositoryEgressSubnet, ServiceRole.Backup);
        if (topology.Monitoring?.Prometheus is not null)
            yield return new("networks.prometheusEgress", networks.PrometheusEgressSubnet, ServiceRole.Prometheus);
        if (topology.Monitoring?.StatusCollector is not null)
            yield return new("networks.statusEgress", networks.StatusEgressSubnet, ServiceRole.StatusCollector);
    }
}
