using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Status;

/// <summary>All that <c>status</c> shows.</summary>
public sealed record StatusReport
{
    private const int FailuresShown = 10;

    /// <summary>Where nothing is deployed nobody leads, and that is seen.</summary>
    private static readonly ClusterState s_none = new()
    {
        Members = Observation.Seen(new ClusterView([], false)),
        Etcd = Observation.Seen<IReadOnlyList<EtcdView>>([]),
    };

    /// <summary>Whether a leader was seen that serves.</summary>
    public bool Leads =>
        Members.IsSeen(out IReadOnlyList<MemberStatus>? members, out _) && members.Any(static m => MemberView.Serves(m.Role, m.State));

    /// <summary>The document of --json: a part that was not seen is null there, and named among the gaps.</summary>
    internal object Json() =>
        new
        {
            Cluster,
            Stopped,
            Unfinished = OrNull(Unfinished),
            Import,
            Nodes,
            Tasks,
            Etcd = OrNull(Etcd),
            Members = OrNull(Members),
            Diverged,
            Crashes,
            Standby = OrNull(Standby),
            Pools = OrNull(Pools),
            Connections = OrNull(Connections),
            Use = OrNull(Use),
            Backups = OrNull(Backups),
            Drills = OrNull(Drills),
            Certificates = OrNull(Certificates),
            Failures,
            Gaps,
        };

    public required string Cluster { get; init; }

    /// <summary>Whether 'stop' has stopped it, or has begun to.</summary>
    public bool Stopped { get; init; }

    /// <summary>The operations that are running or were interrupted.</summary>
    public Observation<IReadOnlyList<OperationStatus>> Unfinished { get; init; } = Observation.NotYet<IReadOnlyList<OperationStatus>>();

    /// <summary>Null if no import is unfinished, or if <see cref="Gaps"/> says that its progress could not be read.</summary>
    internal ImportProgress? Import { get; init; }

    public required IReadOnlyList<NodeStatus> Nodes { get; init; }

    public required IReadOnlyList<TaskStatusRow> Tasks { get; init; }

    public required Observation<IReadOnlyList<EtcdView>> Etcd { get; init; }

    public required Observation<IReadOnlyList<MemberStatus>> Members { get; init; }

    /// <summary>Why members stay stopped with commits that the leader lacks, by their names.</summary>
    internal IReadOnlyDictionary<string, string> Diverged { get; init; } = new Dictionary<string, string>();

    /// <summary>The recent crashes that have reset all sessions of a member, each with its remedy, by member.</summary>
    internal IReadOnlyDictionary<string, string> Crashes { get; init; } = new Dictionary<string, string>();

    /// <summary>The cluster that this one follows; empty where it follows none.</summary>
    public Observation<IReadOnlyList<StandbyStatus>> Standby { get; init; } = Observation.Seen<IReadOnlyList<StandbyStatus>>([]);

    public required Observation<IReadOnlyList<PoolStatus>> Pools { get; init; }

    public required Observation<IReadOnlyList<ConnectionStatus>> Connections { get; init; }

    /// <summary>Of each repository; not asked where the cluster has no backup.</summary>
    public required Observation<IReadOnlyList<RepositoryStatus>> Backups { get; init; }

    /// <summary>What <c>drill</c> measured last, fault by fault.</summary>
    public required Observation<IReadOnlyList<DrillStatus>> Drills { get; init; }

    public Observation<IReadOnlyList<CertificateStatus>> Certificates { get; init; } =
        Observation.Seen<IReadOnlyList<CertificateStatus>>([]);

    public required Observation<IReadOnlyList<ContainerUse>> Use { get; init; }

    public required IReadOnlyList<FailureRow> Failures { get; init; }

    /// <summary>What could not be found out, and why.</summary>
    public required IReadOnlyList<string> Gaps { get; init; }

    internal static async Task<StatusReport> ReadAsync(CommandContext context, CancellationToken cancel) =>
        Of(context.Topology, await new StateReader(context).ForStatusAsync(cancel));

