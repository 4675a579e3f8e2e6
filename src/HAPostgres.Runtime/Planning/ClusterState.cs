using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// One picture of the swarm and of the cluster that runs on it. It never changes: what follows from it is decided by pure functions, and
/// whoever has to know what became of it looks again. Without a manager that answers there is no picture; a part that nobody
/// asked for is not seen.
/// </summary>
internal sealed partial record ClusterState
{
    public IReadOnlyList<SwarmNode> Nodes { get; init; } = [];

    /// <summary>Of the stack, with how many tasks of each run.</summary>
    public IReadOnlyList<SwarmService> Services { get; init; } = [];

    /// <summary>Of the stack, the newest first.</summary>
    public IReadOnlyList<TaskResponse> Tasks { get; init; } = [];

    /// <summary>Patroni's view.</summary>
    public Observation<ClusterView> Members { get; init; } = Observation.NotYet<ClusterView>();

    /// <summary>Of a standby cluster, beside that of the cluster which it follows; not asked of others.</summary>
    public Observation<FollowedHistory> History { get; init; } = Observation.NotYet<FollowedHistory>();

    /// <summary>How each member of etcd is.</summary>
    public Observation<IReadOnlyList<EtcdView>> Etcd { get; init; } = Observation.NotYet<IReadOnlyList<EtcdView>>();

    /// <summary>What is left to do until etcd has the members that the manifest wants.</summary>
    public Observation<IReadOnlyList<EtcdStep>> EtcdSteps { get; init; } = Observation.NotYet<IReadOnlyList<EtcdStep>>();

    /// <summary>Members of etcd that vote and that its database has as learners.</summary>
    public Observation<IReadOnlyList<string>> StoredAsLearners { get; init; } = Observation.NotYet<IReadOnlyList<string>>();

    /// <summary>Patroni's dynamic configuration.</summary>
    public Observation<JsonObject> Dynamic { get; init; } = Observation.NotYet<JsonObject>();

    /// <summary>What each member's PostgreSQL runs with.</summary>
    public Observation<ServerSettings> Settings { get; init; } = Observation.NotYet<ServerSettings>();

    /// <summary>The leader's collations, archive queue and transaction ages.</summary>
    public Observation<DatabaseFacts> Database { get; init; } = Observation.NotYet<DatabaseFacts>();

    public Observation<IReadOnlyList<PoolerState>> Poolers { get; init; } = Observation.NotYet<IReadOnlyList<PoolerState>>();

    /// <summary>Whether the ports that clients use answer.</summary>
    public Observation<IReadOnlyList<PortResult>> Ports { get; init; } = Observation.NotYet<IReadOnlyList<PortResult>>();

    /// <summary>What the repositories hold; not asked where the cluster has none.</summary>
    public Observation<BackupReport> Backups { get; init; } = Observation.NotYet<BackupReport>();

    /// <summary>What the server has of the roles and databases of the manifest.</summary>
    public Observation<DeclaredObjects> Objects { get; init; } = Observation.NotYet<DeclaredObjects>();

    /// <summary>What its containers show to others, and whom they trust.</summary>
    public Observation<IReadOnlyList<ClusterCertificate>> Certificates { get; init; } =
        Observation.NotYet<IReadOnlyList<ClusterCertificate>>();

    // The following parts are read for a plan or a diagnosis, starting with StateReader.StackAsync.

    /// <summary>The specifications of <see cref="Services"/>, with networks and secrets by name.</summary>
    public IReadOnlyList<ServiceSpec> Specs { get; init; } = [];

    /// <summary>All networks of the swarm, and the bridge of its hosts, by name.</summary>
    public IReadOnlyDictionary<string, NetworkResponse> Networks { get; init; } = new Dictionary<string, NetworkResponse>();

    /// <summary>Names of the configs that carry the stack's label.</summary>
    public IReadOnlySet<string> StackConfigs { get; init; } = new HashSet<string>();

