using System.Text.Json;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;

namespace HAPostgres.InMemory;

/// <summary>
/// Patroni and PostgreSQL as far as the commands see them: who leads, who streams, which settings a member runs with and which wait for its
/// restart. It changes at once, when it is looked at.
/// </summary>
/// <param name="task">The task that runs a member's container; null where none does.</param>
/// <param name="hasQuorum">Whether etcd answers, without which nobody leads.</param>
internal sealed class InMemoryPatroni(TimeProvider clock, Func<string, string?> task, Func<bool> hasQuorum, InMemoryRecord record)
{
    /// <summary>How long a member that joins a running cluster copies its data.</summary>
    private static readonly TimeSpan s_firstCopy = TimeSpan.FromSeconds(15);

    private readonly SortedDictionary<string, InMemoryMember> _members = new(StringComparer.Ordinal);
    private string? _lastLeader;
    private string[] _voters = [];

    public JsonObject Dynamic { get; private set; } = [];

    public InMemoryWork Work { get; } = new();

    public string? Leader { get; private set; }

    public long Timeline { get; private set; } = 1;

    /// <summary>Maintenance mode, in which no PostgreSQL is started or promoted but by a request.</summary>
    public bool Paused
    {
        get => (bool?)Dynamic["pause"] == true;
        set => Patch(new JsonObject { ["pause"] = value ? true : null });
    }

    /// <summary>Members that have not read the last change of <see cref="Paused"/> yet.</summary>
    public HashSet<string> Unaware { get; } = [];

    /// <summary>Members whose container runs and whose PostgreSQL does not come up.</summary>
    public HashSet<string> Broken { get; } = [];

    /// <summary>Until when nobody leads: a failover takes its time.</summary>
    public DateTimeOffset LeaderlessUntil { get; set; }

    /// <summary>Until when the leader's PostgreSQL starts, while it holds the lock: it came back from a crash.</summary>
    public DateTimeOffset LeaderStartsUntil { get; set; }

    /// <summary>Members whose REST API answers nobody, while they still write to etcd.</summary>
    public HashSet<string> Silent { get; } = [];

    /// <summary>How long the copy of a member's data takes.</summary>
    public TimeSpan CopyTime { get; set; }

    /// <summary>Names of members whose PostgreSQL was started, in the order of the starts.</summary>
    public List<string> Starts { get; } = [];

    /// <summary>Names of members whose data was deleted and copied anew.</summary>
    public List<string> Copies { get; } = [];

    /// <summary>How often another member had to take over from a leader that was gone: each costs the clients a failover.</summary>
    public int Failovers { get; private set; }

    public IEnumerable<string> Running => _members.Keys.Where(Runs);

    /// <summary>Those that a commit waits for; with quorum commit for any of them.</summary>
    public IEnumerable<string> Synchronous =>
        Mode switch
        {
            "on" => Replicas.Take(Count),
            "quorum" => Replicas.Where(r => CountedFrom.GetValueOrDefault(r) <= clock.GetUtcNow()),
            _ => [],
        };

    /// <summary>The replicas that were synchronous when the leader last had any. Null if replication is asynchronous.</summary>
    public Voters? Voters =>
        Mode is "on" or "quorum" && _lastLeader is not null ? new(_lastLeader, _voters, Math.Min(_voters.Length, Count)) : null;

    /// <summary>Whether strict mode holds commits, because no replica streams.</summary>
    public bool CommitsWait =>
        Leader is not null
        && Mode is "on" or "quorum"
        && (bool?)Dynamic["synchronous_mode_strict"] == true
        && Dynamic[ClusterRecord.Unreplicated] is null
        && !Replicas.Any();

    /// <summary>From when on the leader counts on a replica that streams already, with quorum commit.</summary>
    public Dictionary<string, DateTimeOffset> CountedFrom { get; } = [];

    /// <summary>How much less WAL a replica has received than the others, in bytes.</summary>
    public Dictionary<string, long> Behind { get; } = [];

    /// <summary>"on", "quorum" or "off".</summary>
    public string Mode => IsStandby ? "off" : InMemoryMember.Text(Dynamic["synchronous_mode"]);

    /// <summary>Whether the leader follows the one of another cluster.</summary>
    public bool IsStandby => Dynamic["standby_cluster"] is not null;

