using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.InMemory;

/// <summary>Changes the expiration of certificates in the "tls" folder of a secrets directory. Their keys stay the same.</summary>
internal static class CertificateEnd
{
    public static void Set(string tls, string pair, int days) => Set(tls, $"{pair}.crt", _ => DateTimeOffset.UtcNow.AddDays(days));

    /// <summary>Also replaces the Swarm secrets, and restarts all services with them.</summary>
    /// <param name="end">Returns the new expiration for the current one.</param>
    public static async Task DeployAsync(
        SwarmClient swarm,
        ClusterTopology topology,
        string tls,
        bool withCa,
        Func<DateTimeOffset, DateTimeOffset> end
    )
    {
        SwarmSecrets secrets = await SwarmSecrets.ReadAsync(swarm, CancellationToken.None);
        Dictionary<string, (string Id, string Name)> replacements = [];
        foreach (SecretFile file in topology.Secrets.Where(s => s.Kind == SecretKind.Certificate && (withCa || s.Key != "ca.crt")))
        {
            Set(tls, file.Key, end);
            SwarmSecretSpec spec = new()
            {
                Name = secrets.NextName(file.Name),
                Labels = secrets.NextLabels(file.Name, null),
                Data = File.ReadAllBytes($"{tls}/{file.Key}"),
            };
            replacements[file.Target] = ((await swarm.Api.Secrets.CreateAsync(spec)).ID, spec.Name);
        }
        foreach (SwarmService service in await swarm.ServicesAsync(topology.Name, CancellationToken.None))
            await swarm.UpdateServiceAsync(service.Spec!.Name!, Remounted, CancellationToken.None);

        ServiceSpec Remounted(ServiceSpec spec)
        {
            foreach (
                SecretReference mount in spec.TaskTemplate!.ContainerSpec!.Secrets!.Where(m => replacements.ContainsKey(m.File!.Name!))
            )
                (mount.SecretID, mount.SecretName) = replacements[mount.File!.Name!];
            return spec;
        }
    }

    private static void Set(string tls, string file, Func<DateTimeOffset, DateTimeOffset> end)
    {
        using X509Certificate2 usual = X509CertificateLoader.LoadCertificateFromFile($"{tls}/{file}");
        using ECDsa key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText($"{tls}/ca.key"));
        CertificateRequest request = new(usual.SubjectName, usual.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in usual.Extensions)
            request.CertificateExtensions.Add(extension);
        using X509Certificate2 changed = request.Create(
            usual.IssuerName,
            X509SignatureGenerator.CreateForECDsa(key),
            usual.NotBefore,
            end(usual.NotAfter),
            usual.SerialNumberBytes.Span
        );
        File.WriteAllText($"{tls}/{file}", changed.ExportCertificatePem());
    }
}
