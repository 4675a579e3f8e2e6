using HAPostgres.Runtime.Etcd;

namespace HAPostgres.InMemory;

/// <summary>etcd's volumes and processes: what the image's entrypoint does with a volume, and which members form a quorum.</summary>
/// <param name="exit">Ends the container of a member.</param>
internal sealed class InMemoryRaft(Action<string, EtcdExit> exit)
{
    /// <summary>The containers in which etcd itself runs, by member.</summary>
    private readonly SortedDictionary<string, Container> _processes = new(StringComparer.Ordinal);

    /// <summary>The last index that each member has acknowledged to the current leader.</summary>
    private readonly Dictionary<ulong, long> _acknowledged = [];
    private ulong _lastId = 0x1000;

    /// <summary>The volumes that have data.</summary>
    public Dictionary<(string Host, string Member), EtcdVolume> Volumes { get; } = [];

    /// <summary>The log of the current or last leader.</summary>
    public EtcdLog Log { get; private set; } = new(0, 0, [], []);

    /// <summary>Null if there is no quorum.</summary>
    public string? Leader { get; private set; }

    /// <summary>Called if a cluster is founded again, or a quorum is forced.</summary>
    public Action Replaced { get; set; } = static () => { };

    public ulong NewId() => ++_lastId;

    /// <summary>Whether etcd runs with the identity of this member.</summary>
    public bool Runs(EtcdLog.Member member) => _processes.ContainsKey(member.Name) && VolumeOf(member.Name).Id == member.Id;

    /// <param name="containers">The running containers of etcd's services.</param>
    public void Settle(IReadOnlyList<Container> containers)
    {
        foreach (string gone in _processes.Where(p => containers.All(c => c.Task != p.Value.Task)).Select(static p => p.Key).ToList())
            Stop(gone);
        ILookup<bool, Container> starting = containers
            .Where(c => !_processes.ContainsKey(c.Name))
            .ToLookup(c => Volumes.GetValueOrDefault(c.Volume) is { IsCopy: false });
        foreach (Container intact in starting[true])
            Start(intact);
        Elect();
        foreach (Container other in starting[false].Where(c => !_processes.ContainsKey(c.Name)))
            StartWithoutData(other, containers);
        foreach (string removed in _processes.Keys.Where(m => Logs.Any(l => l.Removed.Contains(VolumeOf(m).Id))).ToList())
            Exit(removed, EtcdExit.Removed);
        Elect();
        Commit(static log => log);
    }

    /// <summary>Appends to the leader's log, and replicates it to the running members.</summary>
    public void Commit(Func<EtcdLog, EtcdLog> change)
    {
        if (Leader is null)
            return;
        List<string> followers = [.. _processes.Keys.Where(m => Log.Members.Exists(e => e.Id == VolumeOf(m).Id))];
        Log = change(Log) with { Index = Log.Index + 1 };
        foreach ((string name, EtcdVolume volume) in followers.ConvertAll(m => (m, VolumeOf(m))))
        {
            if (volume.Log.Index < _acknowledged.GetValueOrDefault(volume.Id))
                Exit(name, EtcdExit.Panicked);
            else
                (Volumes[_processes[name].Volume], _acknowledged[volume.Id]) = (new(volume.Id, Log), Log.Index);
        }
    }

    /// <summary>Starts a term.</summary>
    public void Lead(string member)
    {
        Leader = member;
        Log = VolumeOf(member).Log with { Term = Logs.Max(static l => l.Term) + 1 };
        _acknowledged.Clear();
        Commit(static log => log);
    }

    private IEnumerable<EtcdLog> Logs => _processes.Keys.Select(m => VolumeOf(m).Log);

    private EtcdVolume VolumeOf(string member) => Volumes[_processes[member].Volume];

    /// <summary>A member that was added but has not started yet.</summary>
    private EtcdLog.Member? Added(Container container) =>
        Logs.MaxBy(static l => l.Progress)?.Members.Find(m => m.PeerUrl == container.PeerUrl && m.Name.Length == 0);

