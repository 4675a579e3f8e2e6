using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HAPostgres.InMemory;

internal static class CertificateEnd
{
    /// <summary>Signs a certificate of a secrets directory's "tls" anew, for the same key, so that it ends in some days.</summary>
    public static void Set(string tls, string pair, int days)
    {
        using X509Certificate2 issuer = X509Certificate2.CreateFromPemFile($"{tls}/ca.crt", $"{tls}/ca.key"),
            usual = X509CertificateLoader.LoadCertificateFromFile($"{tls}/{pair}.crt");
        CertificateRequest request = new(usual.SubjectName, usual.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in usual.Extensions)
            request.CertificateExtensions.Add(extension);
        using X509Certificate2 shorter = request.Create(issuer, usual.NotBefore, DateTimeOffset.UtcNow.AddDays(days), [1]);
        File.WriteAllText($"{tls}/{pair}.crt", shorter.ExportCertificatePem());
    }
}
