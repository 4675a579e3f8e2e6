using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>
/// The cluster's own authority, and a certificate with a key of its own for each component. Files that are there are kept; what is
/// missing is signed as long as the authority's key is there.
/// </summary>
internal sealed class Certificates(string directory, ClusterTopology topology)
{
    private const string ServerUse = "1.3.6.1.5.5.7.3.1";
    private const string ClientUse = "1.3.6.1.5.5.7.3.2";
    private const string AuthorityFile = ClusterCertificate.Authority;

    /// <summary>The lifetime of a CA. Every certificate expires with its CA, because nothing in the swarm can renew it.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromDays(7305);

    /// <summary>
    /// macOS rejects a server certificate that is valid for more than 825 days, unless its validity starts before July 2019. An early
    /// start also tolerates a clock that is behind.
    /// </summary>
    private static readonly DateTimeOffset s_validFrom = new(2019, 6, 1, 0, 0, 0, TimeSpan.Zero);

    /// <returns>Names and addresses by which clients reach the hosts.</returns>
    public static IReadOnlyList<string> HostNames(ClusterTopology topology, IReadOnlyList<SwarmNode> nodes) =>
        [.. topology.Hosts.Select(static h => h.Name), .. nodes.Select(static n => n.Address), .. nodes.Select(static n => n.Hostname)];

    /// <param name="pairs">What is needed, such as "pgbouncer"; the authority is made where nothing is signed yet.</param>
    /// <param name="hosts">Names and addresses by which clients reach the hosts.</param>
    /// <returns>The certificates that were made.</returns>
    public IReadOnlyList<string> Complete(IReadOnlyCollection<string> pairs, IReadOnlyCollection<string> hosts)
    {
        PrivateFile.CreateDirectory(directory);
        List<string> made = [];
        Leaf[] leaves = Leaves(hosts);
        List<Leaf> missing = [.. leaves.Where(l => pairs.Contains(l.Name) && !(Exists($"{l.Name}.crt") && Exists($"{l.Name}.key")))];
        if (!Exists(AuthorityFile))
        {
            // Other certificates that lie there, such as a bucket's authority, are none of its own.
            if (leaves.Select(static l => $"{l.Name}.crt").Where(Exists).ToList() is { Count: > 0 } signed)
                throw DeployException.PreconditionMissing(
                    $"{directory} contains {string.Join(", ", signed)}, but the CA certificate (ca.crt) is missing.",
                    "Restore ca.crt, or move the directory elsewhere so that 'setup' creates a new CA."
                );
            MakeAuthority(directory, "");
            made.Add(AuthorityFile);
        }
        if (missing.Count == 0)
            return made;
        using X509Certificate2 issuer = Issuer(missing);
        foreach (Leaf leaf in missing)
            Issue(issuer, leaf, directory);
        return [.. made, .. missing.Select(static l => $"{l.Name}.crt")];
    }

    /// <summary>Signs pairs anew.</summary>
    /// <param name="pairs">Such as "pgbouncer".</param>
    /// <param name="hosts">Names and addresses by which clients reach the hosts.</param>
    /// <param name="into">A directory for them, and for nothing else.</param>
    /// <exception cref="DeployException">The authority's key is missing, or the authority itself ends soon.</exception>
    public void Renew(IReadOnlyCollection<string> pairs, IReadOnlyCollection<string> hosts, string into)
    {
        List<Leaf> chosen = [.. Leaves(hosts).Where(l => pairs.Contains(l.Name))];
        using X509Certificate2 issuer = Issuer(chosen);
        if (new DateTimeOffset(issuer.NotAfter) - DateTimeOffset.UtcNow < ClusterCertificate.Soon)
            throw DeployException.PreconditionMissing(
                $"The CA certificate {FullName(AuthorityFile)} expires on {issuer.NotAfter:yyyy-MM-dd}, and renewed certificates "
                    + "would expire with it. Nothing was changed.",
                "Run 'certs rotate-ca' to replace the CA and all certificates."
            );
        Empty(into);
        foreach (Leaf leaf in chosen)
            Issue(issuer, leaf, into);
    }

