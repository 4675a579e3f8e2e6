using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Cluster;

/// <summary>A certificate that containers of the cluster have.</summary>
/// <param name="File">What the manifest's <c>secrets.names</c> calls it, such as "pgbouncer.crt".</param>
/// <param name="Secret">The Swarm secret that holds it.</param>
/// <param name="Holders">Services that mount it; none before the first deployment.</param>
/// <param name="Subject">Whose it is, as it says itself.</param>
/// <param name="Issuer">Who signed it.</param>
/// <param name="Names">Host names and addresses for which it is valid.</param>
internal sealed record ClusterCertificate(
    string File,
    string Secret,
    IReadOnlyList<string> Holders,
    string Subject,
    string Issuer,
    IReadOnlyList<string> Names,
    DateTimeOffset Ends
)
{
    public const string Authority = "ca.crt";

    /// <summary>The members need these to reach each other.</summary>
    public static IReadOnlyList<string> Vital { get; } = [Authority, "etcd.crt", "internal-client.crt", "patroni.crt", "postgresql.crt"];

    /// <summary>The identifier of its key.</summary>
    public string Key { get; init; } = "";

    /// <summary>The identifier of the key that signed it; null where it does not say.</summary>
    public string? SignedBy { get; init; }

    /// <summary>Time enough to renew it at the next maintenance.</summary>
    public static readonly TimeSpan Soon = TimeSpan.FromDays(30);

    public static ClusterCertificate Of(string file, string secret, IReadOnlyList<string> holders, X509Certificate2 certificate) =>
        new(
            file,
            secret,
            holders,
            certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false),
            certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true),
            [
                .. certificate
                    .Extensions.OfType<X509SubjectAlternativeNameExtension>()
                    .SelectMany(static e => e.EnumerateDnsNames().Concat(e.EnumerateIPAddresses().Select(static a => a.ToString()))),
            ],
            new DateTimeOffset(certificate.NotAfter)
        )
        {
            Key = KeyOf(certificate),
            SignedBy = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } signer
                ? Convert.ToHexString(signer.Span)
                : null,
        };

    public static string KeyOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifier
        ?? new X509SubjectKeyIdentifierExtension(certificate.PublicKey, false).SubjectKeyIdentifier!;

    public bool HasEnded(DateTimeOffset now) => Ends <= now;

    /// <summary>Whether it has ended, or will soon.</summary>
    public bool IsDue(DateTimeOffset now) => Ends - now < Soon;

    /// <summary>Whether an earlier release issued it with a shorter lifetime than its CA.</summary>
    public bool CanBeExtended(ClusterTopology topology, ClusterCertificate? ca) => IsGenerated(topology) && ca?.Ends - Ends > Soon;

    public bool IsGenerated(ClusterTopology topology) => Subject == $"{Path.GetFileNameWithoutExtension(File)}.{topology.Domain}";

    public string End(DateTimeOffset now) =>
        HasEnded(now)
            ? string.Create(CultureInfo.InvariantCulture, $"expired on {Ends.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"expires on {Ends.UtcDateTime:yyyy-MM-dd}, in {Plural.Of((Ends - now).Days, "day")}"
            );

    /// <returns>Null if the certificate belongs to an external server.</returns>
    public Invocation? Renewal(ClusterTopology topology) =>
        File == Authority ? new("certs rotate-ca")
        : topology.Secrets.Any(s => s.Key == File && s.Given) ? null
        : new("certs renew");

    public string Remedy(ClusterTopology topology) =>
        Renewal(topology) is { } command
            ? $"Run '{command}' to replace the {(File == Authority ? "CA and all certificates" : "certificate")} (docs/certificates.md)."
            : "Get a new certificate from the server's operator, and name a new Swarm secret in secrets.names (docs/certificates.md).";

    /// <returns>What to say to a person; null where it is valid for longer.</returns>
    public string? Due(ClusterTopology topology, DateTimeOffset now) => IsDue(now) ? $"{End(now)}. {Remedy(topology)}" : null;
}
