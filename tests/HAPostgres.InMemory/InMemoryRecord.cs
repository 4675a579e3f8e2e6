using System.Text.Json.Nodes;
using HAPostgres.Runtime.Etcd;

namespace HAPostgres.InMemory;

/// <summary>The members' data and etcd's record of the cluster, as Patroni and the election's jobs change them.</summary>
/// <param name="task">The task that runs a member's container; null if there is none.</param>
internal sealed class InMemoryRecord(TimeProvider clock, InMemoryRaft raft, Func<ClusterTopology> topology, Func<string, string?> task)
{
    private readonly SortedDictionary<string, Container> _containers = new(StringComparer.Ordinal);
    private int _lastEntry;

    /// <summary>When the members last ran with a quorum; null if it has been lost since.</summary>
    private DateTimeOffset? _watched;

    public Dictionary<string, MemberDisk> Disks { get; } = [];

    /// <summary>The commits that a rewind or a new copy has deleted from a member.</summary>
    public List<(string Member, int Commit)> Deleted { get; } = [];

    /// <summary>Whether a member starts without an election, as with the image of an earlier release.</summary>
    public bool HasEarlierImage { get; set; }

    public RecordKeys Keys
    {
        get => raft.Log.Keys;
        set => raft.Commit(log => log with { Keys = value });
    }

    /// <summary>The member whose PostgreSQL accepts writes.</summary>
    public string? Primary { get; private set; }

    public int Term => raft.Log.Term;

    public DateTimeOffset Now => clock.GetUtcNow();

    public string[] Members => [.. topology().Patroni.Members.Select(static m => m.Name)];

    public bool AnyWaits => _containers.Keys.Any(Waits);

    private bool HasElection => !HasEarlierImage && topology().Patroni.Members.Count > 1;

    public MemberDisk DiskOf(string member) => Disks.GetValueOrDefault(member, MemberDisk.Empty);

    /// <summary>Replaces etcd with an empty one, whose Raft term is lower than any that a running Patroni has seen.</summary>
    public void Lose()
    {
        raft.Rewrite(static log => log with { Keys = new() });
        foreach (Container container in _containers.Values.Where(static c => c.Started))
            container.Term = int.MaxValue;
    }

    /// <summary>Writes a record on the primary, and streams it to the connected replicas.</summary>
    /// <returns>The record's ID.</returns>
    public int Write(bool commit, bool streams = true)
    {
        Append(Primary!, DiskOf(Primary!).Wal.Timeline, commit);
        List<string> replicas = [.. _containers.Keys.Where(m => streams && _containers[m].Follows == Primary)];
        foreach (string replica in replicas)
            Disks[replica] = DiskOf(replica) with { Wal = DiskOf(Primary!).Wal };
        if (commit && !Rejects(Primary!))
            Keys = Keys with { Outdated = [.. Members.Except([Primary!, .. replicas])] };
        return _lastEntry;
    }

    /// <summary>Whether the member's Patroni has seen a higher Raft term than etcd's.</summary>
    public bool Rejects(string member) => _containers.GetValueOrDefault(member)?.Term > Term;

    /// <summary>Whether a member's container runs, but has not started Patroni.</summary>
    public bool Waits(string member) => _containers.GetValueOrDefault(member) is { Started: false };

    /// <summary>Runs the election in each container.</summary>
    /// <param name="members">The members that have a service.</param>
    public void Elect(IEnumerable<string> members)
    {
        Dictionary<string, string> tasks = members.Where(m => task(m) is not null).ToDictionary(static m => m, m => task(m)!);
        foreach (string gone in _containers.Keys.Where(m => tasks.GetValueOrDefault(m) != _containers[m].Task).ToList())
            Stop(gone);
        foreach (Container container in _containers.Values.Where(_ => _watched is not null && raft.Serves))
            container.Election.Continue(_watched!.Value);
        foreach ((string name, string id) in tasks.Where(t => !_containers.ContainsKey(t.Key)))
            _containers[name] = new(id, new(this, name)) { Started = !HasElection };
        _watched = raft.Serves ? Now : null;
        if (!HasElection || !raft.Serves)
            return;
        foreach (string diverged in _containers.Keys.Where(m => !Waits(m) && !_containers[m].Election.Watch()).ToList())
            Restart(diverged);
        // A member reports in one iteration, discards the record in the second, and reports and starts in two more.
        for (int iteration = 0; iteration < 4; iteration++)
        {
            foreach (Container waiting in _containers.Values.Where(static c => !c.Started))
                waiting.Started = waiting.Election.MayStart();
        }
    }

    /// <summary>Whether Patroni makes or keeps the member the primary. If the election objects, the container restarts.</summary>
    public bool Promotes(string member)
    {
        if (Primary == member)
            return true;
        bool hasData = DiskOf(member).IsUsable || Disks.Values.All(static d => d.IsEmpty),
            isExcluded = Keys.Outdated.Contains(member) || (PriorityOf(member) == 0 && DiskOf(member).Wal.Commits.Any());
        if (Rejects(member) || !hasData || (isExcluded && Keys.Leader != member))
            return false;
        if (HasElection && !_containers[member].Election.MayPromote())
        {
            Restart(member);
            return false;
        }
        Primary = member;
        Append(member, DiskOf(member).Wal.Timeline + 1, commit: false);
        return true;
    }

