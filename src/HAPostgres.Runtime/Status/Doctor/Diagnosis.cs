using System.Text.Json.Nodes;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Every finding: causes first, then by severity.</summary>
internal static class Diagnosis
{
    public static IReadOnlyList<Finding> Of(ClusterTopology topology, ClusterState cluster, DoctorFacts facts)
    {
        IReadOnlyList<UnfinishedOperation> unfinished = facts.Unfinished.IsSeen(out var all, out _) ? all : [];
        Finding[] hosts = [.. HostFindings.Of(facts)];
        Finding[] causes =
        [
            // No other repair works on a full disk.
            .. hosts.Where(static f => f.Role == FindingRole.Cause),
            .. facts.Faults.Select(f =>
                Finding.Of(f.Command == Fault.Deploy ? f with { Command = RepairCommand(cluster, unfinished) } : f)
            ),
            .. unfinished.Select(OfOperation),
        ];
        Finding[] findings =
        [
            .. causes,
            .. facts
                .StartupFaults.Select(Finding.Of)
                .Select(f => f.Role != FindingRole.Cause || causes.Any(static c => c.Role == FindingRole.Cause) ? f.AsSymptom() : f),
            .. new SwarmFindings(topology, cluster, facts).All(),
            // The advice is for dedicated database hosts.
            .. hosts.Where(f => f.Role != FindingRole.Cause && (!topology.IsDevelopment || f.Severity != Severity.Advice)),
            .. ClusterFindings.Of(topology, cluster),
            .. OfDrift(facts.Drift),
            .. DurabilityFindings.Of(topology, cluster),
            .. BackupFindings.Of(topology, cluster, facts.At),
            .. Unseen(cluster).Concat(facts.Unseen).Select(Incomplete),
            .. facts.IsPartial
                ? new[] { Finding.Advice("doctor", "etcd, poolers and backups were not checked", "After the repair, run 'doctor' again.") }
                : [],
        ];
        Finding? cause = Array.Find(findings, static f => f.Role == FindingRole.Cause);
        return
        [
            .. findings
                .Select(Explained)
                .OrderByDescending(static f => (f.Severity, f.Role == FindingRole.Cause, f.Role != FindingRole.Symptom)),
        ];

        Finding Explained(Finding finding) =>
            finding.Role == FindingRole.Symptom && cause is not null
                ? finding with
                {
                    Cause = cause,
                    Remedy = cause.Remedy,
                    SharedRemedy = null,
                    Command = cause.Command,
                    NeedsPerson = cause.NeedsPerson,
                }
                : finding;
    }

    private static Finding OfOperation(UnfinishedOperation operation)
    {
        OperationStatus status = OperationStatus.Of(operation);
        Finding finding = Finding.Problem(status.Operation, status.Description, status.Remedy);
        // Finishing an upgrade or an import is the operator's decision, not a repair.
        return operation.Serves
            ? finding with
            {
                Command = null,
            }
            : finding with
            {
                Role = Conflicts.IsOffline(operation) ? FindingRole.Cause : FindingRole.Independent,
            };
    }

    /// <summary>If 'deploy' would be rejected, the command that may run performs the repair.</summary>
    private static string? RepairCommand(ClusterState cluster, IReadOnlyList<UnfinishedOperation> unfinished) =>
        cluster.IsStopped ? "start"
        : unfinished.LastOrDefault(static o => !Conflicts.Allows(o.Kind, OperationKind.Deploy)) is { } blocking
            ? OfOperation(blocking).Command
        : Fault.Deploy;

    /// <summary>A changed pg_hba can lock out roles that no probe logs in with.</summary>
    private static IEnumerable<Finding> OfDrift(JsonObject patch) =>
        patch.Count == 0
            ? []
            :
            [
                new(
                    patch["postgresql"]?["pg_hba"] is null ? Severity.Warning : Severity.Problem,
                    "patroni",
                    SettingFaults.Describe(patch),
                    "Run 'deploy' to apply the manifest. To keep the change, add it to the manifest first."
                ),
            ];

    private static Finding Incomplete(string unseen) =>
        Finding
            .Problem("doctor", $"the check is incomplete, could not read {unseen}", "Fix the cause, then run 'doctor' again.")
            .AsSymptom();

    private static IEnumerable<string> Unseen(ClusterState cluster) =>
        [
            .. cluster.Members.Failed("Patroni members"),
            .. cluster.Etcd.Failed("etcd"),
            .. cluster.StoredAsLearners.Failed("etcd databases"),
            .. cluster.Poolers.Failed("poolers"),
            .. cluster.Database.Failed("the database"),
            .. cluster.Dynamic.Failed("the dynamic configuration"),
            .. cluster.Objects.Failed(DeclaredObjects.Name),
            .. cluster.Certificates.Failed("certificates"),
            .. cluster.History.Failed("the primary cluster's timeline history"),
            .. cluster.Backups.Failed("backups"),
            .. cluster.Backups.IsSeen(out BackupReport? backups, out _) ? backups.Unseen : [],
        ];

    /// <summary>Merges findings that differ only in their host, member or service. For display only: JSON lists each finding.</summary>
    public static IReadOnlyList<Finding> Grouped(IEnumerable<Finding> findings) =>
        [
            .. findings
                .Distinct()
                .GroupBy(static f => (f.Severity, f.What, f.Cause, Remedy: f.SharedRemedy ?? f.Remedy))
                .Select(static g =>
                    g.Count() == 1
                        ? g.First()
                        : new Finding(g.Key.Severity, string.Join(", ", g.Select(static f => f.Where)), g.Key.What, g.Key.Remedy)
                        {
                            Cause = g.Key.Cause,
                            Command = g.First().Command,
                            NeedsPerson = g.First().NeedsPerson,
                            Role = g.First().Role,
                        }
                ),
        ];
}
