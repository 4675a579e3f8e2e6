using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Decides which cause can explain which symptom. The cause must affect the symptom's area, and must reach its place.</summary>
internal sealed class Causes(ClusterTopology deployed, ClusterState state)
{
    private readonly IReadOnlyList<DeployedMember> _members = MemberServices.Of(deployed, state.Services);

    [Flags]
    private enum Area
    {
        Swarm = 1,
        Certificates = 1 << 1,

        /// <summary>The tasks of services other than members.</summary>
        Services = 1 << 2,
        Etcd = 1 << 3,

        /// <summary>The members' tasks, the leader and replication.</summary>
        Members = 1 << 4,
        Settings = 1 << 5,

        /// <summary>Logins and queries, including those of the diagnosis.</summary>
        Clients = 1 << 6,

        FromMembers = Members | Clients,
        FromEtcd = Etcd | FromMembers,
        FromServices = Services | FromEtcd,
    }

    public bool CanExplain(Finding cause, Finding symptom) =>
        WorkCauses.CanExplain(cause, symptom, state) ?? (EffectsOf(cause).HasFlag(AreaOf(symptom)) && Reaches(cause, symptom));

    private Area EffectsOf(Finding cause) =>
        cause.Id switch
        {
            "certificates-expired" or SecretRules.CaKeyMissing => Area.Certificates | Area.FromServices,
            "etcd-alarm" or "etcd-repair-interrupted" or "etcd-record-lost" or "election-blocked" => Area.FromEtcd,
            "maintenance" or "history-diverged" => Area.FromMembers,
            "edit-config" or "alter-system" => Area.Settings | Area.FromMembers,
            "internal-objects" or "internal-password" => Area.Services | Area.FromMembers,
            "local-secrets-missing" or "blocking-setting" => Area.Clients,
            _ => KindOf(cause) switch
            {
                // The cause is a host, a network or the entire stack.
                null => Area.Swarm | Area.FromServices,
                ServiceKind.Etcd => Area.FromEtcd,
                ServiceKind.Patroni => Area.FromMembers,
                ServiceKind.Proxy or ServiceKind.Pooler or ServiceKind.Backup => Area.Services | Area.Clients,
                _ => Area.Services,
            },
        };

    private Area AreaOf(Finding symptom) =>
        symptom.Id switch
        {
            "manager-unreachable" or "label-unassigned" => Area.Swarm,
            "certificate-expiration" => Area.Certificates,
            "blocking-setting" => Area.Settings,
            "no-leader" or "synchronous" or "slot-inactive" => Area.Members,
            "unread" or "test-failed" or "pooler-login" or "pooler-paused" or "pool-exhausted" or "repository-error" => Area.Clients,
            _ => KindOf(symptom) switch
            {
                ServiceKind.Etcd => Area.Etcd,
                ServiceKind.Patroni => Area.Members,
                _ => Area.Services,
            },
        };

    private bool Reaches(Finding cause, Finding symptom)
    {
        string[] places = PlacesOf(cause),
            affected = PlacesOf(symptom);
        bool isHost = state.Nodes.Any(n => places.Contains(n.Hostname)) && KindOf(cause) is null;
        if (places.Intersect(affected).Any())
            return true;
        // A container that runs again was not killed by a fault that persists elsewhere.
        bool isOver = symptom is { Id: "task-killed", Severity: Severity.Warning };
        if (!isHost && KindOf(cause) is null)
            return !isOver;
        string[] hosts = [.. affected.SelectMany(p => HostsOf(p, isOver))];
        if (isHost && (hosts is [] || hosts.Intersect(places).Any()))
            return true;
        return !isOver && DependsOn(symptom, cause, places);
    }

    /// <summary>Whether a fault of one host or service can cause a symptom in another place.</summary>
    private bool DependsOn(Finding symptom, Finding cause, string[] places)
    {
        // The only member of a forced quorum is healthy, but it accepts no clients.
        bool etcdServes = cause.Id != "etcd-quorum-forced" && state.Etcd.Known?.Any(static m => m.Healthy) == true;
        string? leader = state.Members.Known?.ServingLeader?.Name;
        bool affectsLeader = leader is null || places.Contains(leader) || HostsOf(leader, false).Intersect(places).Any();
        return (AreaOf(symptom), KindOf(cause)) switch
        {
            (Area.Swarm or Area.Services, _) => false,
            (Area.Etcd, _) or (_, ServiceKind.Etcd) => !etcdServes,
            (_, ServiceKind.Proxy or ServiceKind.Pooler) => symptom.Id != "repository-error",
            (_, ServiceKind.Backup) => symptom.Id is "unread" or "test-failed",
            _ => affectsLeader || symptom.Id is "synchronous" or "test-failed",
        };
    }

    /// <returns>The names of hosts, or of services inside the stack.</returns>
    private string[] PlacesOf(Finding finding) => [.. finding.Subject.Split(", ").Select(name => ServiceKinds.KeyOf(deployed, name))];

    /// <returns>Null if the finding is not about a service.</returns>
    private ServiceKind? KindOf(Finding finding)
    {
        string name = PlacesOf(finding)[0];
        return _members.FirstOrDefault(m => m.Name == name) is { } member
                ? (member.Kind == MemberKind.Etcd ? ServiceKind.Etcd : ServiceKind.Patroni)
            : ServiceKinds.Of(deployed, name) is not ServiceKind.Other and var kind ? kind
            : ServiceOf(name) is null ? null
            : ServiceKind.Other;
    }

    /// <param name="isOver">Whether the symptom concerns earlier tasks.</param>
    /// <returns>The names of the nodes on which the place has a fault; empty if they are unknown.</returns>
    private IEnumerable<string> HostsOf(string place, bool isOver)
    {
        string host = _members.FirstOrDefault(m => m.Name == place)?.Host ?? place;
        SwarmNode? probable = deployed.Hosts.Any(h => h.Name == host) ? state.NodeOf(deployed, host) : null;
        SwarmService? service = host == place ? ServiceOf(place) : null;
        return state
            .Nodes.Where(n => service is null ? n == probable || n.Hostname == host || NodeLabels.IsHost(deployed, host, n) : Fails(n))
            .Select(static n => n.Hostname);

        bool Fails(SwarmNode node)
        {
            TaskResponse[] tasks = [.. state.TasksOf(service).Where(t => t.NodeID == node.Id)];
            return isOver
                ? tasks.Any(TaskFailure.HasFailed)
                : tasks is [var newest, ..] && !(node.Ready && newest.Status?.State == TaskState.Running);
        }
    }

    private SwarmService? ServiceOf(string name) => state.Services.FirstOrDefault(s => s.Spec!.Name == $"{deployed.Name}_{name}");
}
