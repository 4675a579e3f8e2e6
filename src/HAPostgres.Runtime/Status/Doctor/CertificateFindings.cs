using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Reports certificates that expire or do not cover a host's address.</summary>
internal static class CertificateFindings
{
    public static IEnumerable<Finding> Of(ClusterTopology topology, ClusterState cluster, DateTimeOffset now)
    {
        if (!cluster.Certificates.IsSeen(out IReadOnlyList<ClusterCertificate>? all, out _))
            yield break;
        ClusterCertificate? ca = all.FirstOrDefault(static c => c.File == ClusterCertificate.Authority);
        foreach (ClusterCertificate certificate in all)
        {
            if (certificate.HasEnded(now))
                yield return Finding.Problem(certificate.File, certificate.End(now), certificate.Remedy(topology)).AsSymptom();
            else if (certificate.IsDue(now))
                yield return Finding.Warning(certificate.File, certificate.End(now), certificate.Remedy(topology));
            else if (certificate.CanBeExtended(topology, ca))
                yield return Finding.Advice(
                    certificate.File,
                    certificate.End(now),
                    "Run 'deploy' on a machine that has ca.key, to extend it to the CA's lifetime."
                );
        }
        ClusterCertificate? pooler = all.FirstOrDefault(c =>
            c.File == "pgbouncer.crt" && c.IsGenerated(topology) && !topology.IsDevelopment
        );
        foreach (SwarmNode node in NodeLabels.ActiveHosts(topology, cluster.Nodes).Where(n => pooler?.Names.Contains(n.Address) == false))
            yield return Finding.Warning(
                node.Hostname,
                $"the certificates are not valid for {node.Address}, so clients with sslmode=verify-full reject that address",
                "Run 'certs renew pgbouncer postgresql haproxy'."
            );
    }
}
