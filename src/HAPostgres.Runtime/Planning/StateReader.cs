using System.Text.Json.Nodes;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Planning;

/// <summary>What of a running cluster to ask for.</summary>
[Flags]
internal enum StateParts
{
    Members = 1,
    Etcd = 2,
    EtcdSteps = 4,
    Learners = 8,
    Dynamic = 16,
    Settings = 32,
    Database = 64,
    Poolers = 128,
    Backups = 256,
    History = 512,
    Objects = 1024,
    Certificates = 2048,
}

/// <summary>Takes the picture: first what the managers know, then what the cluster says of itself.</summary>
internal sealed class StateReader(CommandContext context)
{
    /// <summary>The time after which the parts of <see cref="WithClusterAsync"/> count as failed reads.</summary>
    public TimeSpan Limit { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Whether the repositories' facts may be a few minutes old.</summary>
    public bool UsesRecordedFacts { get; init; }

    /// <summary>Called before <see cref="WithClusterAsync"/> waits for the other parts.</summary>
    public Action<Observation<ClusterView>>? MembersRead { get; init; }

    /// <summary>Three calls of a manager, cheap enough for a loop.</summary>
    public async Task<ClusterState> SwarmAsync(CancellationToken cancel) =>
        new()
        {
            Nodes = await context.Swarm.NodesAsync(cancel),
            Services = await context.Swarm.ServicesAsync(context.Topology.Name, cancel),
            Tasks = await context.Swarm.StackTasksAsync(context.Topology.Name, cancel),
        };

    /// <summary>The same picture with what the cluster says of itself, all parts asked for at once.</summary>
    /// <param name="patience">A member that has just started answers within it; what is still silent then is not seen.</param>
    public async Task<ClusterState> WithClusterAsync(ClusterState swarm, StateParts parts, TimeSpan patience, CancellationToken caller)
    {
        using CancellationTokenSource limit = new(Limit, context.Clock);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, caller);
        CancellationToken cancel = either.Token;
        Task<Observation<ClusterView>> members = LookAsync(StateParts.Members, () => context.Observer.LookAsync(cancel));
        Task<Observation<IReadOnlyList<EtcdView>>> etcd = AskAsync(StateParts.Etcd, () => EtcdProbe.LookAsync(context, cancel));
        EtcdMembership list = new(context);
        Task<Observation<IReadOnlyList<EtcdStep>>> steps = AskAsync(StateParts.EtcdSteps, () => list.PlanAsync(remove: true, cancel));
        Task<Observation<IReadOnlyList<string>>> learners = AskAsync(StateParts.Learners, () => list.StoredAsLearnersAsync(cancel));
        Task<Observation<JsonObject>> dynamic = AskAsync(StateParts.Dynamic, () => DynamicConfiguration.ReadAsync(context, cancel));
        // One member that does not answer is a gap, and no reason to have seen none of them. A fenced member is not waited for.
        Task<Observation<ServerSettings>> settings = AskAsync(
            StateParts.Settings,
            () => ServerSettings.ReadAsync(context, cancel),
            s => s.Unseen.Keys.All(name => MemberServices.Of(context.Topology, swarm.Services).Any(m => m.Name == name && m.IsFenced))
        );
        Task<Observation<DatabaseFacts>> database = AskAsync(
            StateParts.Database,
            () => DatabaseFacts.ReadAsync(context, swarm.Nodes, cancel)
        );
        Task<Observation<IReadOnlyList<PoolerState>>> poolers = AskAsync(StateParts.Poolers, () => Poolers.LookAsync(context, cancel));
        Task<Observation<BackupReport>> backups = context.Topology.Backup is null
            ? Task.FromResult(Observation.NotYet<BackupReport>())
            : AskAsync(StateParts.Backups, () => BackupProbe.ReadAsync(context, cancel, UsesRecordedFacts));
        Task<Observation<FollowedHistory>> history = LookAsync(
            StateParts.History,
            async () => await FollowedHistory.LookAsync(context, await members, cancel)
        );
        Task<Observation<DeclaredObjects>> objects = AskAsync(StateParts.Objects, () => DeclaredObjects.ReadAsync(context, cancel));
        Task<Observation<IReadOnlyList<ClusterCertificate>>> certificates = AskAsync(
            StateParts.Certificates,
            () => CertificateProbe.ReadAsync(context, cancel)
        );
        MembersRead?.Invoke(await members);
        return swarm with
        {
            Members = await members,
            History = await history,
            Etcd = await etcd,
            EtcdSteps = await steps,
            StoredAsLearners = await learners,
            Dynamic = await dynamic,
            Settings = await settings,
            Database = await database,
            Poolers = await poolers,
            Backups = await backups,
            Objects = await objects,
            Certificates = await certificates,
        };

        Task<Observation<T>> AskAsync<T>(StateParts part, Func<Task<T>> ask, Func<T, bool>? enough = null) =>
            LookAsync(part, async () => Observation.Seen(await ask()), enough);

        Task<Observation<T>> LookAsync<T>(StateParts part, Func<Task<Observation<T>>> look, Func<T, bool>? enough = null) =>
            parts.HasFlag(part)
                ? Observation.PatientlyAsync(context.Clock, patience, () => Observation.TryAsync(look, caller), caller, enough)
                : Task.FromResult(Observation.NotYet<T>());
    }
}