    /// <summary>Makes a new authority, whose certificate comes before that of the present one in their common file.</summary>
    /// <param name="into">A directory for them, and for nothing else.</param>
    public void AddAuthority(string into)
    {
        Empty(into);
        MakeAuthority(into, File.ReadAllText(FullName(AuthorityFile)));
    }

    /// <summary>
    /// Issues a CA certificate and the pairs. The CA keeps its name and key if ca.key is available, so that a standby cluster that
    /// renews its own copy still trusts this cluster.
    /// </summary>
    /// <inheritdoc cref="Renew" path="/param"/>
    public void RenewWithCa(IReadOnlyCollection<string> pairs, IReadOnlyCollection<string> hosts, string into)
    {
        Empty(into);
        if (CanSign())
        {
            using X509Certificate2 current = Issuer([]);
            // Windows and macOS can prohibit the export of a certificate's key.
            using ECDsa key = ECDsa.Create();
            key.ImportFromPem(File.ReadAllText(FullName("ca.key")));
            WriteAuthority(into, current.SubjectName, key, "");
        }
        else
            MakeAuthority(into, "");
        new Certificates(into, topology).Complete(pairs, hosts);
    }

    /// <summary>Of several authorities in one file, takes the first.</summary>
    /// <param name="into">A directory for it, and for nothing else.</param>
    public void KeepNewest(string into)
    {
        using X509Certificate2 newest = X509CertificateLoader.LoadCertificateFromFile(FullName(AuthorityFile));
        Empty(into);
        PrivateFile.Write(Path.Combine(into, AuthorityFile), newest.ExportCertificatePem() + "\n");
    }

    private static void Empty(string next)
    {
        if (Directory.Exists(next))
            Directory.Delete(next, recursive: true);
        PrivateFile.CreateDirectory(next);
    }

    /// <summary>Who presents which names, and for what: only what has to log in at etcd or Patroni may act as a client.</summary>
    private Leaf[] Leaves(IReadOnlyCollection<string> hosts)
    {
        // Every member has such a name, so one that joins later needs no new certificate.
        string members = $"*.{topology.Domain}";
        string[] local = ["localhost", IPAddress.Loopback.ToString()];
        string[] external = [.. hosts, .. topology.ExtraCertificateNames];
        return
        [
            // etcd calls its peers, and through its own gateway itself, with the certificate that it serves with.
            new("etcd", [ServerUse, ClientUse], [members, .. local]),
            new("internal-client", [ClientUse], [$"{ServiceNames.InternalClient}.{topology.Domain}"]),
            new("patroni", [ServerUse], [members, .. local]),
            // Clients of the proxy meet PostgreSQL itself, under the proxy's name or a host's.
            new("postgresql", [ServerUse], [members, .. local, .. external]),
            new("pgbouncer", [ServerUse], [$"{ServiceNames.PgBouncer}.{topology.Domain}", .. local, .. external]),
            // pgBackRest calls in both directions: members send WAL, and a repository reads their data. It goes by the common name.
            new(ServiceNames.Backup, [ServerUse, ClientUse], [members, .. local]),
            new(ServiceNames.BackupClient, [ServerUse, ClientUse], [members, .. local]),
            new(ServiceNames.Prometheus, [ServerUse], [$"{ServiceNames.Prometheus}.{topology.Domain}", .. local]),
            new(ServiceNames.Grafana, [ServerUse], [$"{ServiceNames.Grafana}.{topology.Domain}", .. local]),
            new("haproxy", [ServerUse], [$"{ServiceNames.HAProxy}.{topology.Domain}", .. local, .. external]),
        ];
    }