    /// <summary>The contents of the configs that the stack's services mount, by name.</summary>
    public IReadOnlyDictionary<string, byte[]> MountedConfigs { get; init; } = new Dictionary<string, byte[]>();

    /// <summary>Names of the configs that records of earlier deployments need: a rollback mounts them again.</summary>
    public IReadOnlySet<string> RecordedConfigs { get; init; } = new HashSet<string>();

    /// <summary>Names of all configs.</summary>
    public IReadOnlySet<string> Configs { get; init; } = new HashSet<string>();

    /// <summary>Names of all secrets.</summary>
    public IReadOnlySet<string> Secrets { get; init; } = new HashSet<string>();

    /// <summary>Whether the proxies showed nothing of the cluster, so that its members were asked from inside.</summary>
    public bool PortsFailed { get; init; }

    /// <summary>Of the last deployment, finished or not.</summary>
    public DeploymentRecord? LastRecord { get; init; }

    /// <summary>Whether any deployment has been completed.</summary>
    public bool HasRun { get; init; }

    /// <summary>What was deployed last; null while that is unfinished: what differs from it then is not somebody's hand.</summary>
    public DesiredState? Deployed => LastRecord is { Done: true } last ? last.State : null;

    /// <summary>
    /// The topologies that the running services come from: one, or two where a deployment was interrupted; none where nothing tells.
    /// </summary>
    public IReadOnlyList<ClusterTopology> DeployedTopologies { get; init; } = [];

    /// <summary>Topologies with the access that is still to be revoked, although no deployed topology declares it.</summary>
    public IReadOnlyList<ClusterTopology> Unrevoked { get; init; } = [];

    /// <summary>The topologies whose roles and databases the server may have.</summary>
    public IReadOnlyList<ClusterTopology> FormerTopologies => [.. DeployedTopologies, .. Unrevoked];

    /// <summary>Which of the topologies could not be read, with the reason.</summary>
    public IReadOnlyList<string> UnseenTopologies { get; init; } = [];

    /// <summary>What the databases use; asked only where <see cref="LostPackages"/> has some.</summary>
    public Observation<IReadOnlyList<PackageUse>> PackageUse { get; init; } =
        Observation.NotSeen<IReadOnlyList<PackageUse>>("no member is running");

    /// <summary>Certificates that expire soon or have outdated names, and that this machine can replace.</summary>
    public Observation<IReadOnlyList<Change>> Renewals { get; init; } = Observation.Seen<IReadOnlyList<Change>>([]);

    /// <summary>Warnings about certificates with outdated names that this machine cannot replace.</summary>
    public IReadOnlyList<string> CertificateNotes { get; init; } = [];

    /// <summary>The command that creates the missing secrets and labels.</summary>
    public string SetupCommand { get; init; } = "setup";

    /// <summary>Whether roles and databases stay as they are: what a rollback returns to had those that it needs.</summary>
    public bool KeepsObjects { get; init; }

    public bool IsRollback { get; init; }

    public ServiceSpec? Spec(string name) => Specs.FirstOrDefault(s => s.Name == name);

    /// <summary>Whether the cluster itself was asked: it is not where nobody is there, as the managers know.</summary>
    public bool IsAsked => Members.IsAsked;

    /// <summary>Of what a plan rests on, what could not be read, with the reason.</summary>
    public IReadOnlyList<string> Unseen =>
        !IsAsked
            ? []
            :
            [
                .. Dynamic.Unseen("Patroni's dynamic configuration"),
                .. Members.Unseen("Patroni members"),
                .. Settings.Unseen("member settings"),
                .. Settings.IsSeen(out ServerSettings? settings, out _)
                    ? settings
                        .Unseen.OrderBy(static s => s.Key, StringComparer.Ordinal)
                        .Select(static s => $"settings of {s.Key}: {s.Value}")
                    : [],
                .. EtcdSteps.Unseen("etcd members"),
                .. Objects.Unseen(DeclaredObjects.Name),
            ];

