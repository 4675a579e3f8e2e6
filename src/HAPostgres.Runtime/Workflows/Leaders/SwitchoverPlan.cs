using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Leaders;

/// <summary>The members that take part in a switchover.</summary>
/// <param name="Followers">The other replicas for which the new leader's first commits wait.</param>
/// <param name="Hold">Whether the poolers hold new queries.</param>
/// <param name="Pooled">The members whose pooled transactions must end first. It is empty if the poolers do not wait for any.</param>
internal sealed record SwitchoverPlan(string Leader, string Candidate, string[] Followers, bool Hold, string[] Pooled)
{
    public bool Drains => Pooled.Length > 0;

    public static SwitchoverPlan Of(
        ClusterTopology topology,
        ClusterView view,
        IReadOnlyDictionary<string, MemberWork> work,
        MemberView candidate,
        bool pause = true
    )
    {
        string leader = view.Leader!.Name;
        var followers = CandidateChoice.Followers(topology, view, candidate, work);
        // The poolers of a standby cluster have no server.
        bool hold = pause && !view.IsStandby && topology.PgBouncer.Hosts.Count > 0;
        string[] pooled =
            !hold || topology.PoolsSessions ? []
            : topology.PgBouncer.ReadPools ? [leader, .. view.Replicas.Select(static r => r.Name)]
            : [leader];
        return new(leader, candidate.Name, [.. followers.Select(static r => r.Name)], hold, pooled);
    }

    /// <returns>Null if the session continues. Otherwise, a remark to append to its description, which may be empty.</returns>
    public string? Interrupts(string member, WorkSession session) =>
        session.BlocksReplay && (member == Candidate || Followers.Contains(member)) ? ", which blocks WAL replay and will be canceled"
        // The proxies close the connections of port 5001 to a promoted replica.
        : member == Leader || member == Candidate ? ""
        : Pooled.Contains(member) ? ", if it uses a read pool"
        : null;
}