    /// <summary>Whether ca.key is there, and is that of ca.crt.</summary>
    public bool CanSign()
    {
        try
        {
            Issuer([]).Dispose();
            return true;
        }
        catch (DeployException)
        {
            return false;
        }
    }

    private X509Certificate2 Issuer(IReadOnlyList<Leaf> missing)
    {
        string what = string.Join(", ", missing.Select(static l => $"{l.Name}.crt"));
        if (!Exists("ca.key"))
            throw DeployException.PreconditionMissing(
                $"Cannot sign {what}: the CA's private key, ca.key, is missing from {directory}.",
                "Copy ca.key there and rerun the command. You can remove it again afterward. If it is lost, see docs/certificates.md."
            );
        try
        {
            return X509Certificate2.CreateFromPemFile(FullName("ca.crt"), FullName("ca.key"));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException) // No key at all, or the key of another certificate.
        {
            throw DeployException.PreconditionMissing(
                $"Cannot sign {what}: ca.key in {directory} does not match ca.crt: {e.Message}",
                "Replace ca.key with the private key that belongs to this ca.crt."
            );
        }
    }

    private void Issue(X509Certificate2 issuer, Leaf leaf, string into)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new($"CN={leaf.Name}.{topology.Domain}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. leaf.Uses.Select(static u => new Oid(u))], false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, true, false));
        request.CertificateExtensions.Add(AlternativeNames(leaf.Names));
        using ECDsa signer = issuer.GetECDsaPrivateKey()!;
        // The overload that takes the CA's certificate rejects a start before the CA's own, which certificate validation permits.
        using X509Certificate2 certificate = request.Create(
            issuer.SubjectName,
            X509SignatureGenerator.CreateForECDsa(signer),
            s_validFrom,
            new DateTimeOffset(issuer.NotAfter).AddSeconds(-1),
            RandomNumberGenerator.GetBytes(16)
        );
        Write(into, leaf.Name, certificate, key, "");
    }

    private static X509Extension AlternativeNames(IEnumerable<string> all)
    {
        SubjectAlternativeNameBuilder names = new();
        foreach (string name in all.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(name, out IPAddress? address))
                names.AddIpAddress(address);
            else if (name.StartsWith("*.", StringComparison.Ordinal) || Uri.CheckHostName(name) == UriHostNameType.Dns)
                names.AddDnsName(name);
        }
        return names.Build();
    }

    /// <param name="others">Certificates for the same file, in PEM.</param>
    private void MakeAuthority(string into, string others)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        // A person tells two of them apart by the day.
        string name = string.Create(CultureInfo.InvariantCulture, $"CN={topology.Name} CA {DateTime.UtcNow:yyyy-MM-dd}");
        WriteAuthority(into, new(name), key, others);
    }

    private static void WriteAuthority(string into, X500DistinguishedName name, ECDsa key, string others)
    {
        CertificateRequest request = new(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using X509Certificate2 certificate = request.CreateSelfSigned(s_validFrom, DateTimeOffset.UtcNow + s_lifetime);
        Write(into, Path.GetFileNameWithoutExtension(AuthorityFile), certificate, key, others);
    }

    // The key first; a pair without one of its files is incomplete, and signed again.
    private static void Write(string into, string name, X509Certificate2 certificate, ECDsa key, string others)
    {
        PrivateFile.Write(Path.Combine(into, $"{name}.key"), key.ExportPkcs8PrivateKeyPem() + "\n");
        PrivateFile.Write(Path.Combine(into, $"{name}.crt"), certificate.ExportCertificatePem() + "\n" + others);
    }

    private bool Exists(string file) => File.Exists(FullName(file));

    private string FullName(string file) => Path.Combine(directory, file);

    /// <param name="Uses">Object identifiers of the extended key usage.</param>
    /// <param name="Names">DNS names and addresses; what is neither is left out.</param>
    private sealed record Leaf(string Name, IReadOnlyList<string> Uses, IReadOnlyList<string> Names);
}
