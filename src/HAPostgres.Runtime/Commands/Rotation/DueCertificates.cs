using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Commands.Rotation;

/// <summary>
/// Certificates that end soon are renewed by the last step of a deployment, where this machine can sign new ones. Elsewhere commands warn.
/// </summary>
internal static class DueCertificates
{
    /// <returns>The plan with their changes, and the step.</returns>
    public static async Task<Plan> AddToAsync(CommandContext context, Plan plan, CancellationToken cancel)
    {
        List<SecretFile> own = [.. CertificateChoice.Own(context.Topology)];
        DateTimeOffset now = DateTimeOffset.UtcNow;
        if (!CanSign(context, own) || !own.Exists(s => s.Kind == SecretKind.Certificate && MayBeDue(context.Secrets.TlsFile(s.Key), now)))
            return plan;
        var look = await Observation.OfAsync(() => CertificateProbe.ReadAsync(context, cancel), cancel);
        if (!look.IsSeen(out IReadOnlyList<ClusterCertificate>? deployed, out string? reason))
            return plan with { Unseen = [.. plan.Unseen, $"whether a certificate ends soon: {reason}"] };
        List<ClusterCertificate> due =
        [
            .. deployed.Where(c => c.IsDue(now) && own.Exists(s => s.Key == c.File)).DistinctBy(static c => c.File),
        ];
        if (
            due.Count == 0
            || deployed.Where(static c => c.File == ClusterCertificate.Authority).ToList() is not [var authority]
            || authority.IsDue(now)
            || !Authorities.ReadLocal(context).Keys.SequenceEqual([authority.Key])
        )
            return plan;
        List<Change> changes = [.. due.Select(c => new Change(Subject.Secret, c.File, "", c.End(now), "a new one", EffectOf(c)))];
        string ends = string.Join("; ", due.Select(c => $"{c.File} {c.End(now)}"));
        RolloutStep step = new(RolloutStepKind.Renew, "certificates", ends, changes.Max(static c => c.Effect))
        {
            Certificates = [.. due.Select(static c => c.File)],
        };
        return plan with { Changes = [.. plan.Changes, .. changes], Steps = [.. plan.Steps, step] };

        Effect EffectOf(ClusterCertificate certificate) =>
            !own.Single(s => s.Key == certificate.File).MountedBy.Contains(ServiceRole.Patroni) ? Effect.Restart
            : context.Topology.Patroni.Members.Count > 1 ? Effect.Switchover
            : Effect.RestartOfLeader;
    }

    /// <summary>Takes that step, which was confirmed with its plan.</summary>
    public static async Task RenewAsync(CommandContext context, RolloutStep step, CancellationToken cancel)
    {
        using CommandContext confirmed = context.With(context.Topology) with { Options = context.Options with { Yes = true } };
        await RenewCommand.ChangeAsync(confirmed, new SecretRotation(confirmed), CertificateChoice.Of(context, step.Certificates), cancel);
    }

    /// <summary>Not a pipeline's files, nor those that share one Swarm secret, nor during another change.</summary>
    private static bool CanSign(CommandContext context, List<SecretFile> own) =>
        File.Exists(Path.Combine(context.Secrets.TlsDirectory, "ca.key"))
        && own.TrueForAll(s => context.Secrets.Given.TlsFile(s.Key) is null)
        && own.DistinctBy(static s => s.Name).Count() == own.Count
        && !new NewSecrets(context).Unfinished.Any();

    /// <summary>Asking the swarm takes seconds, and this machine's copy mostly tells that there is no need.</summary>
    private static bool MayBeDue(string file, DateTimeOffset now)
    {
        X509Certificate2Collection copies = [];
        if (File.Exists(file))
            copies.ImportFromPemFile(file);
        return copies is not [var copy, ..] || ClusterCertificate.Of(file, "", [], copy).IsDue(now);
    }
}