    internal static StatusReport Of(ClusterTopology topology, ClusterState state)
    {
        Dictionary<string, string> hosts = state.Nodes.ToDictionary(static n => n.Id, static n => n.Hostname);
        Dictionary<string, string> names = state.Services.ToDictionary(static s => s.ID!, s => ServiceKinds.KeyOf(topology, s.Spec!.Name!));
        List<(string Service, string Node, TaskResponse Task)> rows =
        [
            .. state
                .Tasks.Where(t => names.ContainsKey(t.ServiceID ?? ""))
                .Select(t => (names[t.ServiceID!], hosts.GetValueOrDefault(t.NodeID ?? "", ""), t)),
        ];
        ClusterState cluster = !state.IsAsked && state.Services.All(StoppedService.Is) ? s_none : state;
        Observation<IReadOnlyList<MemberStatus>> members = cluster.Members.IsSeen(out ClusterView? view, out string? reason)
            ? Observation.Seen<IReadOnlyList<MemberStatus>>([.. view.Members.Select(m => Member(topology, m))])
            : Observation.NotSeen<IReadOnlyList<MemberStatus>>($"The cluster state could not be read: {reason}");
        var backups = Rows(cluster.Backups, report =>
            (topology.Backup?.Repositories ?? []).Select(r => RepositoryStatus.Of(r.Name, report))
        );
        var standby = Rows(cluster.History, static h => new[] { new StandbyStatus(h.Cluster, h.Follows, $"{h}") });
        var certificates = Rows(cluster.Certificates, all => CertificateStatus.Of(topology, all, DateTimeOffset.UtcNow));
        return new StatusReport
        {
            Cluster = topology.Name,
            Stopped = state.IsStopped,
            Unfinished = state.Unfinished.Select<IReadOnlyList<OperationStatus>>(static all => [.. all.Select(OperationStatus.Of)]),
            Import = state.Import.Known,
            Nodes = [.. state.Nodes.Select(n => Node(topology, n))],
            Tasks =
            [
                .. rows.Where(static r => r.Task.DesiredState is TaskState.Running or TaskState.Ready)
                    .OrderBy(static r => r.Service, StringComparer.Ordinal)
                    .Select(static r => new TaskStatusRow(
                        r.Service,
                        r.Node,
                        TaskFailure.StateName(r.Task.Status?.State),
                        r.Task.Spec?.ContainerSpec?.Image ?? "",
                        r.Task.Status?.Timestamp
                    )),
            ],
            Etcd = cluster.Etcd,
            Members = members,
            Diverged = cluster.Record.Known?.Diverged ?? [],
            Crashes = new CrashRules(topology, cluster).Crashes().ToDictionary(static f => f.Where, static f => $"{f.What}. {f.Remedy}"),
            Standby = standby,
            Certificates = certificates,
            Pools = Rows(state.Pools, static m => m.Rows),
            Connections = Rows(state.Connections, static all => all),
            Use = Rows(state.Usage, static m => m.Rows),
            Drills = Rows(state.Drills, runs => DrillStatus.Of(topology, runs)),
            Backups = backups,
            Failures =
            [
                .. rows.Where(static r => TaskFailure.HasFailed(r.Task))
                    .OrderByDescending(static r => r.Task.Status!.Timestamp)
                    .Take(FailuresShown)
                    .Select(static r => new FailureRow(r.Service, r.Node, r.Task.Status!.Timestamp, TaskFailure.Describe(r.Task))),
            ],
            Gaps =
            [
                .. state.Services.Count == 0 ? [$"{topology.Name} has no services in the swarm (run 'deploy')"] : Array.Empty<string>(),
                .. cluster.Etcd.Unseen("etcd"),
                .. members.Unseen("Patroni members"),
                .. cluster.Record.Failed("the cluster's record in etcd"),
                .. cluster.Activity.Failed("recent crashes"),
                .. (cluster.Activity.Known?.Errors ?? [])
                    .Where(e => cluster.Serves(topology, e.Key))
                    .Select(static e => $"recent crashes of {e.Key}: {e.Value}"),
                .. new CrashRules(topology, cluster).UnreadLogs(),
                .. standby.Unseen("the primary cluster's timeline history"),
                .. backups.Unseen("backups"),
                .. certificates.Unseen("certificates"),
                .. state.Pools.Failed("pools"),
                .. state.Connections.Failed("connections"),
                .. state.Usage.Failed("resource usage"),
                .. state.Drills.Failed("drills"),
                .. state.Unmeasured,
                .. state.Import.Failed(ImportProgress.Subject),
                .. state.Unfinished.Failed(UnfinishedOperation.Subject),
            ],
        };
    }

    private static NodeStatus Node(ClusterTopology topology, SwarmNode node) =>
        new(
            node.Hostname,
            node.Address,
            node.Ready ? node.Availability : "down",
            node.Leader ? "leader of the swarm"
                : node.Manager ? "manager"
                : "worker",
            node.EngineVersion,
            node.NanoCpus / 1e9,
            $"{node.Memory.Gigabytes:0.0} GB",
            string.Join(", ", NodeLabels.Names(topology).Where(l => node.Label(l) is not null).Select(l => $"{l}={node.Label(l)}"))
        );

