using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// Compares the client-facing certificates with the names in the manifest. A host counts only in the deployment that adds it, so that a
/// cluster whose certificates predate one of its hosts does not restart without an edit.
/// </summary>
internal sealed class CertificateNames
{
    private static readonly StringComparer s_comparer = StringComparer.OrdinalIgnoreCase;

    private readonly string[] _required;
    private readonly string[] _removed;
    private readonly bool _edited;

    public CertificateNames(ClusterTopology wanted, IReadOnlyList<ClusterTopology> deployed, IEnumerable<string> addresses)
    {
        string[] added = [.. deployed.SelectMany(d => NamesOf(wanted).Except(NamesOf(d), s_comparer))];
        _required = [.. wanted.ExtraCertificateNames.Union(added, s_comparer).Union(addresses)];
        _removed = [.. deployed.SelectMany(static d => d.ExtraCertificateNames).Except(NamesOf(wanted), s_comparer)];
        _edited = added.Length > 0 || _removed.Length > 0;
    }

    /// <summary>Whether the deployed certificate has to be read. After an edit, the local copy is not trusted to be current.</summary>
    public bool MayDiffer(string file, Func<ClusterCertificate?> readLocal) =>
        IsClientFacing(file) && (_edited || (_required.Length > 0 && (readLocal() is not { } copy || Difference(copy) is not null)));

    /// <returns>The reason to reissue the certificate, or null if its names are correct.</returns>
    public string? Difference(ClusterCertificate certificate)
    {
        if (!IsClientFacing(certificate.File))
            return null;
        string[] missing = [.. _required.Where(n => !certificate.Names.Intersect([n, WildcardFor(n)], s_comparer).Any())];
        string[] obsolete = [.. _removed.Intersect(certificate.Names, s_comparer)];
        return missing.Length > 0 ? $"is not valid for {string.Join(", ", missing)}"
            : obsolete.Length > 0 ? $"is still valid for {string.Join(", ", obsolete)}"
            : null;
    }

    private static bool IsClientFacing(string file) => file is "postgresql.crt" or "pgbouncer.crt" or "haproxy.crt";

    private static string WildcardFor(string name) => name.Split('.', 2) is [_, var domain] ? $"*.{domain}" : name;

    private static IEnumerable<string> NamesOf(ClusterTopology topology) =>
        topology.Hosts.Select(static h => h.Name).Concat(topology.ExtraCertificateNames);
}
