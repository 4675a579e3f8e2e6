using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>The parts that are read only for a diagnosis, and the facts that several rules derive.</summary>
internal sealed partial record ClusterState
{
    public DateTimeOffset At { get; init; } = DateTimeOffset.UtcNow;

    public LocalFacts? Local { get; init; }

    public Observation<IReadOnlyList<UnfinishedOperation>> Unfinished { get; init; } =
        Observation.NotYet<IReadOnlyList<UnfinishedOperation>>();

    public Observation<ServerAccess[]> Access { get; init; } = Observation.NotYet<ServerAccess[]>();

    public Observation<Readings<MemberWork>> Work { get; init; } = Observation.NotYet<Readings<MemberWork>>();

    public Observation<ClusterRecord> Record { get; init; } = Observation.NotYet<ClusterRecord>();

    /// <summary>By the service's name in the stack.</summary>
    public Observation<Dictionary<string, LogError>> Errors { get; init; } = Observation.NotYet<Dictionary<string, LogError>>();

    /// <summary>The errors by host name.</summary>
    public Observation<Dictionary<string, string>> PoolerLogins { get; init; } = Observation.NotYet<Dictionary<string, string>>();

    /// <summary>By the host's name in the manifest.</summary>
    public Dictionary<string, Observation<HostFacts>> Hosts { get; init; } = [];

    /// <summary>By the host that sent the packets.</summary>
    public Dictionary<string, Observation<OverlayProbe.Path[]>> Overlay { get; init; } = [];

    /// <summary>It is read with <see cref="Hosts"/>.</summary>
    public Observation<int> DataPathPort { get; init; } = Observation.NotYet<int>();

    public Observation<Readings<MemberActivity>> Activity { get; init; } = Observation.NotYet<Readings<MemberActivity>>();

    /// <summary>One element for each running member, pooler and proxy.</summary>
    public Observation<Rejection[]>[] Rejections { get; init; } = [];

    public Observation<Upkeep> Upkeep { get; init; } = Observation.NotYet<Upkeep>();

    public Observation<IReadOnlyList<ImageUpdates>> Updates { get; init; } = Observation.NotYet<IReadOnlyList<ImageUpdates>>();

    public IReadOnlyList<Check> Tests { get; init; } = [];

    public IEnumerable<HostFacts> KnownHosts => Hosts.Values.Select(static h => h.Known).OfType<HostFacts>();

    /// <summary>Whether the members are stopped on purpose.</summary>
    public bool IsOffline => IsStopped || Unfinished.Known?.Any(Conflicts.IsOffline) == true;

    /// <summary>If Patroni cannot be read, the mode that a member has saved counts.</summary>
    public bool IsPaused => Members.Known?.Paused ?? KnownHosts.Any(static h => h.Directories.Any(static d => d.Paused == true));

    /// <summary>During a CA rotation, ca.crt has two certificates. It is usable while either is valid.</summary>
    public IEnumerable<ClusterCertificate> Mounted =>
        (Certificates.Known ?? []).GroupBy(static c => (c.File, c.Secret)).Select(static g => g.MaxBy(static c => c.Ends)!);

    public bool IsTlsDown => Mounted.Any(c => c.HasEnded(At) && ClusterCertificate.Vital.Contains(c.File));

    public IEnumerable<SwarmService> Incomplete => Services.Where(s => CountRunning(s) < (int?)s.ServiceStatus?.DesiredTasks);

    public IEnumerable<string> HostsWithoutImages =>
        from node in Nodes
        where node.Ready && Incomplete.Any(s => TaskFailure.IsImageMissing(LastTask(s, node, TaskState.Starting)?.Status?.Err ?? ""))
        select node.Hostname;

    /// <summary>The topology of the services, which may differ from the manifest.</summary>
    public ClusterTopology Running(ClusterTopology manifest) => DeployedTopologies is [var deployed] ? deployed : manifest;

    /// <summary>The members that no operation keeps stopped.</summary>
    public DeployedMember[] Active(ClusterTopology topology, MemberKind kind = MemberKind.Patroni) =>
        MemberServices.Active(topology, Services, kind);

    /// <summary>The etcd members that cannot run with their volumes, by name.</summary>
    public Dictionary<string, EtcdExit> EtcdExits(ClusterTopology topology) =>
        Active(topology, MemberKind.Etcd)
            .Select(m => (m.Name, Exit: Runtime.Etcd.EtcdExits.Of(m.Service.UpdatedAt, TasksOf(m.Service))))
            .Where(static m => m.Exit is not null)
            .ToDictionary(static m => m.Name, static m => m.Exit!.Value);

    public IEnumerable<TaskResponse> TasksOf(SwarmService service) => Tasks.Where(t => t.ServiceID == service.ID);

    public TaskResponse? LastTask(SwarmService service, SwarmNode node, TaskState reached) =>
        TasksOf(service).FirstOrDefault(t => t.NodeID == node.Id && t.Status?.State >= reached);

    /// <summary>The host names of a service's containers, by their addresses in all networks.</summary>
    public Dictionary<string, string> HostsByAddress(ClusterTopology topology, string service)
    {
        var hosts =
            from task in Services.Where(s => s.Spec?.Name == $"{topology.Name}_{service}").SelectMany(TasksOf)
            where task.DesiredState == TaskState.Running
            from address in (task.NetworksAttachments ?? []).SelectMany(static n => n.Addresses ?? [])
            select (Address: address.Split('/')[0], Nodes.FirstOrDefault(n => n.Id == task.NodeID)?.Hostname ?? "");
        return hosts.DistinctBy(static h => h.Address).ToDictionary();
    }

    public ServerAccess? Server(string member) => Access.Known?.FirstOrDefault(s => s.Name == member);

    /// <summary>Whether Patroni reports that the member is the running leader or a streaming replica.</summary>
    public bool Serves(ClusterTopology topology, string member) =>
        Members.Known is { } view
        && view.Members.Any(m => m.Name == member && (m == view.ServingLeader || m.Streams(topology.Postgres.Version)));

    /// <summary>The ready node that probably is this host, even if it has lost its labels or has joined the swarm again.</summary>
    public SwarmNode? NodeOf(ClusterTopology topology, string host)
    {
        var tasks = Active(topology).Where(m => m.Host == host).SelectMany(m => TasksOf(m.Service));
        string? last = tasks.FirstOrDefault(static t => t.NodeID is { Length: > 0 })?.NodeID;
        SwarmNode? known = Nodes.FirstOrDefault(n => NodeLabels.IsHost(topology, host, n)) ?? Nodes.FirstOrDefault(n => n.Id == last);
        return known is { Ready: true } ? known : Nodes.FirstOrDefault(n => n.Ready && n.Hostname == (known?.Hostname ?? host));
    }

    public DirectoryState? Directory(string host, string path) =>
        Hosts.GetValueOrDefault(host)?.Known?.Directories.FirstOrDefault(d => d.Path == path);
}
