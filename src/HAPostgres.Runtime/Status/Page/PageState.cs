using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Status.Page;

/// <summary>All that the page shows at one moment.</summary>
internal sealed record PageState
{
    public required string Cluster { get; init; }

    /// <summary>When the last look ended, of whichever part.</summary>
    public required DateTimeOffset At { get; init; }

    // What is looked at all the time.

    public PagePart<NodeStatus> Nodes { get; init; } = PagePart<NodeStatus>.NotYet;

    public PagePart<TaskStatusRow> Tasks { get; init; } = PagePart<TaskStatusRow>.NotYet;

    public PagePart<FailureRow> Failures { get; init; } = PagePart<FailureRow>.NotYet;

    public PagePart<MemberStatus> Members { get; init; } = PagePart<MemberStatus>.NotYet;

    public PagePart<PageFinding> Findings { get; init; } = PagePart<PageFinding>.NotYet;

    // What costs one-shot services, and is looked at more seldom.

    public PagePart<EtcdView> Etcd { get; init; } = PagePart<EtcdView>.NotYet;

    public PagePart<StandbyStatus> Standby { get; init; } = PagePart<StandbyStatus>.NotYet;

    public PagePart<PoolStatus> Pools { get; init; } = PagePart<PoolStatus>.NotYet;

    public PagePart<ConnectionStatus> Connections { get; init; } = PagePart<ConnectionStatus>.NotYet;

    public PagePart<ContainerUse> Use { get; init; } = PagePart<ContainerUse>.NotYet;

    public PagePart<RepositoryStatus> Backups { get; init; } = PagePart<RepositoryStatus>.NotYet;

    public PagePart<ObjectiveStatus> Objectives { get; init; } = PagePart<ObjectiveStatus>.NotYet;

    public PagePart<CertificateStatus> Certificates { get; init; } = PagePart<CertificateStatus>.NotYet;

    /// <summary>What could not be read of parts that were seen otherwise.</summary>
    public PagePart<string> Gaps { get; init; } = PagePart<string>.NotYet;

    /// <summary>The newest first.</summary>
    public IReadOnlyList<PageEvent> Events { get; init; } = [];

    /// <summary>The page's first line.</summary>
    public PageSummary Summary =>
        !Members.IsCurrent(out IReadOnlyList<MemberStatus>? members) ? new("unseen", "The leader is unknown")
        : members.FirstOrDefault(static m => MemberView.Serves(m.Role, m.State)) is not { } leader
            ? new("problem", "No leader: writes are unavailable")
        : Findings.Seen is null ? new("unseen", $"{leader.Name} is the leader, health checks in progress")
        : !Findings.IsCurrent(out IReadOnlyList<PageFinding>? findings)
            ? new("unseen", $"{leader.Name} is the leader, cluster health unknown")
        : findings.Count(static f => f.Severity == "problem") is > 0 and var problems
            ? new("problem", $"{leader.Name} is the leader, {Plural.Of(problems, "problem")}")
        : findings.Count(static f => f.Severity == "warning") is > 0 and var warnings
            ? new("warning", $"{leader.Name} is the leader, {Plural.Of(warnings, "warning")}")
        : new("good", $"{leader.Name} is the leader, no problems found");
}

/// <param name="Kind">"good", "warning", "problem" or "unseen".</param>
internal sealed record PageSummary(string Kind, string Text);

/// <param name="Severity">"problem", "warning" or "advice".</param>
internal sealed record PageFinding(string Severity, string Where, string What, string Remedy);
