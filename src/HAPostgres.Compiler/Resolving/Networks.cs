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
            ApplicationForServicesOnly = networks.Application.Attachable is false,
            ApplicationEncrypted = networks.Application.Encrypted,
            Internal = networks.Internal.Name ?? "patroni-internal",
            InternalSubnet = networks.Internal.Subnet,
            InternalAttachable = networks.Internal.Attachable is true,
            Backend = networks.Backend.Name ?? "pgbouncer-backend",
            BackendSubnet = networks.Backend.Subnet,
            BackendAttachable = networks.Backend.Attachable is true,
            EtcdHostsSubnet = networks.EtcdHosts.Subnet,
            RepositoryEgressSubnet = networks.RepositoryEgress.Subnet,
            PrometheusEgressSubnet = networks.PrometheusEgress.Subnet,
            StatusEgressSubnet = networks.StatusEgress.Subnet,
            Mtu = networks.Mtu,
            Encrypted = networks.Encrypted,
        };
}