    private static MemberStatus Member(ClusterTopology topology, MemberView member) =>
        new(
            member.Name,
            topology.Patroni.Members.FirstOrDefault(t => t.Name == member.Name)?.Host ?? "",
            member.Role,
            member.State,
            member.Timeline,
            member.Lag,
            member.PendingRestart
        )
        {
            ReceiveLagBytes = member.ReceiveLag,
        };

    private static IReadOnlyList<T>? OrNull<T>(Observation<IReadOnlyList<T>> part) =>
        part.IsSeen(out IReadOnlyList<T>? rows, out _) ? rows : null;

    /// <summary>A part that does not apply to the cluster is not read, and has no rows.</summary>
    private static Observation<IReadOnlyList<TRow>> Rows<T, TRow>(Observation<T> part, Func<T, IEnumerable<TRow>> rows) =>
        part.IsAsked ? part.Select<IReadOnlyList<TRow>>(value => [.. rows(value)]) : Observation.Seen<IReadOnlyList<TRow>>([]);
}

public sealed record NodeStatus(
    string Node,
    string Address,
    string State,
    string Role,
    string Engine,
    double Cpus,
    string Memory,
    string Labels
);

public sealed record TaskStatusRow(string Service, string Node, string State, string Image, DateTime? Since);

/// <param name="LagBytes">The WAL that a replica has not replayed yet; null for the leader, or if unknown.</param>
public sealed record MemberStatus(string Name, string Host, string Role, string State, long? Timeline, long? LagBytes, bool PendingRestart)
{
    /// <summary>The WAL that a replica has not received yet; null for the leader, or if unknown.</summary>
    public long? ReceiveLagBytes { get; init; }
}

/// <summary>An operation that is running or was interrupted.</summary>
/// <param name="Operation">Its kind, such as "deploy", "restore" or "rotation".</param>
/// <param name="Remedy">How to finish or abandon it.</param>
public sealed record OperationStatus(string Operation, DateTimeOffset Started, string Description, string Remedy)
{
    internal static OperationStatus Of(UnfinishedOperation operation) =>
        new(operation.Word, operation.Started, $"{operation}", operation.Remedy);
}

/// <param name="Follows">The other cluster's name.</param>
/// <param name="OnItsHistory">Whether all WAL that this cluster has is part of the other one's: it cannot follow otherwise.</param>
public sealed record StandbyStatus(string Follows, bool OnItsHistory, string Detail);

/// <param name="File">As in the manifest's <c>secrets.names</c>.</param>
/// <param name="Due">What to do, where it has ended or will within 30 days.</param>
public sealed record CertificateStatus(string File, DateTimeOffset Ends, string? Due)
{
    internal static IReadOnlyList<CertificateStatus> Of(
        ClusterTopology topology,
        IEnumerable<ClusterCertificate> all,
        DateTimeOffset now
    ) => [.. all.Select(c => new CertificateStatus(c.File, c.Ends, c.Due(topology, now))).Distinct().OrderBy(static c => c.Ends)];
}

public sealed record FailureRow(string Service, string Node, DateTime? When, string Error);

/// <summary>All runs of one fault.</summary>
/// <param name="When">The last of them.</param>
/// <param name="GapSeconds">The longest time between two acknowledged rows, of all runs.</param>
/// <param name="ObjectiveSeconds">The manifest's <c>objectives.recoveryTime</c> as it is now; null where it states none.</param>
public sealed record DrillStatus(
    string Fault,
    DateTime When,
    int Runs,
    double GapSeconds,
    double? ObjectiveSeconds,
    int LostRows,
    bool Passed
)
{
    internal static IReadOnlyList<DrillStatus> Of(ClusterTopology topology, IEnumerable<DrillRun> runs)
    {
        TimeSpan? objective = topology.Objectives.RecoveryTime?.TimeSpan;
        return
        [
            .. runs.GroupBy(static r => r.Fault)
                .Select(f => new DrillStatus(
                    f.Key,
                    f.Max(static r => r.At).UtcDateTime,
                    f.Count(),
                    Math.Round(f.Max(static r => r.Gap).TotalSeconds, 2),
                    objective?.TotalSeconds,
                    f.Sum(static r => r.LostRows),
                    f.All(r => r.Passes(objective))
                )),
        ];
    }
}
