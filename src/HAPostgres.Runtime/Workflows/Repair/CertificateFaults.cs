using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Rotation;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds expired certificates. A rolling update cannot replace those that members need to reach each other.</summary>
/// <param name="mayReplaceCa">Whether the operator has asked for a new CA, so that a missing ca.key is no obstacle.</param>
internal sealed class CertificateFaults(CommandContext context, Evidence evidence, bool mayReplaceCa)
{
    /// <summary>The kind of the step that keeps the CA's key.</summary>
    public const string Renewal = "renew";

    /// <summary>The kind of the step that creates a new CA.</summary>
    public const string CaReplacement = "replace-ca";

    private const string Ca = ClusterCertificate.Authority;

    public static IReadOnlyList<string> Vital { get; } = [Ca, "etcd.crt", "internal-client.crt", "patroni.crt", "postgresql.crt"];

    public static bool StopsCluster(Evidence evidence) => Expired(evidence).Any(static c => Vital.Contains(c.File));

    public IEnumerable<Fault> Find()
    {
        List<SecretFile> own = [.. CertificateChoice.Own(context.Topology).Where(s => evidence.State.Secrets.Contains(s.Name))];
        ClusterCertificate[] expired = [.. Expired(evidence).Where(c => c.File == Ca || own.Exists(s => s.Key == c.File))];
        if (expired.Length == 0)
            yield break;
        bool caExpired = expired.Any(static c => c.File == Ca),
            canSign = DueCertificates.CanSign(context, own);
        string files = caExpired ? Ca : string.Join(", ", expired.Select(static c => c.File).Distinct());
        Fault fault = new(
            "certificates",
            $"{files} {expired.MaxBy(static c => c.Ends)!.End(DateTimeOffset.UtcNow)}, so TLS connections fail"
        );
        if (!canSign && !mayReplaceCa)
            fault = fault with
            {
                Manual = $"Copy the cluster's ca.key to {context.Secrets.TlsDirectory}.",
                Note = "If the key is lost, 'certs rotate-ca' creates a new CA instead.",
            };
        else if (StopsCluster(evidence))
        {
            bool withCa = !canSign || Deployed(evidence).Any(static c => c.File == Ca && c.IsDue(DateTimeOffset.UtcNow));
            // Certificates that were issued together expire within seconds of each other.
            HashSet<string> due = [.. Deployed(evidence).Where(static c => c.IsDue(DateTimeOffset.UtcNow)).Select(static c => c.File)];
            SecretFile[] replaced = withCa
                ? [.. own, context.Topology.Secrets.Single(static s => s.Key == Ca)]
                : [.. own.Where(s => due.Contains($"{SecretStore.PairOf(s)}.crt"))];
            fault = fault with
            {
                Note = withCa ? $"Afterward, give the new {context.Secrets.CaPath} to every client." : null,
                Steps =
                [
                    new(
                        canSign ? Renewal : CaReplacement,
                        "certificates",
                        withCa ? "renew the CA and all certificates" : "renew certificates",
                        Effect.Nothing,
                        c => IssueAsync(replaced, c)
                    ),
                    new("restart", "services", "restart all services that use them", Effect.RestartOfLeader, InstallAsync),
                ],
            };
        }
        yield return fault;
    }

    /// <summary>During a CA rotation, ca.crt has two certificates. It is usable while either is valid.</summary>
    private static IEnumerable<ClusterCertificate> Deployed(Evidence evidence) =>
        evidence.State.Certificates.IsSeen(out IReadOnlyList<ClusterCertificate>? all, out _)
            ? all.GroupBy(static c => (c.File, c.Secret)).Select(static g => g.MaxBy(static c => c.Ends)!)
            : [];

    private static IEnumerable<ClusterCertificate> Expired(Evidence evidence) =>
        Deployed(evidence).Where(static c => c.HasEnded(DateTimeOffset.UtcNow));

    private async Task IssueAsync(SecretFile[] files, CancellationToken cancel)
    {
        CertificateChoice.RefuseGiven(context, files);
        NewSecrets secrets = new(context);
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IReadOnlyDictionary<string, string> started = secrets.Started?.Names ?? new Dictionary<string, string>();
        // An interrupted repair may have published the replacements already.
        if (
            !files.Any(f => started.ContainsKey(f.Key))
            && !Expired(evidence).Any(c => files.Any(f => swarm.Find(f.Name)?.Spec?.Name == c.Secret))
        )
            return;
        await secrets.ReplaceAsync(
            new(files.ToDictionary(static s => s.Key, s => started.GetValueOrDefault(s.Key) ?? swarm.NextName(s.Name)), Rollback: false),
            cancel
        );
    }

    private async Task InstallAsync(CancellationToken cancel)
    {
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        Dictionary<string, Secret> replacements = context
            .Topology.Secrets.Where(static s => s.Kind != SecretKind.Password)
            .DistinctBy(static s => s.Name)
            .SelectMany(s => swarm.Earlier(s.Name).Select(old => (old.ID!, swarm.Find(s.Name)!)))
            .ToDictionary();
        await ServiceRestart.RunAsync(
            context,
            evidence.State.Services.Where(s => Outdated(s.Spec!.TaskTemplate!.ContainerSpec!).Any()),
            cancel,
            Remount
        );
        foreach ((string secret, string user) in await EarlierSecrets.RemoveAsync(context, cancel))
            context.Report.Warn(user, $"still mounts the outdated secret {secret}");

        IEnumerable<SecretReference> Outdated(ContainerSpec container) =>
            (container.Secrets ?? []).Where(m => replacements.ContainsKey(m.SecretID!));

        void Remount(ContainerSpec container)
        {
            foreach (SecretReference mount in Outdated(container))
                (mount.SecretID, mount.SecretName) = (replacements[mount.SecretID!].ID!, replacements[mount.SecretID!].Spec!.Name!);
        }
    }
}
