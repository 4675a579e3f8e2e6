using Docker.DotNet.Models;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Planning;

/// <summary>What a plan is made of: the state, the objects of the stack in the swarm, and what was deployed last.</summary>
internal sealed record PlanBasis
{
    public required ClusterState State { get; init; }

    /// <summary>The services of the stack. They refer to networks by name.</summary>
    public required IReadOnlyList<ServiceSpec> Services { get; init; }

    /// <summary>All networks of the swarm, and the bridge of its hosts, by name.</summary>
    public required IReadOnlyDictionary<string, NetworkResponse> Networks { get; init; }

    /// <summary>Names of the configs that carry the stack's label.</summary>
    public required IReadOnlySet<string> StackConfigs { get; init; }

    /// <summary>Names of the configs that records of earlier deployments need: a rollback mounts them again.</summary>
    public IReadOnlySet<string> RecordedConfigs { get; init; } = new HashSet<string>();

    /// <summary>Names of all configs.</summary>
    public required IReadOnlySet<string> Configs { get; init; }

    /// <summary>Names of all secrets.</summary>
    public required IReadOnlySet<string> Secrets { get; init; }

    /// <summary>Whether the proxies showed nothing of the cluster, so that its members were asked from inside.</summary>
    public bool PortsFailed { get; init; }

    /// <summary>Of the last deployment, finished or not.</summary>
    public DeploymentRecord? LastRecord { get; init; }

    /// <summary>What was deployed last; null while that is unfinished: what differs from it then is not somebody's hand.</summary>
    public DesiredState? Deployed => LastRecord is { Done: true } last ? last.State : null;

    /// <summary>
    /// The topologies that the running services come from: one, or two where a deployment was interrupted; none where nothing tells.
    /// </summary>
    public IReadOnlyList<ClusterTopology> DeployedTopologies { get; init; } = [];

    /// <summary>Which of the topologies could not be read, with the reason.</summary>
    public IReadOnlyList<string> UnseenTopologies { get; init; } = [];

    /// <summary>What the databases use; asked only where <see cref="LostPackages"/> has some.</summary>
    public Observation<IReadOnlyList<PackageUse>> PackageUse { get; init; } =
        Observation.NotSeen<IReadOnlyList<PackageUse>>("no member is running");

    /// <summary>Certificates that end soon and that this machine can replace.</summary>
    public Observation<IReadOnlyList<Change>> Renewals { get; init; } = Observation.Seen<IReadOnlyList<Change>>([]);

    /// <summary>Whether roles and databases stay as they are: what a rollback returns to had those that it needs.</summary>
    public bool KeepsObjects { get; init; }

    /// <summary>What could not be read, with the reason.</summary>
    public IReadOnlyList<string> Unseen => [.. UnseenTopologies, .. State.Unseen, .. Renewals.Unseen("certificate expiration")];

    public ServiceSpec? Service(string name) => Services.FirstOrDefault(s => s.Name == name);
}
