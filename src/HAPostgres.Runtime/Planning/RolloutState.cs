using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Objects;
using HAPostgres.Parameters;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// By what the next step is chosen. A plan goes on with what a step will have done, and a deployment with what it sees after it.
/// </summary>
internal sealed record RolloutState
{
    private static readonly IReadOnlyDictionary<string, int> s_none = new Dictionary<string, int>();

    /// <summary>Services that the swarm lacks, in the order of the stack.</summary>
    public IReadOnlyList<string> Missing { get; private init; } = [];

    /// <summary>Services that are there and differ from the stack.</summary>
    public IReadOnlyDictionary<string, DueService> Due { get; private init; } = new Dictionary<string, DueService>();

    /// <summary>Services that the manifest does not have; members with their kind.</summary>
    public IReadOnlyDictionary<string, MemberKind?> Extra { get; private init; } = new Dictionary<string, MemberKind?>();

    /// <summary>Whether any member of Patroni that the manifest has is there already.</summary>
    public bool HasMembers { get; private init; }

    /// <summary>What is left to do until etcd has the members that the manifest wants.</summary>
    public IReadOnlyList<EtcdStep> EtcdSteps { get; init; } = [];

    public IReadOnlyList<EtcdView> Etcd { get; init; } = [];

    /// <summary>The members of Patroni; null where they could not be read.</summary>
    public ClusterView? Members { get; init; }

    /// <summary>Whether the proxies show this machine nothing of the members.</summary>
    public bool PortsFailed { get; init; }

    /// <summary>Whether the members return to an earlier image, which may lack the module that the running poolers load.</summary>
    public bool PoolersFirst { get; private init; }

    /// <summary>Patroni's dynamic configuration; null where there is none yet, or it could not be read.</summary>
    public JsonObject? Dynamic { get; init; }

    /// <summary>What ALTER SYSTEM set, by member.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Altered { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Whether the leader has a greater value of a setting than it shall have, and standbys may not have less than it.</summary>
    public bool Shrinks { get; init; }

    /// <summary>Whether the leader restarts first for that; otherwise standbys do, for what grows at the same time.</summary>
    public bool LeaderFirst { get; init; }

    /// <summary>
    /// How often this run has restarted each member: one that still waits after its second restart waits for something else.
    /// </summary>
    public IReadOnlyDictionary<string, int> Restarts { get; private init; } = s_none;

    /// <summary>Members of Patroni that this run has made.</summary>
    public IReadOnlyList<string> Joined { get; private init; } = [];

    /// <summary>What differs of roles and databases, in words; empty where nothing does.</summary>
    public string Objects { get; init; } = "";

    public Effect EffectOfObjects { get; init; }

    /// <summary>How many steps have led to this state.</summary>
    public int Taken { get; init; }