    private int Count => (int?)Dynamic["synchronous_node_count"] ?? 1;

    private JsonObject Parameters => Dynamic["postgresql"]?["parameters"] as JsonObject ?? [];

    private IEnumerable<string> Replicas => _members.Keys.Where(m => m != Leader && Runs(m));

    /// <param name="names">Members whose services exist.</param>
    /// <param name="bootstrap">The dynamic configuration that the first member of a new cluster brings.</param>
    public void Settle(IEnumerable<string> names, Func<JsonObject> bootstrap)
    {
        if (Leader is not null && Synchronous.ToArray() is [_, ..] voters)
        {
            _voters = voters;
            Dynamic.Remove(ClusterRecord.Unreplicated);
        }
        HashSet<string> there = [.. names.Where(n => task(n) is not null)];
        string? standby = Synchronous.FirstOrDefault(there.Contains) ?? Replicas.FirstOrDefault(there.Contains);
        foreach (string gone in _members.Keys.Where(m => !there.Contains(m) || _members[m].Task != task(m)).ToList())
            _members.Remove(gone);
        // In failsafe mode, a leader without etcd needs a response from every member.
        if (!hasQuorum() && !Paused && names.Any(n => !IsMember(n)))
            Leader = null;
        if (!hasQuorum())
            return;
        if (Dynamic.Count == 0 && there.Count > 0)
            Dynamic = bootstrap();
        foreach (string name in there.Where(n => !_members.ContainsKey(n)))
            _members[name] = new InMemoryMember(task(name)!)
            {
                CopiedAt = Leader is null || Starts.Contains(name) ? null : clock.GetUtcNow() + s_firstCopy,
            };
        foreach ((string name, InMemoryMember member) in _members)
            Settle(name, member);
        if (Leader is not null && record.Rejects(Leader) && !Paused && names.Any(n => !IsMember(n)))
            Leader = null;
        bool vacant = clock.GetUtcNow() < LeaderlessUntil;
        if (!vacant && Leader is not null && (Runs(Leader) ? record.Promotes(Leader) : KeepsRole(Leader)))
            return;
        Leader = null;
        if (!vacant && !Paused && Running.OrderBy(m => m != standby).FirstOrDefault(record.Promotes) is { } next)
            Elect(next);
    }

    public JobAnswer Probe(IReadOnlyList<string> members)
    {
        var states = JobAnswer.ReadEach(members, m => Answers(m) || record.Waits(m) ? null : Timeout(m), Life);
        JsonElement view = JsonSerializer.SerializeToElement(View());
        var views = JobAnswer.ReadEach(
            states.Values.Keys,
            m => hasQuorum() && !record.Rejects(m) && !record.Waits(m) ? null : "etcd does not answer",
            _ => view
        );
        return JobAnswer.Of(new MemberProbe.Response(states, views));
    }

    public static string Timeout(string member) => $"could not connect to {member}: no response within 5 s";

    /// <param name="loginError">Null if the monitor can log in.</param>
    public JobAnswer Settings(string[] members, string? loginError) =>
        JobAnswer.Of(JobAnswer.ReadEach(members, m => Runs(m) ? loginError : "could not connect to server", m => _members[m].Settings()));

    /// <summary>Whether a member is in Patroni's view of the cluster.</summary>
    public bool IsMember(string name) => _members.ContainsKey(name);

    /// <summary>Whether a member's REST API answers.</summary>
    public bool Answers(string name) => IsMember(name) && !Silent.Contains(name);

    /// <summary>Whether a member's PostgreSQL runs.</summary>
    public bool Runs(string name) => _members.TryGetValue(name, out InMemoryMember? member) && member.Runs;

    /// <summary>Whether a member has settings that wait for its restart.</summary>
    public bool Waits(string name) => _members[name].Pending;

    /// <summary>Hands the leader's role to a member that runs; the leader before restarts as its replica.</summary>
    public void Promote(string name)
    {
        string? before = Leader;
        (Leader, _lastLeader) = (name, name);
        record.HandOver(name);
        Timeline++;
        if (before is not null && before != name)
            Restart(before);
    }

    public void Stop(string name) => _members[name].Stop();

    /// <returns>Whether its PostgreSQL runs again.</returns>
    public bool Restart(string name)
    {
        if (Broken.Contains(name))
            _members[name].Stop();
        else
            Start(name, _members[name]);
        return _members[name].Runs;
    }

