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

    /// <summary>Whether the last <see cref="Settle"/> has seen the current member list.</summary>
    private bool _settled;

    /// <summary>The volumes that have data.</summary>
    public Dictionary<(string Host, string Member), EtcdVolume> Volumes { get; } = [];

    /// <summary>The log of the current or last leader.</summary>
    public EtcdLog Log { get; private set; } = new(0, 0, [], []);

    /// <summary>Null if there is no quorum.</summary>
    public string? Leader { get; private set; }

    /// <summary>Whether clients reach a quorum. A member on a private port does not serve them.</summary>
    public bool Serves =>
        Leader is not null && _processes.Any(p => !p.Value.IsPrivate && Log.Members.Exists(m => m.Name == p.Key && Runs(m)));

    public ulong NewId() => ++_lastId;

    /// <summary>Whether etcd runs with the identity of this member.</summary>
    public bool Runs(EtcdLog.Member member) => _processes.ContainsKey(member.Name) && VolumeOf(member.Name).Id == member.Id;

    public EtcdVolume VolumeOf(string member) => Volumes[_processes[member].Volume];

    /// <summary>Whether a running member listens on the repair's port instead of the clients' port.</summary>
    public bool IsPrivate(string member) => _processes[member].IsPrivate;

    /// <param name="containers">The running containers of etcd's services.</param>
    public void Settle(IReadOnlyList<Container> containers)
    {
        if (_settled && containers.Count == _processes.Count && containers.All(c => _processes.GetValueOrDefault(c.Name)?.Task == c.Task))
            return;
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
        _settled = true;
        Elect();
        Commit(static log => log);
    }

    /// <summary>Appends to the leader's log, and replicates it to the running members.</summary>
    public void Commit(Func<EtcdLog, EtcdLog> change)
    {
        if (Leader is null)
            return;
        List<string> followers = [.. _processes.Keys.Where(m => Log.Members.Exists(e => e.Id == VolumeOf(m).Id))];
        EtcdLog changed = change(Log) with { Index = Log.Index + 1 };
        _settled &= changed.Members == Log.Members;
        Log = changed;
        foreach ((string name, EtcdVolume volume) in followers.ConvertAll(m => (m, VolumeOf(m))))
        {
            if (volume.Log.Index < _acknowledged.GetValueOrDefault(volume.Id))
                Exit(name, EtcdExit.Panicked);
            else
                (Volumes[_processes[name].Volume], _acknowledged[volume.Id]) = (volume with { Log = Log, IsCopy = false }, Log.Index);
        }
    }

    /// <summary>Changes every member's data, even without a quorum.</summary>
    public void Rewrite(Func<EtcdLog, EtcdLog> change)
    {
        Log = change(Log);
        foreach (((string, string) key, EtcdVolume volume) in Volumes.ToList())
            Volumes[key] = volume with { Log = change(volume.Log) };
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

    /// <summary>A member that was added but has not started yet.</summary>
    private EtcdLog.Member? Added(Container container) =>
        Logs.MaxBy(static l => l.Progress)?.Members.Find(m => m.Name.Length == 0 && m.PeerUrl == container.PeerUrl);

    private void Start(Container container)
    {
        EtcdVolume volume = Volumes[container.Volume] with { IsCopy = false };
        if (Added(container) is { } added && added.Id != volume.Id)
        {
            EtcdVolume source = _processes.Keys.Select(VolumeOf).MaxBy(static v => v.Log.Progress)!;
            volume = new(added.Id, source.Log with { Term = 0, Index = 0 }) { Surplus = source.HasSnapshot ? source.Surplus : 0 };
            volume = volume with { HasSnapshot = source.HasSnapshot };
        }
        else if (container.Forces)
        {
            // The worst case: the member has lost power after it applied an entry, and before it stored the commit index.
            EtcdLog forced = volume.Log.Without(m => m.Id != volume.Id) with { Keys = new() };
            volume = volume with { Log = forced, Surplus = volume.Surplus + 1 };
        }
        volume = volume with { HasSnapshot = volume.HasSnapshot || container.TakesSnapshots };
        (Volumes[container.Volume], _processes[container.Name]) = (volume, container);
    }

    private void StartWithoutData(Container container, IReadOnlyList<Container> containers)
    {
        if (Added(container) is not null)
            Volumes.TryAdd(container.Volume, new(0, Log));
        bool isListed = Leader is not null && Log.Members.Exists(m => m.PeerUrl == container.PeerUrl);
        if (Added(container) is not null || (isListed && Volumes.ContainsKey(container.Volume)))
            Start(container);
        else if (_processes.Count > 0)
            exit(container.Name, EtcdExit.Refused);
        else if (container.InitialCluster.Keys.All(peer => containers.Any(c => c.Name == peer)))
            Found(container.InitialCluster, containers);
    }

    private void Found(Dictionary<string, string> peers, IReadOnlyList<Container> containers)
    {
        // etcd derives the first IDs from the settings, so a cluster that is founded again has the same ones.
        EtcdLog log = new(1, 0, [.. peers.Select(static (p, index) => new EtcdLog.Member(0x100 + (ulong)index, p.Key, [p.Value]))], []);
        foreach (EtcdLog.Member member in log.Members)
        {
            Container container = _processes[member.Name] = containers.Single(c => c.Name == member.Name);
            Volumes[container.Volume] = new(member.Id, log);
        }
    }

    private void Elect()
    {
        var voters = _processes.Keys.ToDictionary(static m => m, Voters);
        List<string> candidates = [.. _processes.Keys.Where(m => voters[m] is not null)];
        if (candidates.Any(a => candidates.Any(b => !voters[a]!.Exists(voters[b]!.Contains))))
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
        _settled = false;
        Leader = Leader == member ? null : Leader;
    }

    /// <param name="ClientPort">The port that etcd's clients use.</param>
    internal sealed record Container(string Name, string Host, string Task, IList<string> Environment, int ClientPort)
    {
        public (string, string) Volume => (Host, Name);

        /// <summary>The peer URLs by member.</summary>
        public Dictionary<string, string> InitialCluster =>
            Variable("ETCD_INITIAL_CLUSTER")!
                .Split(',')
                .Select(static p => p.Split('=', 2))
                .ToDictionary(static p => p[0], static p => p[1]);

        public string PeerUrl => InitialCluster[Name];

        public bool Forces => Variable("ETCD_FORCE_NEW_CLUSTER") == "true";

        public bool TakesSnapshots => Variable("ETCD_SNAPSHOT_COUNT") == "1";

        public bool IsPrivate { get; } = !Environment.Contains($"ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:{ClientPort}");

        private string? Variable(string name) =>
            Environment.FirstOrDefault(e => e.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];
    }
}
