namespace HAPostgres.Artifacts.Monitoring;

/// <summary>One endpoint that Prometheus asks.</summary>
/// <param name="Host">Whose proxy is asked.</param>
internal sealed record MetricsTarget(string Host, string Component, string Instance)
{
    public string Path =>
        Component switch
        {
            "haproxy" => "/metrics",
            "host" or "pgbouncer" => $"/metrics/{Component}",
            _ => $"/metrics/{Component}/{Instance}",
        };

    /// <summary>A member is asked by the proxy of its own host; one whose host has none, by the first.</summary>
    public static string Near(ClusterTopology topology, string host) =>
        topology.HAProxy.Hosts.Contains(host) ? host : topology.HAProxy.Hosts[0];

    public static IEnumerable<MetricsTarget> All(ClusterTopology topology)
    {
        foreach (string host in topology.HAProxy.Hosts)
        {
            yield return new(host, "haproxy", $"haproxy-{host}");
            yield return new(host, "host", $"host-{host}");
        }
        foreach (string host in topology.PgBouncer.Hosts)
            yield return new(host, "pgbouncer", $"pgbouncer-{host}");
        foreach (PatroniMember member in topology.Patroni.Members)
        {
            yield return new(Near(topology, member.Host), "patroni", member.Name);
            yield return new(Near(topology, member.Host), "postgresql", member.Name);
        }
        foreach (EtcdMember member in topology.Etcd.Members)
            yield return new(Near(topology, member.Host), "etcd", member.Name);
        // The service of one that is away from the swarm runs on any host.
        foreach (BackupRepository repository in topology.Backup?.Repositories ?? [])
            yield return new(Near(topology, repository.Host ?? topology.HAProxy.Hosts[0]), "backup", repository.Name);
    }
}
