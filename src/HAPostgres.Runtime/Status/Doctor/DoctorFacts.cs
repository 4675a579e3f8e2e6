using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>What only <c>doctor</c> reads: the hosts, this machine and the swarm's settings. The rest is in ClusterState.</summary>
internal sealed record DoctorFacts
{
    public required DateTimeOffset At { get; init; }

    /// <summary>How often nodes report to the managers; null where that is not known.</summary>
    public TimeSpan? Heartbeat { get; init; }

    /// <summary>How many tasks the managers keep of each that they replace; null where that is not known.</summary>
    public long? TaskHistory { get; init; }

    public IReadOnlyList<string> SecretNames { get; init; } = [];

    public IReadOnlyList<OutdatedMount> OutdatedMounts { get; init; } = [];

    /// <summary>One-shot services that no living program waits for.</summary>
    public IReadOnlyList<string> Leftovers { get; init; } = [];

    public IReadOnlyList<(string Node, Observation<HostFacts> Look)> Hosts { get; init; } = [];

    /// <summary>Secrets on this machine that others on it may read, with their modes.</summary>
    public IReadOnlyList<(string Path, string Mode)> ExposedSecrets { get; init; } = [];

    /// <summary>Ports of the swarm itself that answer this machine although it is none of its hosts.</summary>
    public IReadOnlyList<OpenPort> OpenPorts { get; init; } = [];

    /// <summary>Running images that lack security updates.</summary>
    public Observation<IReadOnlyList<ImageUpdates>> Updates { get; init; } = Observation.NotYet<IReadOnlyList<ImageUpdates>>();

    /// <summary>Images that were asked for their security updates just now and got no answer, each with the reason.</summary>
    public IReadOnlyList<string> UnseenUpdates { get; init; } = [];

    public Observation<IReadOnlyList<UnfinishedOperation>> Unfinished { get; init; } =
        Observation.NotYet<IReadOnlyList<UnfinishedOperation>>();

    /// <summary>Whether the other checks were skipped, because a fault must be repaired first.</summary>
    public bool IsPartial { get; init; }

    public IReadOnlyList<Fault> Faults { get; init; } = [];

    /// <summary>These are causes only if there is no other cause.</summary>
    public IReadOnlyList<Fault> StartupFaults { get; init; } = [];

    /// <summary>The patch that would revert manual changes of the dynamic configuration.</summary>
    public JsonObject Drift { get; init; } = [];

    /// <summary>Logins at the leader and at the poolers that failed, each with the reason.</summary>
    public IReadOnlyList<string> FailedLogins { get; init; } = [];

    /// <summary>What could not be read, and why.</summary>
    public IEnumerable<string> Unseen =>
        [
            .. Hosts.SelectMany(static h => h.Look.Unseen(h.Node)),
            .. FailedLogins,
            .. Updates.Failed("security updates"),
            .. UnseenUpdates,
            .. Unfinished.Failed(UnfinishedOperation.Subject),
        ];
}

/// <param name="Kernel">Settings by name.</param>
/// <param name="ClockSkew">How far the clock is outside of the time in which it was read, in seconds; negative when it is behind.</param>
internal sealed record HostFacts(string Node, IReadOnlyList<DiskUse> Disks, IReadOnlyDictionary<string, string> Kernel, double ClockSkew)
{
    /// <summary>Other hosts that did not answer this one at the port that etcd's members publish, and the port.</summary>
    public IReadOnlyList<(string Node, string Port)> SilentPeers { get; init; } = [];
}

/// <param name="Space">Percent in use.</param>
/// <param name="Inodes">Percent in use; null where the file system does not count them.</param>
internal sealed record DiskUse(string Path, int Space, int? Inodes);