    private void Start(Container container)
    {
        EtcdVolume volume = Volumes[container.Volume] with { IsCopy = false };
        if (Added(container) is { } added && added.Id != volume.Id)
            volume = new(added.Id, Logs.MaxBy(static l => l.Progress)! with { Term = 0, Index = 0 });
        else if (container.Forces)
        {
            // The entrypoint runs this member alone first, to discard the record.
            volume = volume with
            {
                Log = volume.Log.Without(m => m.Id != volume.Id) with { Term = volume.Log.Term + 1 },
            };
            Replaced();
        }
        (Volumes[container.Volume], _processes[container.Name]) = (volume, container);
    }

    private void StartWithoutData(Container container, IReadOnlyList<Container> containers)
    {
        if (Added(container) is not null)
            Volumes.TryAdd(container.Volume, new(0, Log));
        if (Added(container) is not null || (Leader is not null && Volumes.ContainsKey(container.Volume)))
            Start(container);
        else if (_processes.Count > 0)
            exit(container.Name, EtcdExit.Refused);
        else if (container.InitialCluster.Keys.All(peer => containers.Any(c => c.Name == peer)))
            Found(container.InitialCluster, containers);
    }

    private void Found(IReadOnlyDictionary<string, string> peers, IReadOnlyList<Container> containers)
    {
        EtcdLog log = new(1, 0, [.. peers.Select(p => new EtcdLog.Member(NewId(), p.Key, [p.Value]))], []);
        foreach (EtcdLog.Member member in log.Members)
        {
            Container container = _processes[member.Name] = containers.Single(c => c.Name == member.Name);
            Volumes[container.Volume] = new(member.Id, log);
        }
        if (Log.Term > 0)
            Replaced();
    }

    private void Elect()
    {
        List<string> candidates = [.. _processes.Keys.Where(m => Voters(m) is not null)];
        if (candidates.Any(a => candidates.Any(b => !Voters(a)!.Intersect(Voters(b)!).Any())))
            throw new InvalidOperationException($"etcd has two quorums: {string.Join(", ", candidates)}");
        if (Leader is null || !candidates.Contains(Leader) || Logs.Any(l => l.Term > Log.Term))
        {
            Leader = null;
            if (candidates.MaxBy(m => VolumeOf(m).Log.Progress) is { } next)
                Lead(next);
        }
        // A member that has joined publishes its name.
        foreach ((string name, ulong id) in _processes.Keys.Select(m => (m, VolumeOf(m).Id)).ToList())
        {
            if (Log.Members.Exists(m => m.Id == id && m.Name.Length == 0))
                Commit(log => log.With(id, m => m with { Name = name }));
        }
    }

    /// <returns>The running members that would vote for the candidate; null if they are no majority.</returns>
    private List<string>? Voters(string candidate)
    {
        EtcdVolume own = VolumeOf(candidate);
        HashSet<ulong> all = [.. own.Log.Members.Where(static m => m.Votes).Select(static m => m.Id)];
        List<string> voters = [.. _processes.Keys.Where(m => all.Contains(VolumeOf(m).Id) && IsNotNewer(VolumeOf(m).Log))];
        return all.Contains(own.Id) && 2 * voters.Count > all.Count ? voters : null;

        bool IsNotNewer(EtcdLog other) => other.Progress.CompareTo(own.Log.Progress) <= 0 && !other.Removed.Contains(own.Id);
    }

    private void Exit(string member, EtcdExit code)
    {
        Stop(member);
        exit(member, code);
    }

    private void Stop(string member)
    {
        _processes.Remove(member);
        Leader = Leader == member ? null : Leader;
    }

    /// <param name="InitialCluster">The peer URLs by member.</param>
    /// <param name="Forces">Whether ETCD_FORCE_NEW_CLUSTER is set.</param>
    internal sealed record Container(string Name, string Host, string Task, IReadOnlyDictionary<string, string> InitialCluster, bool Forces)
    {
        public (string, string) Volume => (Host, Name);

        public string PeerUrl => InitialCluster[Name];
    }
}