    /// <summary>
    /// What the order of members cannot do without, and could not be read. A replica that does not answer is no hindrance.
    /// </summary>
    public IReadOnlyList<string> UnseenForOrder =>
        !IsAsked
            ? ["no member is running"]
            :
            [
                .. Dynamic.Unseen("Patroni's dynamic configuration"),
                .. Members.Unseen("Patroni members"),
                .. Settings.Unseen("member settings"),
                .. Leader is { } leader && Settings.IsSeen(out ServerSettings? settings, out _) && !settings.Members.ContainsKey(leader)
                    ? [$"settings of the leader {leader}: {settings.Unseen.GetValueOrDefault(leader, "no response")}"]
                    : Array.Empty<string>(),
            ];

    /// <summary>Null where nobody leads, or where that was not seen.</summary>
    private string? Leader => Members.IsSeen(out ClusterView? view, out _) ? view.Leader?.Name : null;

    /// <summary>What the leader's PostgreSQL runs with; null where it is not known.</summary>
    public string? OfLeader(string setting) =>
        Leader is { } leader
        && Settings.IsSeen(out ServerSettings? settings, out _)
        && settings.Members.TryGetValue(leader, out var all)
        && all.TryGetValue(setting, out var value)
            ? value.Value
            : null;

    /// <summary>What the cluster said, with what the managers know in a newer picture.</summary>
    public ClusterState WithSwarmOf(ClusterState newer) =>
        this with
        {
            Nodes = newer.Nodes,
            Services = newer.Services,
            Tasks = newer.Tasks,
        };

    /// <summary>Whether 'stop' has stopped any of them: a cluster that serves has all.</summary>
    public bool IsStopped => Services.Any(StoppedService.Is);

    /// <summary>Counts the tasks of a service. If the service does not exist, the counts are zero.</summary>
    public ServiceState Service(string name)
    {
        SwarmService? service = Services.FirstOrDefault(s => s.Spec!.Name == name);
        TaskResponse? newest = Tasks.FirstOrDefault(t =>
            service is not null && t.ServiceID == service.ID && t.DesiredState is TaskState.Running or TaskState.Ready
        );
        return new ServiceState(
            name,
            service is null ? 0 : CountRunning(service),
            (int)(service?.ServiceStatus?.DesiredTasks ?? 0),
            newest is null ? "no task" : TaskFailure.Describe(newest)
        );
    }

    /// <summary>Whether too few etcd members have a running task to form a quorum.</summary>
    public bool IsEtcdDown(ClusterTopology topology)
    {
        DeployedMember[] members = [.. MemberServices.Of(topology, Services).Where(static m => m.Kind == MemberKind.Etcd)];
        int size = Math.Max(members.Length, DeployedTopologies is [var deployed] ? deployed.Etcd.Members.Count : 0);
        return 2 * members.Count(static m => m.Service.ServiceStatus?.RunningTasks > 0) <= size;
    }

    /// <summary>Whether a task of any member of Patroni runs.</summary>
    public bool MembersRun(ClusterTopology topology) =>
        Services.Any(s => s.ServiceStatus?.RunningTasks > 0 && ServiceKinds.Of(topology, s.Spec!.Name!) == ServiceKind.Patroni);

    /// <summary>
    /// Swarm counts the last task of a lost node as running, which would hide a failed task on another node. Such a task counts only while
    /// its replacement has no node, because the state of that instance is then unknown.
    /// </summary>
    private int CountRunning(SwarmService service)
    {
        TaskResponse[] tasks = [.. TasksOf(service)];
        int stale = tasks.Count(t =>
            t is { Status.State: TaskState.Running, DesiredState: > TaskState.Running } && Nodes.Any(n => !n.Ready && n.Id == t.NodeID)
        );
        int unplaced = tasks.Count(static t => t is { NodeID: null or "", DesiredState: TaskState.Ready or TaskState.Running });
        return (int)(service.ServiceStatus?.RunningTasks ?? 0) - Math.Max(0, stale - unplaced);
    }
}
