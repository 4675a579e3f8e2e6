using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>The cluster's networks, by the names that a manifest leaves out.</summary>
internal static class Networks
{
    public static NetworkTopology Resolve(NetworkSettings networks, string cluster) =>
        new()
        {
            Application = networks.Application.Name ?? $"{cluster}-network",
            ApplicationSubnet = networks.Application.Subnet,
            Internal = networks.Internal.Name ?? "patroni-internal",
            InternalSubnet = networks.Internal.Subnet,
            Backend = networks.Backend.Name ?? "pgbouncer-backend",
            BackendSubnet = networks.Backend.Subnet,
            EtcdHostsSubnet = networks.EtcdHosts.Subnet,
            RepositoryEgressSubnet = networks.RepositoryEgress.Subnet,
            PrometheusEgressSubnet = networks.PrometheusEgress.Subnet,
            Mtu = networks.Mtu,
            Encrypted = networks.Encrypted,
        };
}