    /// <summary>A switchover or a manual failover passes the lock to a member.</summary>
    public void HandOver(string member) => Keys = Keys with { Leader = member };

    /// <summary>What Patroni does with the data and the keys, after it has settled who leads.</summary>
    /// <param name="running">The members whose PostgreSQL runs.</param>
    public void Settle(string? leader, IReadOnlyCollection<string> running)
    {
        Primary = Primary == leader && running.Contains(leader) ? Primary : null;
        foreach ((string name, Container container) in _containers.ToList())
        {
            bool connects = running.Contains(name) && Primary is not null && Primary != name;
            bool follows = connects && (container.Follows == Primary || (raft.Serves && !Rejects(name) && !Rejects(Primary!)));
            container.Follows = follows && Follow(name, container) ? Primary : null;
            if (running.Contains(name) && DiskOf(name).IsUsable)
                Disks[name] = DiskOf(name) with { Primary = name == Primary };
        }
        if (!raft.Serves)
            return;
        List<string> registered = [.. _containers.Keys.Where(m => !Waits(m) && !Rejects(m))];
        registered.ForEach(m => _containers[m].Term = Term);
        bool leads = registered.Contains(Primary!);
        Keys = Keys with
        {
            Members = [.. registered],
            Leader = registered.Contains(leader!) ? leader : null,
            IsInitialized = Keys.IsInitialized || registered.Intersect(running).Any(),
            Exists = Keys.Exists || leads,
            HasConfiguration = Keys.HasConfiguration || leads,
            Outdated = Keys.Outdated.Except(registered.Where(m => leads && (m == Primary || _containers[m].Follows == Primary))),
        };
    }

    public void Report(string member, bool waiting)
    {
        MemberDisk disk = DiskOf(member);
        Wal wal = disk.IsUsable ? disk.Wal : Wal.None;
        long position = member == Primary ? long.MaxValue : wal.Entries.Count;
        Comparison.Report report = new(wal.Timeline, position, wal.Forks, PriorityOf(member), disk.Primary)
        {
            Empty = disk.IsEmpty,
            Waiting = waiting,
            Diverged = disk.Witness.Diverged.Length > 0,
        };
        Keys = Keys with { Reports = Keys.Reports.SetItem(member, report) };
    }

    public JobAnswer Read(JsonObject configuration, Voters? voters) =>
        JobAnswer.Of(Keys.Read(Members, configuration.ToJsonString()) with { Voters = voters });

    public JobAnswer Examine(string member)
    {
        Report(member, waiting: false);
        return JobAnswer.Done;
    }

    public JobAnswer Select(string member)
    {
        bool selects = Keys is not { Exists: true, Leader: not null };
        Keys = selects ? Keys.Select(member) : Keys;
        return JobAnswer.Of(selects);
    }

    public JobAnswer Confirm()
    {
        Keys = Keys with { HasConfirmation = true };
        return JobAnswer.Done;
    }

    public JobAnswer Discard(string etcdMember)
    {
        if (raft.Leader != etcdMember)
            return JobAnswer.Failure("no etcd member responded");
        Keys = new();
        return JobAnswer.Done;
    }

    public JobAnswer Release(string member)
    {
        if (DiskOf(member).Witness.Diverged.Length == 0)
            return JobAnswer.Failure("the member has not diverged");
        Disks[member] = DiskOf(member) with { Incomplete = true };
        return JobAnswer.Done;
    }

    public JobAnswer RestartPatroni(string member)
    {
        _containers.GetValueOrDefault(member)?.Term = 0;
        return JobAnswer.Done;
    }

    private int PriorityOf(string member) =>
        topology().Patroni.Members.FirstOrDefault(m => m.Name == member) is { MayLead: true } found ? found.FailoverPriority ?? 1 : 0;

    private void Append(string member, int timeline, bool commit) =>
        Disks[member] = DiskOf(member) with { Wal = new(DiskOf(member).Wal.Entries.Add(new(timeline, ++_lastEntry, commit))) };

    /// <returns>False if the replica needs a rewind that the election forbids.</returns>
    private bool Follow(string replica, Container container)
    {
        (MemberDisk disk, Wal leader) = (DiskOf(replica), DiskOf(Primary!).Wal);
        if (disk.IsUsable && disk.Wal.IsPrefixOf(leader))
            Disks[replica] = disk with { Wal = leader };
        else if (disk.IsUsable && HasElection && !container.Election.MayRewind())
            Restart(replica);
        else
        {
            Deleted.AddRange(disk.Wal.Commits.Except(leader.Commits).Select(commit => (replica, commit)));
            // Neither a copy nor a rewind keeps the witness.
            Disks[replica] = new(leader, new());
        }
        return !Waits(replica);
    }

    private void Restart(string member)
    {
        string id = _containers[member].Task;
        Stop(member);
        _containers[member] = new(id, new(this, member));
    }

    private void Stop(string member)
    {
        _containers.Remove(member);
        Primary = Primary == member ? null : Primary;
    }

    private sealed class Container(string task, MemberElection election)
    {
        public string Task => task;

        public MemberElection Election => election;

        /// <summary>Whether Patroni has started.</summary>
        public bool Started { get; set; }

        /// <summary>The highest Raft term that Patroni has seen.</summary>
        public int Term { get; set; }

        /// <summary>The primary that it streams from.</summary>
        public string? Follows { get; set; }
    }
}
