namespace HAPostgres.Rules;

/// <summary>Recognizes the names and ports of a cluster without DNS lookups.</summary>
internal static class ClusterAddresses
{
    /// <summary>Whether the name is a host of the cluster or the internal name of one of its services.</summary>
    public static bool HasName(this ClusterTopology topology, string name) =>
        topology.Hosts.Any(h => h.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) || topology.HasInternalName(name);

    public static bool HasInternalName(this ClusterTopology topology, string name) =>
        topology
            .Patroni.Members.Select(static m => m.Name)
            .Concat(["haproxy", "pgbouncer"])
            .Any(service => name == service || name.Equals($"{service}.{topology.Domain}", StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the cluster accepts PostgreSQL connections at this address. Another server can use another port.</summary>
    public static bool Publishes(this ClusterTopology topology, string name, int port) =>
        (topology.HasName(name) || topology.ExtraCertificateNames.Contains(name, StringComparer.OrdinalIgnoreCase))
        && (
            (!topology.HAProxy.Unpublished && (port == topology.HAProxy.PrimaryPort || port == topology.HAProxy.ReplicasPort))
            || (!topology.PgBouncer.Unpublished && port == topology.PgBouncer.Port)
        );
}
