using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// A revision is an image that was rebuilt with newer packages. Its name is the manifest's name plus a hash of its package list.
/// </summary>
internal static partial class ImageRevisions
{
    public static string NameOf(string image, IEnumerable<string> packages)
    {
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', packages.Order(StringComparer.Ordinal))));
        return $"{Original(image)}-r{Convert.ToHexStringLower(hash)[..12]}";
    }

    public static bool Is(string image) => Suffix().IsMatch(image);

    public static string Original(string image) => Suffix().Replace(image, "");

    /// <summary>Replaces each image with its first revision in the list, if it has any.</summary>
    public static ClusterTopology Apply(ClusterTopology topology, IReadOnlyList<string> revisions)
    {
        return topology with
        {
            Patroni = topology.Patroni with { Image = Revised(topology.Patroni.Image) },
            Etcd = topology.Etcd with { Image = Revised(topology.Etcd.Image) },
            PgBouncer = topology.PgBouncer with { Image = Revised(topology.PgBouncer.Image) },
            HAProxy = topology.HAProxy with { Image = Revised(topology.HAProxy.Image) },
            Monitoring = topology.Monitoring is { } monitoring ? Monitoring(monitoring) : null,
        };

        string Revised(string image) => revisions.FirstOrDefault(r => Original(r) == image) ?? image;

        ServiceTopology? Service(ServiceTopology? service) => service is null ? null : service with { Image = Revised(service.Image) };

        MonitoringTopology Monitoring(MonitoringTopology of) =>
            of with
            {
                Image = Revised(of.Image),
                Prometheus = of.Prometheus is { } prometheus ? prometheus with { Image = Revised(prometheus.Image) } : null,
                StatusPage = Service(of.StatusPage),
                StatusCollector = Service(of.StatusCollector),
            };
    }

    [GeneratedRegex(@"-r[0-9a-f]{12}\z", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex Suffix();
}