    public static RolloutState Of(ClusterTopology topology, DesiredState desired, ClusterState cluster)
    {
        bool hasEtcd = cluster.Specs.Any(s => ServiceKinds.Of(topology, s.Name!) == ServiceKind.Etcd);
        DeclaredObjects? objects = cluster is { KeepsObjects: false, Objects.Known: { Follows: false } known } ? known : null;
        IReadOnlyList<ObjectStep> differing = objects?.Steps(topology, cluster.FormerTopologies) ?? [];
        RolloutState state = new()
        {
            // Where none of them runs, as the managers know, nobody leads.
            Members =
                !cluster.IsAsked ? new ClusterView([], false)
                : cluster.Members.IsSeen(out ClusterView? view, out _) ? view
                : null,
            PortsFailed = cluster.PortsFailed,
            PoolersFirst =
                cluster.IsRollback
                && PoolingModule.IsNeeded(topology)
                && desired.Services.Any(s =>
                    ServiceKinds.Of(topology, s.Name!) == ServiceKind.Patroni
                    && cluster.Spec(s.Name!)?.TaskTemplate?.ContainerSpec?.Image != s.TaskTemplate?.ContainerSpec?.Image
                ),
            EtcdSteps =
                cluster.EtcdSteps.IsSeen(out IReadOnlyList<EtcdStep>? steps, out _) ? steps
                : hasEtcd || topology.Etcd.HostPort is null ? []
                // A new cluster is bootstrapped without them.
                : [.. topology.Etcd.Members.Select(static m => new EtcdStep(EtcdStepKind.AddHostUrl, m.Name))],
            Etcd = cluster.Etcd.IsSeen(out IReadOnlyList<EtcdView>? etcd, out _) ? etcd : [],
            Altered = cluster.Settings.IsSeen(out ServerSettings? settings, out _)
                ? settings
                    .Members.Select(static m =>
                        (m.Key, Names: m.Value.Where(static s => s.Value.Altered).Select(static s => s.Key).ToList())
                    )
                    .Where(static m => m.Names.Count > 0)
                    .ToDictionary(static m => m.Key, static m => (IReadOnlyList<string>)m.Names)
                : new Dictionary<string, IReadOnlyList<string>>(),
            Objects =
                differing.Count > 0 ? ObjectStep.Summary(differing)
                // The bootstrap creates everything else.
                : cluster is { KeepsObjects: false, LastRecord: null or { Number: 1, Done: false } }
                && !cluster.IsAsked
                && topology.StandbyOf is null
                && topology.Postgres.Databases.Any(static d => d.SqlFiles.Count > 0)
                    ? "run the SQL files"
                : "",
            EffectOfObjects = objects is null ? Effect.Nothing : ObjectChanges.EffectOf(topology, differing, objects.Found),
        };
        if (cluster.Dynamic.IsSeen(out JsonObject? dynamic, out _))
            state = state with
            {
                Dynamic = dynamic,
                Shrinks = HotStandbyParameters.Shrinking(desired.Dynamic, dynamic, cluster, topology.Postgres.Version).Count > 0,
                LeaderFirst = HotStandbyParameters.LeaderFirst(desired.Dynamic, dynamic, cluster, topology.Postgres.Version),
            };
        return state.With(topology, desired, cluster.Specs, new HashSet<string>());
    }

    /// <summary>The same with the services that the swarm has now.</summary>
    /// <param name="updated">Those that are due no more, whatever still differs.</param>
    public RolloutState With(ClusterTopology topology, DesiredState desired, IReadOnlyList<ServiceSpec> there, IReadOnlySet<string> updated)
    {
        HashSet<string> names = [.. there.Select(static s => s.Name!)];
        HashSet<string> wanted = [.. desired.Services.Select(static s => s.Name!)];
        return this with
        {
            Missing = [.. desired.Services.Where(s => !names.Contains(s.Name!)).Select(s => ServiceKinds.KeyOf(topology, s.Name!))],
            Due = DueServices.Of(topology, desired, there).Where(d => !updated.Contains(d.Key)).ToDictionary(),
            Extra = there
                .Where(s => !wanted.Contains(s.Name!))
                .ToDictionary(
                    s => ServiceKinds.KeyOf(topology, s.Name!),
                    s => MemberServices.Of(topology, new SwarmService { Spec = s })?.Kind
                ),
            HasMembers = names.Any(n => ServiceKinds.Of(topology, n) == ServiceKind.Patroni),
        };
    }

    /// <summary>The state that a step leads to.</summary>
    public RolloutState After(ClusterTopology topology, RolloutStep step) =>
        step.Kind switch
        {
            RolloutStepKind.Create => AfterCreation(topology, step.Subject),
            RolloutStepKind.Update => AfterUpdate(topology, step),
            RolloutStepKind.Etcd => AfterEtcd(step.OfEtcd!),
            RolloutStepKind.Configure => AfterConfiguration(topology, step.Dynamic!),
            RolloutStepKind.ResetAltered => (this with { Altered = Without(Altered, step.Subject) }).Waiting(m =>
                m.PendingRestart
                || (
                    m.Name == step.Subject && Altered[m.Name].Any(n => SettingChanges.NeedsRestart(topology, SettingChanges.Parameters + n))
                )
            ),
            RolloutStepKind.RestartPostgres => Restarted(step),
            RolloutStepKind.HandOver => AfterHandOver(topology),
            RolloutStepKind.Leave => this with
            {
                Extra = Without(Extra, step.Subject),
                Members = Members is { } view ? view with { Members = [.. view.Members.Where(m => m.Name != step.Subject)] } : null,
            },
            RolloutStepKind.Remove => this with { Extra = Without(Extra, step.Subject) },
            _ => this with { Objects = "" },
        };

