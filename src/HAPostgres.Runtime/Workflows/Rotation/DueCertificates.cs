using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>A deployment renews certificates that expire soon if this machine can sign them. Its rolling update installs them.</summary>
internal static class DueCertificates
{
    public static async Task<ClusterState> AddToAsync(CommandContext context, ClusterState basis, CancellationToken cancel)
    {
        if (basis.Specs.Count == 0)
            return basis;
        List<SecretFile> own = [.. CertificateChoice.Own(context.Topology)];
        List<SecretFile> begun = [.. new NewSecrets(context).Started?.Secrets(context.Topology) ?? []];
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

        ClusterState With(IEnumerable<(SecretFile File, string Why)> renewed) =>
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

    /// <returns>The step that issues and publishes the certificates, and the Swarm secrets that it replaces.</returns>
    public static async Task<(Step, IReadOnlyList<SecretFile>)> PlanAsync(
        CommandContext context,
        IReadOnlyList<Change> due,
        CancellationToken cancel
    )
    {
        NewSecrets secrets = new(context);
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IReadOnlyList<SecretFile> pairs = CertificateChoice.Of(context, [.. due.Select(static c => c.Name)]);
        SecretChange change = secrets.Started ?? new(pairs.ToDictionary(static s => s.Key, s => swarm.NextName(s.Name)), Rollback: false);
        Step step = new("renew", "certificates", "renew certificates", Effect.Nothing, RenewAsync)
        {
            Reason = string.Join("; ", due.Select(static c => $"{c.Name} {c.From}")),
            SpanName = "certificates are renewed",
        };
        return (step, change.Unpublished(context.Topology, swarm));

        async Task RenewAsync(CancellationToken token)
        {
            await secrets.PrepareAsync(change, token);
            await secrets.PublishAsync(change, token);
            secrets.Finish(change);
        }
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
