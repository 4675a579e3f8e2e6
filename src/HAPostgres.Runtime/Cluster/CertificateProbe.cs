using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>
/// Reads the certificates that containers have. The engine does not return a secret's content, so a job mounts the secrets.
/// A secret never changes, so deployments and rotations record the result by the secret's ID.
/// </summary>
internal static class CertificateProbe
{
    /// <summary>Those that services mount, and where none does, the one that the next deployment takes.</summary>
    /// <exception cref="DeployException">They could not be read.</exception>
    /// <param name="record">Whether to update the record. The caller must hold the cluster's lock.</param>
    public static async Task<IReadOnlyList<ClusterCertificate>> ReadAsync(
        CommandContext context,
        CancellationToken cancel,
        bool record = false
    )
    {
        ClusterTopology topology = context.Topology;
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(topology.Name, cancel);
        List<Held> held = [.. topology.Secrets.Where(static s => s.Kind == SecretKind.Certificate).SelectMany(Of)];
        StoredList<Recorded> stored = new(context, "certs");
        IReadOnlyList<Recorded> known = (await Observation.OfAsync(() => stored.ReadAsync(cancel), cancel)).IsSeen(out var seen, out _)
            ? seen
            : [];
        if (!held.TrueForAll(h => known.Any(k => k.Id == h.Id)))
        {
            known = await MountAsync(context, held, cancel);
            if (record)
                await Cleanup.TryAsync(context.Report, "'status' needs a job to read the certificates", () =>
                    stored.ChangeAsync(_ => known, cancel)
                );
        }
        return
        [
            .. held.SelectMany(h => known.First(k => k.Id == h.Id).Certificates.Select(c => c with { File = h.File, Holders = h.Holders })),
        ];

        IEnumerable<Held> Of(SecretFile file)
        {
            // Who has a certificate without its key only reads when it ends.
            string? key = topology.Secrets.FirstOrDefault(s => s.Key == Path.ChangeExtension(file.Key, ".key"))?.Target;
            ILookup<string, (SecretReference Secret, string Service)> mounted = services
                .SelectMany(s => (s.Spec!.TaskTemplate?.ContainerSpec?.Secrets ?? []).Select(m => (Secret: m, Service: s.Spec.Name!)))
                .Where(m => m.Secret.File?.Name == file.Target)
                .ToLookup(static m => m.Secret.SecretID!);
            return mounted.Count > 0
                    ? mounted.Select(m => new Held(
                        file.Key,
                        m.Key,
                        m.First().Secret.SecretName!,
                        [
                            .. m.Where(s => key is null || Mounts(s.Service, key))
                                .Select(s => ServiceKinds.KeyOf(topology, s.Service))
                                .Order(StringComparer.Ordinal),
                        ]
                    ))
                : there.Find(file.Name) is { } next ? [new Held(file.Key, next.ID!, next.Spec!.Name!, [])]
                : [];
        }

        bool Mounts(string service, string target) =>
            services.Single(s => s.Spec!.Name == service).Spec!.TaskTemplate!.ContainerSpec!.Secrets!.Any(m => m.File?.Name == target);
    }

    /// <summary>Says of each that has ended or will soon what to do.</summary>
    public static void Warn(Reporter report, ClusterTopology topology, IEnumerable<ClusterCertificate> all)
    {
        foreach ((string file, string? text) in all.Select(c => (c.File, c.Due(topology, DateTimeOffset.UtcNow))).Distinct())
        {
            if (text is not null)
                report.Warn(file, text);
        }
    }

    private static async Task<Recorded[]> MountAsync(CommandContext context, List<Held> held, CancellationToken cancel)
    {
        SwarmJob job = new()
        {
            Image = await RunningImage.OfAsync(context, ServiceKind.Patroni, cancel) ?? "",
            Secrets = [.. held.Select(static (h, i) => InternalJob.Reference(Number(i), h.Id, h.Name))],
        };
        var result = await new AgentClient(context).RunAsync(new Request([.. held.Select(static (_, i) => Number(i))]), job, cancel);
        string[] texts = result.Need("The certificates could not be read", "Run the command again.");
        return [.. held.Select((h, i) => new Recorded(h.Id, [.. Read(h, texts[i])]))];
    }

    // One file may hold several authorities.
    private static IEnumerable<ClusterCertificate> Read(Held held, string text)
    {
        X509Certificate2Collection found = [];
        found.ImportFromPem(text);
        if (found.Count == 0)
            throw DeployException.Failed(
                $"Swarm secret {held.Name} does not contain a PEM certificate.",
                $"The secret must contain the cluster's {held.File}. See docs/certificates.md for the requirements."
            );
        foreach (X509Certificate2 certificate in found)
        {
            using (certificate)
                yield return ClusterCertificate.Of(held.File, held.Name, [], certificate);
        }
    }

    private static string Number(int index) => index.ToString(CultureInfo.InvariantCulture);

    private sealed record Held(string File, string Id, string Name, IReadOnlyList<string> Holders);

    private sealed record Recorded(string Id, ClusterCertificate[] Certificates);

    [AgentJob("certificates", "credentials.certificates", Reads = true)]
    internal sealed record Request(string[] Files) : IAgentRequest<string[]>;
}
