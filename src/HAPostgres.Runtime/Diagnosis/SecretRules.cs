using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using static HAPostgres.Runtime.Diagnosis.Finding;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>The swarm and this machine need the secrets, and the certificates must be valid.</summary>
internal sealed class SecretRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    /// <summary>The cluster is down, and this machine cannot issue certificates.</summary>
    public const string CaKeyMissing = "ca-key-missing";

    private const string Ca = ClusterCertificate.Authority;

    public override IEnumerable<Finding> Find() => [.. Secrets(), .. Expired(), .. Certificates()];

    private IEnumerable<Finding> Secrets()
    {
        if (State.Local is { Missing.Count: > 0 } local)
            yield return Outage("local-secrets-missing", local.Directory.FullPath, "the cluster's secrets are missing on this machine")
                .Run(Hapg($"secrets fetch {string.Join(' ', local.Missing)}"))
                .Advise("The swarm has no copy of ca.key. If no other machine has it, rotate the CA afterward (docs/certificates.md).");
        IEnumerable<string> needed = Manifest.Secrets.Select(static s => s.Name);
        foreach (string name in needed.Except(State.Secrets))
            yield return Problem("secret-missing", name, "the Swarm secret is missing").Run(Hapg("setup"), "to create it");
        foreach (
            string name in State
                .Secrets.Except(needed)
                .Where(n => n.StartsWith($"{Manifest.Name}_", StringComparison.Ordinal) && !NotificationUrl.IsSecret(Manifest, n))
        )
            yield return Advice("secret-unused", name, "the manifest does not use this Swarm secret")
                .For("secret", static (f, secret) => f.Advise($"If no service needs it, run 'docker secret rm {secret}'."));
        string[] receivers = [NotificationUrl.Alert.Target, SecretFile.Alertmanager];
        if (!Manifest.IsDevelopment && NotificationUrl.Mounts(Manifest, State.Specs)?.Any(m => receivers.Contains(m.File?.Name)) == false)
            yield return Warning("alerts-unsent", ServiceNames.Prometheus, "alerts have no receiver, so no notifications are sent")
                .First($"Set {NotificationUrl.Alert.Variable} in .env.")
                .Run(Hapg("deploy"));
        foreach (OutdatedMount mount in State.Upkeep.Known?.OutdatedMounts ?? [])
            yield return Warning("secret-outdated", mount.Service, $"the service mounts {mount.Secret}, which a rotation has replaced")
                .Advise(mount.Remedy);
        foreach ((string path, string mode) in State.Upkeep.Known?.ExposedSecrets ?? [])
            yield return Problem("secret-exposed", path, $"accessible to other users of this machine ({mode})")
                .Run(Hapg("setup"), "to restrict the permissions")
                .Advise("If other users may have read the passwords and keys, treat them as compromised.");
    }

    /// <summary>A rolling update cannot replace the certificates that the members need to reach each other.</summary>
    private IEnumerable<Finding> Expired()
    {
        if (State.Local is not { } local)
            yield break;
        List<ClusterCertificate> due = [.. State.Mounted.Where(c => c.IsDue(State.At))],
            expired = due.FindAll(c => c.HasEnded(State.At) && (c.File == Ca || local.Renewable.Any(s => s.Key == c.File)));
        if (expired.Count == 0)
            yield break;
        string files = expired.Exists(static c => c.File == Ca) ? Ca : List(expired.Select(static c => c.File).Distinct()),
            what = $"{files} {expired.MaxBy(static c => c.Ends)!.End(State.At)}, so TLS connections fail";
        Finding finding = Outage("certificates-expired", "certificates", what);
        if (!local.CanSign && !local.MayReplaceCa)
            yield return Repair(finding.First($"Copy the cluster's ca.key to {local.Directory.TlsDirectory}.") with { Id = CaKeyMissing })
                .Advise("If the key is lost, 'certs rotate-ca' creates a new CA instead.");
        else if (!State.IsTlsDown)
            yield return Repair(finding);
        else if (local.CanSign && !due.Exists(static c => c.File == Ca))
        {
            // Certificates that were issued together expire within seconds of each other.
            SecretFile[] pairs = [.. local.Renewable.Where(s => due.Exists(c => c.File == Path.ChangeExtension(s.Key, ".crt")))];
            yield return Repair(finding, new RepairStep.Issue(pairs, true, "renew certificates"), new RepairStep.Install());
        }
        else
        {
            string clients = $"Afterward, give the new {local.Directory.CaPath} to every client.";
            SecretFile[] all = [.. local.Renewable, Manifest.Secrets.Single(static s => s.Key == Ca)];
            RepairStep.Issue issue = new(all, local.CanSign, "renew the CA and all certificates") { Warning = clients };
            yield return Repair(finding, issue, new RepairStep.Install()).Advise(clients);
        }
    }

    private IEnumerable<Finding> Certificates()
    {
        List<ClusterCertificate> all = [.. State.Certificates.Known ?? []];
        foreach (ClusterCertificate one in all)
        {
            Finding due = Warning("certificate-expiration", one.File, one.End(State.At))
                .Advise(one.Remedy(Manifest), one.Renewal(Manifest));
            if (one.HasEnded(State.At))
                yield return (due with { Severity = Severity.Problem }).As(FindingRole.Symptom).Fails("certificates");
            else if (one.IsDue(State.At))
                yield return due;
            else if (one.CanBeExtended(Manifest, all.Find(static c => c.File == Ca)))
                yield return Advice("certificate-lifetime", one.File, due.What)
                    .Run(Hapg("deploy"), "on a machine that has ca.key, to extend it to the CA's lifetime");
        }
        ClusterCertificate? pooler = all.Find(c => c.File == "pgbouncer.crt" && c.IsGenerated(Manifest) && !Manifest.IsDevelopment);
        foreach (SwarmNode node in NodeLabels.ActiveHosts(Manifest, State.Nodes).Where(n => pooler?.Names.Contains(n.Address) == false))
            yield return Warning("certificate-names", node.Hostname, $"the certificates are not valid for {node.Address}")
                .Run(Hapg("certs renew pgbouncer postgresql haproxy"), "so that clients with sslmode=verify-full accept that address");
    }
}
