using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>Adds a part that has been read.</summary>
internal delegate ClusterState StateUpdate(ClusterState state);

/// <summary>Reads <see cref="ClusterState"/>: first from the managers, then from the cluster and its hosts.</summary>
internal sealed partial class StateReader(CommandContext context)
{
    /// <summary>Makes the pending reads of <see cref="Start"/> fail.</summary>
    public CancellationToken Deadline { get; init; }

    /// <summary>Called as soon as the members have been read.</summary>
    public Action<ClusterState>? MembersRead { get; init; }

    /// <param name="patience">How long a failed read is repeated, for a member that has just started.</param>
    public async Task<ClusterState> WithClusterAsync(ClusterState swarm, StateParts parts, TimeSpan patience, CancellationToken cancel) =>
        Apply(swarm, await Task.WhenAll(Start(swarm, parts, patience, cancel)));

    /// <summary>Starts to read all parts at once. The database's facts and the tests need a state that has the members.</summary>
    public List<Task<StateUpdate>> Start(ClusterState state, StateParts parts, TimeSpan patience, CancellationToken cancel)
    {
        List<Task<StateUpdate>> reads = [];
        ClusterTopology deployed = state.Running(context.Topology);
        EtcdMembership etcd = new(context);
        var roles = parts.HasFlag(StateParts.Applications) ? RolePassword.All(deployed) : RolePassword.Own(deployed);
        var scanned = parts.HasFlag(StateParts.OpenPorts) ? state.Nodes : [];
        var members = parts.HasFlag(StateParts.Members) ? MembersAsync() : Task.FromResult(state.Members);
        Add(StateParts.Members, () => members, static (s, o) => s with { Members = o });
        Add(StateParts.Swarm, () => SwarmAsync(cancel), static (s, swarm) => s.WithSwarmOf(swarm));
        Read(StateParts.Ports, new PublishedPorts(context).CheckAsync, static (s, o) => s with { Ports = o });
        Add(StateParts.History, () => LookAsync(HistoryAsync), static (s, o) => s with { History = o });
        Add(StateParts.Settings, () => LookAsync(SettingsAsync, static s => s.Unseen.Count == 0), static (s, o) => s with { Settings = o });
        Read(StateParts.Etcd, c => EtcdProbe.WaitAsync(context, deployed, TimeSpan.Zero, [], c), static (s, o) => s with { Etcd = o });
        Read(StateParts.EtcdSteps, c => etcd.PlanAsync(remove: true, c), static (s, o) => s with { EtcdSteps = o });
        Read(StateParts.Learners, etcd.StoredAsLearnersAsync, static (s, o) => s with { StoredAsLearners = o });
        Read(StateParts.Dynamic, c => DynamicConfiguration.ReadAsync(context, c), static (s, o) => s with { Dynamic = o });
        Read(StateParts.Database, c => DatabaseFacts.ReadAsync(context, state.Members.Known, c), static (s, o) => s with { Database = o });
        Read(StateParts.Activity, c => MemberActivity.ReadAsync(context, state, c), static (s, o) => s with { Activity = o });
        Read(StateParts.Poolers, c => Poolers.LookAsync(context, c), static (s, o) => s with { Poolers = o });
        bool recorded = parts.HasFlag(StateParts.RecordedFacts);
        if (context.Topology.Backup is not null)
            Read(StateParts.Backups, c => BackupProbe.ReadAsync(context, c, recorded), static (s, o) => s with { Backups = o });
        Read(StateParts.Objects, c => DeclaredObjects.ReadAsync(context, c), static (s, o) => s with { Objects = o });
        Read(StateParts.Certificates, c => CertificateProbe.ReadAsync(context, c), static (s, o) => s with { Certificates = o });
        Read(StateParts.Access, c => ServerAccess.ReadAsync(context, deployed, roles, c), static (s, o) => s with { Access = o });
        Read(StateParts.Work, c => MemberWork.ReadAsync(context, c), static (s, o) => s with { Work = o });
        Read(StateParts.Record, c => ClusterRecord.ReadAsync(context, c), static (s, o) => s with { Record = o });
        Read(StateParts.Errors, c => ErrorsAsync(state, c), static (s, o) => s with { Errors = o });
        Read(StateParts.PoolerLogins, c => PoolerLogins.FailuresAsync(context, c), static (s, o) => s with { PoolerLogins = o });
        Add(StateParts.Rejections, () => Rejections.ReadAsync(context, state, cancel), static (s, o) => s with { Rejections = o });
        Read(StateParts.Upkeep, c => Upkeep.ReadAsync(context, scanned, c), static (s, o) => s with { Upkeep = o });
        Add(StateParts.Upkeep, () => SecurityUpdates.KnownAsync(context, cancel), static (s, o) => s with { Updates = o });
        Add(StateParts.Hosts, () => OnHostsAsync(HostAsync), static (s, o) => s with { Hosts = o });
        Read(StateParts.Hosts, context.Swarm.DataPathPortAsync, static (s, o) => s with { DataPathPort = o });
        Add(
            StateParts.Overlay,
            () => OnHostsAsync((_, n, c) => OverlayProbe.RunAsync(context, deployed, h => state.NodeOf(deployed, h), n, c)),
            static (s, o) => s with { Overlay = o }
        );
        bool isStandby = state.Members.Known is { IsStandby: true };
        Add(StateParts.Tests, () => new ClientChecks(context, cancel).RunAsync(isStandby), static (s, o) => s with { Tests = o });
        if (!state.Services.All(StoppedService.Is))
        {
            const StateParts Measured = StateParts.Measurements;
            Read(Measured, c => PoolProbe.RunAsync(context, state, c), static (s, o) => s with { Pools = o });
            Read(Measured, c => ConnectionProbe.RunAsync(context, state.Nodes, c), static (s, o) => s with { Connections = o });
            Read(Measured, c => ResourceProbe.RunAsync(context, state, c), static (s, o) => s with { Usage = o });
            Read(Measured, new DrillHistory(context).ReadAsync, static (s, o) => s with { Drills = o });
        }
        return reads;

        async Task<Observation<ClusterView>> MembersAsync()
        {
            Observation<ClusterView> view = await LookAsync(c => context.Observer.LookAsync(c));
            MembersRead?.Invoke(state with { Members = view });
            return view;
        }

        async Task<Observation<FollowedHistory>> HistoryAsync(CancellationToken c) =>
            await FollowedHistory.LookAsync(context, await members, c);

        // A member that is fenced or not deployed yet is not expected to respond.
        async Task<Observation<ServerSettings>> SettingsAsync(CancellationToken c)
        {
            ServerSettings settings = await ServerSettings.ReadAsync(context, c);
            var expected = state.Active(deployed).Select(static m => m.Name);
            return Observation.Seen(
                settings with
                {
                    Unseen = settings.Unseen.IntersectBy(expected, static s => s.Key).ToDictionary(),
                    Inactive = [.. context.Topology.Patroni.Members.Select(static m => m.Name).Except(expected)],
                }
            );
        }

        Task<HostFacts> HostAsync(string host, SwarmNode node, CancellationToken c) =>
            HostFacts.ReadAsync(context, deployed, host, node, c);

        async Task<Dictionary<string, Observation<T>>> OnHostsAsync<T>(Func<string, SwarmNode, CancellationToken, Task<T>> read)
        {
            var hosts = deployed.Hosts.Select(h => (h.Name, Node: state.NodeOf(deployed, h.Name)));
            var usable = hosts.Where(static h => h.Node is { UnreachableAt: null, Availability: "active" });
            return (await Task.WhenAll(usable.Select(async h => (h.Name, await AskAsync(c => read(h.Name, h.Node!, c)))))).ToDictionary();
        }

        void Read<T>(StateParts part, Func<CancellationToken, Task<T>> read, Func<ClusterState, Observation<T>, ClusterState> store) =>
            Add(part, () => AskAsync(read), store);

        void Add<T>(StateParts part, Func<Task<T>> read, Func<ClusterState, T, ClusterState> store)
        {
            if (parts.HasFlag(part))
                reads.Add(StoreAsync(read(), store));
        }

        Task<Observation<T>> AskAsync<T>(Func<CancellationToken, Task<T>> read) => LookAsync(async c => Observation.Seen(await read(c)));

        async Task<Observation<T>> LookAsync<T>(Func<CancellationToken, Task<Observation<T>>> look, Func<T, bool>? enough = null)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(Deadline, cancel);
            Task<Observation<T>> OnceAsync() => Observation.TryAsync(() => look(either.Token), cancel);
            return await Observation.PatientlyAsync(context.Clock, patience, OnceAsync, cancel, enough);
        }
    }

    private static ClusterState Apply(ClusterState basis, StateUpdate[] updates) =>
        updates.Aggregate(basis, static (state, update) => update(state));

    private static async Task<StateUpdate> StoreAsync<T>(Task<T> read, Func<ClusterState, T, ClusterState> store)
    {
        T value = await read;
        return state => store(state, value);
    }

    /// <summary>Reads the logs of all members, and of failed tasks that have not been replaced.</summary>
    private async Task<Dictionary<string, LogError>> ErrorsAsync(ClusterState state, CancellationToken cancel)
    {
        List<SwarmService> members = [.. state.Active(context.Topology).Select(static m => m.Service)];
        var tasks =
            from service in members.Union(state.Incomplete)
            from task in state
                .Nodes.Where(static n => n.Ready)
                .Select(n => state.LastTask(service, n, TaskState.Running))
                .OfType<TaskResponse>()
            where TaskFailure.HasFailed(task) || (task.Status!.State == TaskState.Running && members.Contains(service))
            group task by ServiceKinds.KeyOf(context.Topology, service.Spec!.Name!);
        var errors = await Task.WhenAll(
            tasks.Select(async t => (t.Key, Error: await LogError.ReadAsync(context.Swarm, t.First(), cancel)))
        );
        return errors.Where(static e => e.Error is not null).ToDictionary(static e => e.Key, static e => e.Error!);
    }
}
