using HAPostgres.Artifacts.Compose;
using HAPostgres.Estimates;

namespace HAPostgres.Artifacts.Stack;

/// <summary>What the kinds of service have in common.</summary>
internal static class ServiceParts
{
    /// <summary>The variable by which pgBackRest knows which stanza is meant.</summary>
    public const string Stanza = "PGBACKREST_STANZA";

    /// <summary>To drop: every image runs as a plain user and needs none.</summary>
    public static readonly List<string> AllCapabilities = ["ALL"];

    /// <summary>
    /// Closes a connection whose peer acknowledges no data after 13 s instead of 15 minutes, which releases the peer's locks. If the peer
    /// had paused its reading, that takes up to 39 s, and the next higher value would take 90 s. Unlike TCP_USER_TIMEOUT, this setting
    /// does not affect a paused reader that still responds.
    /// </summary>
    public static readonly OrderedDictionary<string, string> DeadPeerTimeout = new() { ["net.ipv4.tcp_retries2"] = "5" };

    public static readonly TimeSpan StopGracePeriod = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Without a limit: a member that cannot start yet keeps trying. Without a delay, whose default is 5 s: it would be part of every
    /// failover after a killed container, whose member holds the leader's lock until it is back. Swarm alone needs 2 s for a new container.
    /// </summary>
    private static readonly ComposeRestartPolicy s_restart = new() { Condition = "any", Delay = TimeSpan.Zero };

    /// <summary>
    /// One task at a time, the old one gone before the new one starts: host ports and data directories belong to one task only.
    /// </summary>
    private static readonly ComposeUpdate s_update = new()
    {
        Monitor = TimeSpan.FromSeconds(30),
        Parallelism = 1,
        // By default, Npgsql avoids a failed host for 10 s. With this delay, it reuses the first of three poolers before the last stops.
        Delay = TimeSpan.FromSeconds(3),
        Order = "stop-first",
        FailureAction = "pause",
    };

    /// <summary>The secrets of a kind of service, readable for its user alone.</summary>
    /// <param name="repository">Of a repository's service: its name, since none gets the credentials of another one.</param>
    public static List<ComposeFileMount> Secrets(ClusterTopology topology, ServiceRole role, string? repository = null) =>
        [
            .. topology
                .Secrets.Where(s =>
                    s.MountedBy.Contains(role) && (role != ServiceRole.Backup || s.Repository is null || s.Repository == repository)
                )
                .Select(static s => Mount(s.Key, s.Target, UnixFileMode.UserRead)),
        ];

    public static ComposeFileMount Mount(ConfigFile config) =>
        Mount(config.Key, config.Target, UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead);

    private static ComposeFileMount Mount(string source, string target, UnixFileMode mode) =>
        new()
        {
            Source = source,
            Target = target,
            Uid = "999",
            Gid = "999",
            Mode = mode,
        };

    /// <summary>On every host: the routing mesh drops connections that are idle for 900 s and hides the client's address.</summary>
    public static ComposePort Port(int target, int published) =>
        new()
        {
            Target = (uint)target,
            Published = (uint)published,
            Protocol = "tcp",
            Mode = "host",
        };

    /// <summary>Networks in which the service has its full name, the one that certificates are for.</summary>
    public static OrderedDictionary<string, ComposeServiceNetwork> Named(
        ClusterTopology topology,
        string service,
        params string[] networks
    ) => new(networks.Select(n => KeyValuePair.Create(n, new ComposeServiceNetwork { Aliases = [$"{service}.{topology.Domain}"] })));

    public static ComposeLogging Logging(ClusterTopology topology) =>
        new()
        {
            Driver = "json-file",
            Options = new()
            {
                // Docker's own spelling of sizes ends in a single letter.
                ["max-size"] = topology.Logging.MaxSize.ToString().TrimEnd('B').ToLowerInvariant(),
                ["max-file"] = FormattableString.Invariant($"{topology.Logging.MaxFiles}"),
            },
        };

    /// <summary>
    /// Asks whether the process is alive, never for a quorum: a cluster without quorum is not healed by killing its members.
    /// </summary>
    /// <param name="patience">Time without an answer until Swarm replaces the task.</param>
    public static ComposeHealthcheck Healthcheck(Duration patience, Duration start) =>
        Healthcheck(patience, start, interval: Duration.FromSeconds(10));

