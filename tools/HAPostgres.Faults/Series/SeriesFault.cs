namespace HAPostgres.Faults.Series;

/// <summary>A way to break one host, or a container on it, that needs no whole cluster to begin with.</summary>
/// <param name="Heal">Null for what is over as soon as it has happened.</param>
internal sealed record SeriesFault(string Name, Func<SeriesHost, Task> Inject, Func<SeriesHost, Task>? Heal = null)
{
    /// <summary>It affects only a replica, so it is not in <see cref="All"/>.</summary>
    public static SeriesFault Slowed { get; } =
        new("replication slowed", static host => host.SlowReplication(), static host => host.FreeReplication());

    public static SeriesFault StoppedDuringLoad { get; } =
        new("member stopped during a bulk load", static host => host.StopDuringLoad(), static host => host.StartMember());

    /// <summary>Its duration is close to <c>leaderSilenceTimeout</c>, so the host can return at any stage of a failover.</summary>
    public static SeriesFault ShortCut { get; } =
        new("host cut off briefly", static host => host.Lab.Cut(host.Name), static host => host.Lab.Heal(host.Name));

    /// <summary>The faults of a whole host. They can outlast a leader's lock.</summary>
    public static IReadOnlyList<SeriesFault> OfHosts { get; } =
    [
        new("host cut off", static host => host.Lab.Cut(host.Name), static host => host.Lab.Heal(host.Name)),
        new("host without power", static host => host.Lab.KillEngine(host.Name), static host => host.Lab.StartEngine(host.Name)),
    ];

    public static IReadOnlyList<SeriesFault> All { get; } =
    [
        .. OfHosts,
        ShortCut,
        new("PostgreSQL's container frozen", static host => host.Docker("pause", host.PatroniMember), static host => host.Thaw()),
        StoppedDuringLoad,
        new("PostgreSQL's container killed", static host => host.Docker("kill", host.PatroniMember)),
        new("etcd's container frozen", static host => host.Docker("pause", host.EtcdMember), static host => host.Thaw()),
        new("etcd's container killed", static host => host.Docker("kill", host.EtcdMember)),
        new("etcd's task replaced", static host => host.Replace(host.EtcdMember)),
    ];
}