    // It copies its data and starts with the settings of that time, so that this was its first restart.
    private RolloutState AfterCreation(ClusterTopology topology, string service)
    {
        RolloutState created = this with { Missing = Without(Missing, service) };
        if (Members?.Leader is not { } leader || topology.Patroni.Members.All(m => m.Name != service))
            return created;
        MemberView member = new(
            service,
            Members.Replicas.FirstOrDefault(static r => r.IsOfQuorum)?.Role ?? "replica",
            "streaming",
            leader.Timeline,
            0,
            false
        );
        return created with
        {
            Members = Members with { Members = [.. Members.Members, member] },
            Joined = [.. Joined, service],
            Restarts = new Dictionary<string, int>(Restarts) { [service] = 1 },
        };
    }

    private RolloutState AfterUpdate(ClusterTopology topology, RolloutStep step)
    {
        bool restarts = Due[step.Subject].Restarts;
        RolloutState updated = this with { Due = Without(Due, step.Subject) };
        return restarts && topology.Patroni.Members.Any(m => m.Name == step.Subject) ? updated.Restarted(step) : updated;
    }

    private RolloutState AfterEtcd(EtcdStep step) =>
        this with
        {
            // A member that joins twice has two steps that are alike.
            EtcdSteps = [.. EtcdSteps.Where(s => !ReferenceEquals(s, step))],
            Missing = step.Kind is EtcdStepKind.Start or EtcdStepKind.Place ? Without(Missing, step.Member) : Missing,
            Due = step.Kind is EtcdStepKind.Start or EtcdStepKind.Place ? Without(Due, step.Member) : Due,
        };

    private RolloutState AfterConfiguration(ClusterTopology topology, JsonObject wanted)
    {
        JsonObject patch = DynamicConfiguration.Difference(wanted, Dynamic!);
        bool restarts = DynamicConfiguration.Leaves(patch).Any(p => SettingChanges.NeedsRestart(topology, p));
        return (this with { Dynamic = DynamicConfiguration.Patched(Dynamic!, patch) }).Waiting(m =>
            m.PendingRestart || (restarts && (Shrinks || !Joined.Contains(m.Name)))
        );
    }

    // A standby keeps what its primary has more of, and waits on.
    private RolloutState Restarted(RolloutStep step)
    {
        bool leads = step.Effect == Effect.RestartOfLeader;
        RolloutState after = this with
        {
            Shrinks = Shrinks && !leads,
            Restarts = new Dictionary<string, int>(Restarts) { [step.Subject] = Restarts.GetValueOrDefault(step.Subject) + 1 },
        };
        return after.Waiting(m => m.PendingRestart && (m.Name != step.Subject || after.Shrinks));
    }

    private RolloutState AfterHandOver(ClusterTopology topology)
    {
        MemberView before = Members!.Leader!;
        MemberView? next = Members
            .Replicas.Where(r => !Extra.ContainsKey(r.Name))
            .OrderBy(r => topology.Patroni.Members.Any(m => m.Name == r.Name && m.NoFailover))
            .ThenByDescending(static r => r.IsSynchronous)
            .ThenBy(static r => r.Lag ?? long.MaxValue)
            .ThenBy(static r => r.Name, StringComparer.Ordinal)
            .FirstOrDefault();
        return next is null
            ? this
            : this with
            {
                Members = Members with
                {
                    Members =
                    [
                        .. Members.Members.Select(m =>
                            m == before
                                ? m with
                                {
                                    Role = next.Role,
                                    State = next.State,
                                    Lag = next.Lag,
                                    ReceiveLag = next.ReceiveLag,
                                    PendingRestart = m.PendingRestart && Shrinks,
                                }
                            : m == next ? m with { Role = before.Role, State = before.State, Lag = null, ReceiveLag = null }
                            : m
                        ),
                    ],
                },
            };
    }

    private RolloutState Waiting(Func<MemberView, bool> waits) =>
        Members is not { } view
            ? this
            : this with
            {
                Members = view with { Members = [.. view.Members.Select(m => m with { PendingRestart = waits(m) })] },
            };

    private static IReadOnlyList<string> Without(IReadOnlyList<string> all, string one) => [.. all.Where(a => a != one)];

    private static Dictionary<string, T> Without<T>(IReadOnlyDictionary<string, T> all, string one) =>
        all.Where(a => a.Key != one).ToDictionary();
}