    /// <summary>Of what only watches the cluster: the engine spends more on a check every 10 s than the exporters on their work.</summary>
    public static ComposeHealthcheck RareHealthcheck(Duration start) =>
        Healthcheck(patience: Duration.FromSeconds(60), start, interval: Duration.FromSeconds(30));

    /// <summary>Multiplies the limits of the health check and of the image's own programs.</summary>
    public static ComposeService ForSlowHosts(ComposeService service, int scale) =>
        service with
        {
            Environment = new(service.Environment ?? []) { [TimeScale.Variable] = FormattableString.Invariant($"{scale}") },
            Healthcheck = service.Healthcheck with
            {
                // At the usual rate, the checks alone can occupy a slow host.
                Interval = service.Healthcheck.Interval * scale,
                Retries = Math.Max(3, (service.Healthcheck.Retries + scale - 1) / scale),
                Timeout = service.Healthcheck.Timeout * scale,
                StartPeriod = service.Healthcheck.StartPeriod * scale,
                StartInterval = service.Healthcheck.StartInterval * scale,
            },
        };

    private static ComposeHealthcheck Healthcheck(Duration patience, Duration start, Duration interval) =>
        new()
        {
            Test = ["CMD", "/usr/local/bin/healthcheck"],
            Interval = interval.TimeSpan,
            Timeout = TimeSpan.FromSeconds(5),
            Retries = (patience.Seconds + interval.Seconds - 1) / interval.Seconds,
            StartPeriod = start.TimeSpan,
            // Swarm counts a task as running, and gives it its DNS name, only after the first that passes: an update waits for that.
            StartInterval = TimeSpan.FromSeconds(1),
        };

    /// <summary>
    /// Enough for the threads of etcd, HAProxy and PgBouncer, which have about one for each processor of their host, and for a shell beside
    /// them. A limit only stops a program that starts processes without end before the host has no more.
    /// </summary>
    public const int ProxyPids = 2048;

    /// <summary>
    /// Memory that stands in for a directory of the read-only root file system: sockets, small files, here-documents of bash.
    /// </summary>
    public static ComposeMount Scratch(string directory) => ComposeMount.Memory(directory, 16L << 20);

    /// <summary>One task on the one host that holds the member's data.</summary>
    /// <param name="pids">The most processes and threads.</param>
    public static ComposeDeploy Pinned(string label, string host, ResourceTopology resources, int pids) =>
        Deploy("replicated", 1, $"{label} == {host}", resources, pids);

    /// <summary>One task on any host that carries the label: where a host is lost, Swarm starts it on another.</summary>
    /// <param name="pids">The most processes and threads.</param>
    public static ComposeDeploy Anywhere(string label, ResourceTopology resources, int pids) =>
        Deploy("replicated", 1, $"{label} == true", resources, pids);

    /// <summary>One task on every host that carries the label.</summary>
    /// <param name="pids">The most processes and threads.</param>
    public static ComposeDeploy OnEvery(string label, ResourceTopology resources, int pids) =>
        Deploy("global", null, $"{label} == true", resources, pids);

    private static ComposeDeploy Deploy(string mode, ulong? replicas, string label, ResourceTopology resources, int pids) =>
        new()
        {
            Mode = mode,
            Replicas = replicas,
            // Names resolve to the tasks' addresses: a database's connections do not belong behind a virtual one.
            EndpointMode = "dnsrr",
            Placement = new() { Constraints = [$"node.labels.{label}"] },
            Resources = new()
            {
                Limits = new()
                {
                    Cpus = resources.CpuLimit,
                    Memory = new(resources.MemoryLimit.Bytes),
                    Pids = pids,
                },
                Reservations = new() { Cpus = resources.CpuReservation, Memory = new(resources.MemoryReservation.Bytes) },
            },
            RestartPolicy = s_restart,
            UpdateConfig = s_update,
            RollbackConfig = s_update,
        };

    /// <summary>
    /// Docker's default differs from host to host, and may be 1024. No more than what is needed: an engine that may not raise its
    /// own hard limit refuses to start the container.
    /// </summary>
    public static OrderedDictionary<string, ComposeLimit> OpenFiles(long needed) =>
        new()
        {
            ["nofile"] = new() { Soft = needed, Hard = needed },
        };
}