    /// <summary>Deletes a replica's data and begins to copy it anew.</summary>
    public void Copy(string name)
    {
        _members[name].Stop();
        _members[name].CopiedAt = clock.GetUtcNow() + CopyTime;
        Copies.Add(name);
    }

    /// <summary>Changes the dynamic configuration; what is null goes.</summary>
    public void Patch(JsonObject patch)
    {
        Merge(Dynamic, patch);
        // Without the delay, the replicas replay the WAL that it has held back.
        if (patch["postgresql"]?["parameters"]?["recovery_min_apply_delay"]?.ToString() == "0")
            Work.Backlog.Clear();
        foreach (InMemoryMember member in _members.Values)
            member.Reload(Parameters);
    }

    /// <summary>What somebody wrote into etcd, past the members.</summary>
    public void Replace(JsonObject configuration) => Dynamic = configuration;

    private void Settle(string name, InMemoryMember member)
    {
        if (member.CopiedAt > clock.GetUtcNow())
            return;
        if (member.CopiedAt is not null)
        {
            // What kept it from starting lay in the data that is deleted.
            Broken.Remove(name);
            member.CopiedAt = null;
            Start(name, member);
        }
        if (Broken.Contains(name))
            member.Stop();
        else if (!member.Runs && !Paused)
            Start(name, member);
        member.Reload(Parameters);
    }

    // A leader that cannot start tries on while nobody else could lead. In maintenance mode it gives its role up at once.
    private bool KeepsRole(string leader) => IsMember(leader) && !Paused && !Running.Any();

    private void Elect(string next)
    {
        if (_lastLeader is not null && _lastLeader != next)
        {
            Timeline++;
            Failovers++;
        }
        (Leader, _lastLeader) = (next, next);
    }

    private void Start(string name, InMemoryMember member)
    {
        Starts.Add(name);
        Work.Restart(name);
        member.Start(Parameters, name != Leader && Leader is not null ? _members.GetValueOrDefault(Leader) : null);
    }

    private string State(string name) =>
        _members[name].CopiedAt is not null ? "creating replica"
        : name == Leader && clock.GetUtcNow() < LeaderStartsUntil ? "starting"
        : Runs(name) ? "running"
        : Broken.Contains(name) ? "starting"
        : "stopped";

    private JsonObject View()
    {
        HashSet<string> synchronous = [.. Synchronous];
        JsonObject view = new()
        {
            ["members"] = new JsonArray([
                .. _members.Keys.Where(m => !record.Rejects(m)).Select(m => (JsonNode)Shown(m, synchronous.Contains(m))),
            ]),
        };
        if (Paused)
            view["pause"] = true;
        return view;
    }

    private JsonObject Shown(string name, bool synchronous)
    {
        bool streams = Runs(name) && Leader is not null && (name != Leader || IsStandby);
        JsonObject member = new()
        {
            ["name"] = name,
            ["role"] =
                name == Leader
                    ? IsStandby
                        ? "standby_leader"
                        : "leader"
                    : !synchronous
                        ? "replica"
                        : Mode == "quorum"
                            ? "quorum_standby"
                            : "sync_standby",
            ["state"] = streams ? "streaming" : State(name),
            ["pending_restart"] = Waits(name),
        };
        if (Runs(name))
            member["timeline"] = Timeline;
        if (name != Leader)
        {
            member["lag"] = Runs(name) ? 0 : "unknown";
            member["replay_lag"] = Runs(name) ? Work.Backlog.GetValueOrDefault(name) : "unknown";
        }
        return member;
    }

    private static void Merge(JsonObject into, JsonObject patch)
    {
        foreach ((string key, JsonNode? value) in patch)
        {
            if (value is null)
                into.Remove(key);
            else if (value is JsonObject nested && into[key] is JsonObject there)
                Merge(there, nested);
            else
                into[key] = value.DeepClone();
        }
    }

    private MemberLife Life(string name)
    {
        if (record.Waits(name))
            return new(false, "connection refused by both Patroni and PostgreSQL");
        string role =
            name != Leader ? "replica"
            : IsStandby ? "standby_leader"
            : "primary";
        return new(name == Leader && State(name) == "running", $"{role}, {State(name)}") { Paused = Paused != Unaware.Contains(name) };
    }
}
