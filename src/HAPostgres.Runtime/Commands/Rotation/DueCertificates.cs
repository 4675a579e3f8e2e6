using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Commands.Rotation;

/// <summary>
/// Certificates that end soon are renewed by the last step of a deployment, where this machine can sign new ones. Elsewhere commands warn.
/// </summary>
internal static class DueCertificates
{
    public static async Task<PlanBasis> AddToAsync(CommandContext context, PlanBasis basis, CancellationToken cancel)
    {
        if (basis.Services.Count == 0)
            return basis;
        List<SecretFile> own = [.. CertificateChoice.Own(context.Topology)];
        List<SecretFile> begun = [.. new NewSecrets(context).Unfinished];
        if (begun.Count > 0)
            return begun.TrueForAll(own.Contains) ? With(begun.Where(IsCertificate).Select(static s => (s, "is partly renewed"))) : basis;
        DateTimeOffset now = DateTimeOffset.UtcNow;
        if (!CanSign(context, own) || !own.Where(IsCertificate).Any(s => MayBeDue(context.Secrets.TlsFile(s.Key), now)))
            return basis;
        var look = await Observation.OfAsync(() => CertificateProbe.ReadAsync(context, cancel), cancel);
        if (!look.IsSeen(out IReadOnlyList<ClusterCertificate>? deployed, out string? reason))
            return basis with { Renewals = Observation.NotSeen<IReadOnlyList<Change>>(reason) };
        List<(SecretFile, string)> due =
        [
            .. own.Join(deployed.Where(c => c.IsDue(now)), static s => s.Key, static c => c.File, (s, c) => (s, c.End(now)))
                .DistinctBy(static d => d.s),
        ];
        bool signs =
            deployed.Where(static c => c.File == ClusterCertificate.Authority).ToList() is [var authority]
            && !authority.IsDue(now)
            && Authorities.ReadLocal(context).Keys.SequenceEqual([authority.Key]);
        return due.Count > 0 && signs ? With(due) : basis;

        PlanBasis With(IEnumerable<(SecretFile File, string Why)> renewed) =>
            basis with
            {
                Renewals = Observation.Seen<IReadOnlyList<Change>>([
                    .. renewed.Select(r => new Change(Subject.Secret, r.File.Key, "", r.Why, "a new certificate", EffectOf(r.File))),
                ]),
            };

        Effect EffectOf(SecretFile certificate) =>
            !certificate.MountedBy.Contains(ServiceRole.Patroni) ? Effect.Restart
            : context.Topology.Patroni.Members.Count > 1 ? Effect.Switchover
            : Effect.RestartOfLeader;
    }

    /// <summary>Takes that step, which was confirmed with its plan.</summary>
    /// <param name="number">Its number in that plan.</param>
    public static async Task RenewAsync(CommandContext context, RolloutStep step, int number, CancellationToken cancel)
    {
        using CommandContext confirmed = context.With(context.Topology) with
        {
            Options = context.Options with { Yes = true, WithinStep = number },
        };
        SecretRotation rotation = new(confirmed);
        if (await rotation.EndBegunAsync(authority: false, cancel) is [])
            await RenewCommand.ChangeAsync(confirmed, rotation, CertificateChoice.Of(context, step.Certificates), cancel);
    }

    private static bool IsCertificate(SecretFile secret) => secret.Kind == SecretKind.Certificate;

    /// <summary>Not a pipeline's files, nor those that share one Swarm secret.</summary>
    private static bool CanSign(CommandContext context, List<SecretFile> own) =>
        own.TrueForAll(s => context.Secrets.Given.TlsFile(s.Key) is null)
        && own.DistinctBy(static s => s.Name).Count() == own.Count
        && File.Exists(Path.Combine(context.Secrets.TlsDirectory, ClusterCertificate.Authority))
        && new Certificates(context.Secrets.TlsDirectory, context.Topology).CanSign();

    /// <summary>Asking the swarm takes seconds, and this machine's copy mostly tells that there is no need.</summary>
    private static bool MayBeDue(string file, DateTimeOffset now)
    {
        X509Certificate2Collection copies = [];
        if (File.Exists(file))
            copies.ImportFromPemFile(file);
        return copies is not [var copy, ..] || ClusterCertificate.Of(file, "", [], copy).IsDue(now);
    }
}
