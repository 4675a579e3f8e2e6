using System.Text.Json.Nodes;
using HAPostgres.Runtime.Etcd;

namespace HAPostgres.InMemory;

/// <summary>The commits in each member's data, etcd's record of the cluster, and the election after the loss of that record.</summary>
/// <param name="task">The task that runs a member's container; null if there is none.</param>
internal sealed class InMemoryRecord(Func<ClusterTopology> topology, Func<string, string?> task)
{
    private readonly Dictionary<string, History> _data = [];
    private readonly Dictionary<string, History> _reports = [];
    private readonly HashSet<string> _waiting = [];

    /// <summary>The tasks whose Patroni has seen a higher Raft term than the new etcd's.</summary>
    private readonly HashSet<string> _rejecting = [];
    private string? _selected;
    private string? _leader;

    public bool Lost { get; private set; }

    /// <summary>Whether a member starts without comparing its data, as with the image of an earlier release.</summary>
    public bool HasEarlierImage { get; set; }

    /// <summary>The number of commits that a leader has acknowledged.</summary>
    public int Acknowledged { get; private set; }

    private IEnumerable<string> Members => topology().Patroni.Members.Select(static m => m.Name);

    /// <summary>The counterpart of decide in hapg_agent/common/election.py, for a cluster that has data.</summary>
    public static (string? Candidate, Dictionary<string, string> Obstacles) Decide(
        IEnumerable<PatroniMember> members,
        Dictionary<string, History> reports
    )
    {
        string? best = Eligible(members, reports).MaxBy(m => (reports[m].Progress, reports[m].Primary));
        return (best, members.Where(m => Obstacle(m.Name) is not null).ToDictionary(static m => m.Name, m => Obstacle(m.Name)!));

        string? Obstacle(string member) =>
            !reports.TryGetValue(member, out History? history) ? "has not been examined"
            : history.Timeline == 0 ? "has no data, so its disk may be unmounted"
            : best is null || history.Progress.CompareTo(reports[best].Progress) > 0 ? "has the newest data, but is not allowed to lead"
            : null;
    }

    public History Of(string member) => _data.GetValueOrDefault(member, new(1, 0, 0));

    public bool IsEmpty(string member) => Of(member).Timeline == 0;

    public void Empty(string member) => _data[member] = new(0, 0, 0);

    /// <summary>Writes WAL on the leader. The next <see cref="Settle"/> replicates it to the running members.</summary>
    public void Write(int commits, int bytes)
    {
        History data = Of(_leader!);
        _data[_leader!] = data with { Position = data.Position + bytes, Commits = data.Commits + commits };
        Acknowledged += commits;
    }

    /// <summary>Replaces etcd with an empty one.</summary>
    public void Lose()
    {
        _rejecting.UnionWith(Members.Where(m => !Waits(m)).Select(task).OfType<string>());
        (Lost, _selected) = (true, null);
        _reports.Clear();
        _waiting.Clear();
    }

    public bool Rejects(string member) => _rejecting.Count > 0 && task(member) is { } id && _rejecting.Contains(id);

    /// <summary>Whether a member's container runs, but has not started Patroni.</summary>
    public bool Waits(string member) => IsStarting(member) && (Verdict() is not (var best, { Count: 0 }) || best != member);

    /// <summary>With its record, Patroni promotes only a member that has all acknowledged commits.</summary>
    public bool MayLead(string member) =>
        !Rejects(member)
        && !IsEmpty(member)
        && (Lost || Of(member).Commits == Acknowledged)
        && (Acknowledged == 0 || topology().Patroni.Members.Any(m => m.Name == member && m.MayLead));

    public void Report()
    {
        foreach (string member in Members.Where(IsStarting))
        {
            _reports[member] = Of(member);
            _waiting.Add(member);
        }
    }

    /// <summary>A new leader starts a timeline, and its replicas discard whatever it lacks.</summary>
    public void Settle(string? leader, IEnumerable<string> running)
    {
        if (leader is not null)
        {
            _data[leader] = Of(leader) with { Timeline = Of(leader).Timeline + (leader == _leader ? 0 : 1), Primary = true };
            foreach (string replica in running.Where(m => m != leader && (Lost || !Rejects(m))))
                _data[replica] = Of(leader) with { Primary = false };
            Lost &= Rejects(leader);
        }
        _leader = leader;
    }

    public JobAnswer Read(JsonObject configuration)
    {
        (string? candidate, Dictionary<string, string> obstacles) = Verdict();
        string stored = Lost || configuration.Count == 0 ? "" : configuration.ToJsonString();
        string[] eligible = [.. Eligible(topology().Patroni.Members, _reports)];
        return JobAnswer.Of(new ClusterRecord(Lost, stored, [.. _waiting], eligible, candidate, obstacles, []));
    }

    public JobAnswer Examine(string member)
    {
        _reports[member] = Of(member);
        return JobAnswer.Done;
    }

    public JobAnswer Select(string member)
    {
        _selected = member;
        return JobAnswer.Of(true);
    }

    public JobAnswer RestartPatroni(string member)
    {
        _rejecting.Remove(task(member) ?? "");
        Lost &= member != _leader;
        return JobAnswer.Done;
    }

    private static IEnumerable<string> Eligible(IEnumerable<PatroniMember> members, Dictionary<string, History> reports) =>
        members.Where(m => m.MayLead && reports.GetValueOrDefault(m.Name)?.Timeline > 0).Select(static m => m.Name);

    private bool IsStarting(string member) => Lost && !HasEarlierImage && task(member) is not null && !Rejects(member);

    private (string? Candidate, Dictionary<string, string> Obstacles) Verdict() =>
        Eligible(topology().Patroni.Members, _reports).Contains(_selected) ? (_selected, []) : Decide(topology().Patroni.Members, _reports);

    /// <param name="Timeline">0 for an empty directory.</param>
    internal sealed record History(int Timeline, long Position, int Commits, bool Primary = false)
    {
        public (int, long) Progress => (Timeline, Position);
    }
}
