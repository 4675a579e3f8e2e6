using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>
/// A deployment renews certificates that expire soon, expire before their CA or have outdated names, if this machine can sign them.
/// Its rolling update installs them.
/// </summary>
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
        // A host that needed its labels again may have rejoined the swarm with a new address.
        IEnumerable<SwarmNode> hosts = context.Repairs.Contains(RepairStep.Labeling)
            ? NodeLabels.ActiveHosts(context.Topology, basis.Nodes)
            : [];
        CertificateNames names = new(context.Topology, basis.DeployedTopologies, hosts.Select(static h => h.Address));
        bool canSign = CanSign(context, own);
        ClusterCertificate? ca = ReadLocal(context, ClusterCertificate.Authority);
        // Reading the deployed certificates takes seconds, and the local copies usually show that it is unnecessary.
        if (!own.Where(IsCertificate).Any(s => MayBeDue(s.Key)))
            return basis;
        var look = await Observation.OfAsync(() => CertificateProbe.ReadAsync(context, cancel), cancel);
        if (!look.IsSeen(out IReadOnlyList<ClusterCertificate>? deployed, out string? reason))
            return basis with { Renewals = Observation.NotSeen<IReadOnlyList<Change>>(reason) };
        // An interrupted deployment may have published a replacement that is not mounted everywhere yet.
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        List<(SecretFile File, string Why)> misnamed =
        [
            .. from secret in own
            join certificate in deployed.DistinctBy(static c => (c.File, c.Secret)) on secret.Key equals certificate.File
            let difference = names.Difference(certificate)
            where difference is not null && certificate.Secret == swarm.Find(secret.Name)?.Spec?.Name
            select (secret, difference),
        ];
        var expiring = own.Join(
            deployed.Where(c => Expires(c) && own.Exists(s => swarm.Find(s.Name)?.Spec?.Name == c.Secret)),
            static s => s.Key,
            static c => c.File,
            (s, c) => (File: s, Why: c.End(now))
        );
        bool signs =
            canSign
            && deployed.Where(static c => c.File == ClusterCertificate.Authority).ToList() is [var authority]
            && !authority.IsDue(now)
            && Authorities.ReadLocal(context).Keys.SequenceEqual([authority.Key]);
        return signs
            ? With(misnamed.Concat(expiring).DistinctBy(static d => d.File))
            : basis with
            {
                CertificateNotes = [.. misnamed.Select(CannotReissue)],
            };

        bool MayBeDue(string file) =>
            names.MayDiffer(file, () => ReadLocal(context, file))
            || (canSign && (ReadLocal(context, file) is not { } copy || Expires(copy)));

        bool Expires(ClusterCertificate certificate) => certificate.IsDue(now) || certificate.CanBeExtended(context.Topology, ca);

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
        Step step = new("renew", "certificates", "renew certificates", Effect.Nothing, c => secrets.ReplaceAsync(change, c))
        {
            Reason = string.Join("; ", due.Select(static c => $"{c.Name} {c.From}")),
            SpanName = "certificates are renewed",
        };
        return (step, change.Unpublished(context.Topology, swarm));
    }

    private static bool IsCertificate(SecretFile secret) => secret.Kind == SecretKind.Certificate;

    /// <summary>Not a pipeline's files, nor those that share one Swarm secret.</summary>
    public static bool CanSign(CommandContext context, List<SecretFile> own) =>
        own.TrueForAll(s => context.Secrets.Given.TlsFile(s.Key) is null)
        && own.DistinctBy(static s => s.Name).Count() == own.Count
        && File.Exists(Path.Combine(context.Secrets.TlsDirectory, ClusterCertificate.Authority))
        && new Certificates(context.Secrets.TlsDirectory, context.Topology).CanSign();

    private static string CannotReissue((SecretFile File, string Why) due) =>
        $"{due.File.Key} {due.Why}, and this machine cannot reissue it. After deploying, run 'certs renew {SecretStore.PairOf(due.File)}' "
        + "on a machine that has the cluster's ca.key (docs/certificates.md).";

    public static ClusterCertificate? ReadLocal(CommandContext context, string file)
    {
        string path = context.Secrets.TlsFile(file);
        X509Certificate2Collection copies = [];
        if (File.Exists(path))
            copies.ImportFromPemFile(path);
        return copies is [var copy, ..] ? ClusterCertificate.Of(file, "", [], copy) : null;
    }
}
