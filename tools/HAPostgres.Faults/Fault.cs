using HAPostgres.Faults.Running;

namespace HAPostgres.Faults;

/// <summary>One way to break a cluster, and the way back.</summary>
internal sealed record Fault
{
    /// <summary>Longer than <c>ttl</c> plus <c>loopWait</c>, so that a lock that is not renewed would expire.</summary>
    public static TimeSpan BeyondLease { get; } = TimeSpan.FromSeconds(30);

    /// <summary>As it is typed.</summary>
    public required string Name { get; init; }

    /// <summary>The row's title.</summary>
    public required string What { get; init; }

    /// <summary>For the page: what the cluster does, and which settings decide how long it takes.</summary>
    public required string Explanation { get; init; }

    /// <summary>What has to be there before the first client comes; it is disposed of after the last one. Null for nothing.</summary>
    public Func<Scene, Task<IAsyncDisposable>>? Prepare { get; init; }

    public required Func<Scene, Task> Inject { get; init; }

    /// <summary>Undoes what does not pass by itself. Runs after a failed or interrupted injection, too.</summary>
    public Func<Scene, Task> Heal { get; init; } = static _ => Task.CompletedTask;

    /// <summary>From the injection to the healing.</summary>
    public TimeSpan Hold { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether the fault is healed before <see cref="Hold"/> has passed if the clients have resumed on a new leader.</summary>
    public bool EndsAfterFailover { get; init; }

    /// <summary>Whether the run fails if the leader or its timeline changes.</summary>
    public bool KeepsLeader { get; init; }

    /// <summary>Where etcd's leader must be when the fault is injected.</summary>
    public EtcdPlacement EtcdLeader { get; init; }

    /// <summary>Whether <see cref="Heal"/> ends the fault; otherwise it is over as soon as it has happened.</summary>
    public bool Lasts { get; init; }

    /// <summary>Whether each run records a <see cref="Timelines.Timeline"/>.</summary>
    public bool HasTimeline { get; init; }

    /// <summary>The hosts in whose networks the inner writers live.</summary>
    public Func<Scene, string[]> Suffers { get; init; } = static scene => [scene.Leader];

    /// <summary>Whether the fault stops a pooler or proxy of the clients, which then need the other hosts.</summary>
    public bool HitsClientHost { get; init; }

    /// <summary>The fault of <see cref="RecoveryEstimate"/> whose computed time is its upper limit; null where none is computed.</summary>
    public string? Estimate { get; init; }

    /// <summary>The clients that the computed time is held against.</summary>
    public Port Compared { get; init; } = Port.Pool;

    /// <summary>What clients need where the cluster needs no time: for a pause of the machine, or to connect to another host.</summary>
    public TimeSpan ClientsShare { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The host list of the clients that measure the ports: one host that the fault does not hit, or else all hosts.</summary>
    /// <param name="hosts">All hosts, beginning with the leader's.</param>
    /// <param name="hit">The result of <see cref="Suffers"/>.</param>
    public string[] MeasuredHosts(string[] hosts, string[] hit) =>
        !HitsClientHost && hosts.Except(hit).FirstOrDefault() is { } survivor ? [survivor] : hosts;
}

internal enum EtcdPlacement
{
    Anywhere,
    OnLeaderHost,
    OnReplicaHost,
}

/// <summary>What is measured apart: a port, with sessions that stay open or with new ones.</summary>
internal enum Port
{
    Pool,
    Primary,
    NewPool,
    NewPrimary,
    Replicas,

    /// <summary>HAPostgres.Client on port 6432, with the leader's host first in its list.</summary>
    Client,
}
