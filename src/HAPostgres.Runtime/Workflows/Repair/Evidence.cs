using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>What is known about a cluster that may be down. A part that was not read, or could not be read, shows no fault.</summary>
/// <param name="Deployed">The topology of the services, which may differ from the manifest.</param>
internal sealed record Evidence(ClusterTopology Deployed, ClusterState State, IReadOnlyList<UnfinishedOperation> Unfinished)
{
    public Observation<ServerAccess[]> Access { get; init; } = Observation.NotYet<ServerAccess[]>();

    /// <summary>Patroni's dynamic configuration as stored in etcd; empty if the key does not exist.</summary>
    public Observation<string> Configuration { get; init; } = Observation.NotYet<string>();

    /// <summary>The hosts that could be inspected, by their name in the manifest.</summary>
    public IReadOnlyDictionary<string, HostState> Hosts { get; init; } = new Dictionary<string, HostState>();

    /// <summary>The last fatal log message of each failing service, by its name in the stack.</summary>
    public IReadOnlyDictionary<string, string> Errors { get; init; } = new Dictionary<string, string>();

    public ClusterView? View => State.Members.IsSeen(out ClusterView? view, out _) ? view : null;

    public IReadOnlyList<ServerAccess> Servers => Access.IsSeen(out ServerAccess[]? servers, out _) ? servers : [];

    public string ConfigurationKey => $"{Deployed.Patroni.Namespace}/{Deployed.Patroni.Scope}/config";

    /// <summary>Whether the members are stopped on purpose.</summary>
    public bool IsOffline => State.IsStopped || Unfinished.Any(Conflicts.IsOffline);

    /// <summary>Whether the cluster has been bootstrapped.</summary>
    public bool HasRun => State.LastRecord is { Done: true } or { Number: > 1 };

    /// <summary>Whether a configuration file rejects writes although the manifest does not.</summary>
    public bool IsReadOnly(ServerAccess server) =>
        server.ReadOnly && Deployed.Postgres.FindParameter("default_transaction_read_only") is null;

    public bool IsImpaired(ServerAccess server) =>
        server is { Error: not null, WrongPasswords: [] } || server.CommitsWait || IsReadOnly(server);

    public IEnumerable<DeployedMember> Members(MemberKind kind) =>
        MemberServices.Of(Deployed, State.Services).Where(m => m.Kind == kind && !m.IsFenced);

    /// <returns>The newest first.</returns>
    public IEnumerable<TaskResponse> TasksOf(SwarmService service) => State.Tasks.Where(t => t.ServiceID == service.ID);

    public static bool LacksTasks(SwarmService service) => service.ServiceStatus is { } status && status.RunningTasks < status.DesiredTasks;

    /// <summary>Whether Patroni reports that the member is the running leader or a streaming replica.</summary>
    public bool Serves(string member) =>
        View is { } view && view.Members.Any(m => m.Name == member && (m == view.ServingLeader || m.Streams(Deployed.Postgres.Version)));

    /// <summary>The ready node that probably is this host, even if it has lost its labels or has joined the swarm again.</summary>
    public SwarmNode? NodeOf(string host)
    {
        string? last = Members(MemberKind.Patroni)
            .Where(m => m.Host == host)
            .SelectMany(m => TasksOf(m.Service))
            .FirstOrDefault(static t => t.NodeID is { Length: > 0 })
            ?.NodeID;
        SwarmNode? known =
            State.Nodes.FirstOrDefault(n => NodeLabels.IsHost(Deployed, host, n)) ?? State.Nodes.FirstOrDefault(n => n.Id == last);
        return known is { Ready: true } ? known : State.Nodes.FirstOrDefault(n => n.Ready && n.Hostname == (known?.Hostname ?? host));
    }

    public DirectoryState? DirectoryOf(DeployedMember member) =>
        Hosts.GetValueOrDefault(member.Host)?.Directories.FirstOrDefault(d => d.Path == member.Data);
}
