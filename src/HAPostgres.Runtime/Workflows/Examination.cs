using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Selects the parts that a diagnosis reads. It looks for causes only if something fails, and never waits for a leader.</summary>
/// <param name="parts">The parts to read even if the cluster is healthy.</param>
internal sealed class Examination(CommandContext context, StateParts parts)
{
    public const StateParts ForRepair = StateParts.Members | StateParts.Access;
    public const StateParts ForVerify = Common | StateParts.Settings | StateParts.Tests;
    public const StateParts ForPage =
        Common | Services | StateParts.Applications | StateParts.Activity | StateParts.Hosts | StateParts.PoolerLogins | StateParts.Upkeep;
    public const StateParts ForDoctor = ForPage | StateParts.Overlay | StateParts.OpenPorts | StateParts.Rejections;

    private const StateParts Common =
        ForRepair | StateParts.Etcd | StateParts.History | StateParts.Objects | StateParts.Certificates | StateParts.Work;
    private const StateParts Services =
        StateParts.Dynamic | StateParts.Learners | StateParts.Poolers | StateParts.Database | StateParts.Backups;
    private const StateParts First = ForRepair | StateParts.Applications | StateParts.Activity | StateParts.Hosts | StateParts.Overlay;
    private const StateParts Causes = StateParts.Hosts | StateParts.Overlay | StateParts.Errors | StateParts.Certificates | NeedQuorum;
    private const StateParts NeedQuorum = StateParts.Record | StateParts.Etcd;

    /// <summary>These are read when no job is running.</summary>
    private const StateParts Last = StateParts.PoolerLogins | StateParts.Upkeep | StateParts.OpenPorts | StateParts.Tests;

    private static readonly ScaledLimit s_outageLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(22));

    /// <summary>A node retries its connection to the managers at least every 8 seconds.</summary>
    private static readonly ScaledLimit s_reportLimit = ScaledLimit.Response(TimeSpan.FromSeconds(10));

    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(3);

    /// <summary>Whether to skip and abandon reads once the cause of an outage is known.</summary>
    public bool Hurries { get; init; }

    /// <summary>See <see cref="LocalFacts"/>.</summary>
    public bool MayReplaceCa { get; init; }

    public async Task<ClusterState> RunAsync(CancellationToken cancel)
    {
        long begin = context.Clock.GetTimestamp();
        using CancellationTokenSource deadline = new(Timeout.InfiniteTimeSpan, context.Clock);
        StateReader reader = new(context) { Deadline = deadline.Token };
        ClusterState state = await reader.StackAsync(cancel);
        if (state.Nodes.Any(static n => n.IsUnknown))
            state = await AfterReportsAsync(reader, cancel);
        state = state with { Unfinished = await UnfinishedOperation.LookAsync(context, cancel), Local = ReadLocal(state) };
        StateParts started = state.Services.Count > 0 && MayHaveExpired(state) ? StateParts.Certificates : StateParts.None;
        state = await reader.WithClusterAsync(state, started, TimeSpan.Zero, cancel);
        List<Task<StateUpdate>> pending = [];
        do
        {
            Finding? cause = Hurries ? Findings.Of(context.Topology, state).FirstOrDefault(IsOutage) : null;
            // A suspect may have a deeper cause, which the first reads would show.
            if (cause is not null && (cause.Role == FindingRole.Cause || pending.Count == 0))
                deadline.CancelAfter(new[] { context.Scale.Of(s_outageLimit) - context.Clock.GetElapsedTime(begin), s_grace }.Max());
            StateParts next = Urgent(state) & ~started;
            if (next == StateParts.None && pending.Count == 0 && !deadline.IsCancellationRequested)
                next = Remaining(state, cause) & ~started;
            started |= next;
            pending.AddRange(reader.Start(state, next, TimeSpan.Zero, cancel));
        } while (await ReceiveAsync());
        // The poolers of a standby cluster have no server.
        bool logsIn = state.Members.Known is { IsStandby: false, ServingLeader: not null } && !deadline.IsCancellationRequested;
        StateParts last = parts & Last & ~(logsIn ? StateParts.None : StateParts.PoolerLogins);
        return await new StateReader(context).WithClusterAsync(state, last, TimeSpan.Zero, cancel);

        async Task<bool> ReceiveAsync()
        {
            if (pending.Count == 0)
                return false;
            Task<StateUpdate> read = await Task.WhenAny(pending);
            // The other reads must remove their jobs before an exception ends the command.
            if (!read.IsCompletedSuccessfully)
                await Task.WhenAll(pending);
            state = (await read)(state);
            return pending.Remove(read);
        }
    }

    /// <summary>After an election among the managers, the state of every node is unknown until the node has reported again.</summary>
    private async Task<ClusterState> AfterReportsAsync(StateReader reader, CancellationToken cancel)
    {
        context.Swarm.Shared.End();
        await Wait.UntilAsync(
            context.Clock,
            context.Scale.Of(s_reportLimit),
            async () => !(await context.Swarm.NodesAsync(cancel)).Any(static n => n.IsUnknown),
            cancel
        );
        return await reader.StackAsync(cancel);
    }

    /// <summary>If the applications' work is the cause, the other reads succeed and show its effects.</summary>
    private static bool IsOutage(Finding finding) => finding.IsCause && !WorkCauses.IsWork(finding);

    private static bool IsReadable(ClusterState state) =>
        state is { Services.Count: > 0, IsTlsDown: false, Local.Missing: [] } && !state.HostsWithoutImages.Any();

    private StateParts Urgent(ClusterState state)
    {
        ClusterTopology deployed = state.Running(context.Topology);
        // Every operation needs a quorum, so each repair must know whether to force one.
        StateParts etcd = IsReadable(state) && state.EtcdExits(deployed).Count > 0 ? StateParts.Etcd : 0;
        if (!IsReadable(state) || state.IsOffline || !parts.HasFlag(ForRepair))
            return etcd | (parts & StateParts.Hosts);
        bool runs = state.MembersRun(deployed);
        StateParts wanted = (parts & First) | (!runs || state.Incomplete.Any() || state.Active(deployed).Any(Fails) ? Causes : 0);
        // After a forced quorum, one member is enough.
        bool hasQuorum = !state.IsEtcdDown(deployed) || state.Etcd.Known?.Any(static m => m.Healthy) == true;
        return etcd | (wanted & ~(runs ? 0 : StateParts.Access | StateParts.Activity) & ~(hasQuorum ? 0 : NeedQuorum));

        bool Fails(DeployedMember member) =>
            (state.Access.IsAsked && state.Server(member.Name)?.IsImpaired(deployed) != false)
            || (state.Members.IsAsked && !state.Serves(deployed, member.Name));
    }

    private StateParts Remaining(ClusterState state, Finding? cause)
    {
        // 'verify' must report each part, even if its read is certain to fail.
        if (parts.HasFlag(StateParts.Tests))
            return parts & ~Last;
        bool skips = cause is { Role: FindingRole.Cause } && (state.Members.Known?.ServingLeader is null || cause.Steps.Count > 0);
        // The objects are read in each database. Such a login would stay in the lock queue, even after its timeout.
        bool isLocked = state.Activity.Known?.Values.Values.Any(static m => m.HasLockedCatalog) == true;
        return state.Services.Count == 0 ? 0
            : skips || state.Services.All(StoppedService.Is) ? parts & StateParts.Certificates
            : parts & ~Last & ~First & ~(isLocked ? StateParts.Objects : 0);
    }

    /// <summary>An interrupted repair has replaced the local copies, but not all mounted ones.</summary>
    private bool MayHaveExpired(ClusterState state) =>
        ClusterCertificate.Vital.Any(f => DueCertificates.ReadLocal(context, f)?.HasEnded(state.At) == true)
        || state
            .Specs.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Secrets ?? [])
            .Any(m => m.File?.Name?.EndsWith(".crt", StringComparison.Ordinal) == true && !state.Secrets.Contains(m.SecretName!));

    private LocalFacts ReadLocal(ClusterState state)
    {
        EnvFile env = context.ReadEnv();
        // The servers' own certificates are never read on this machine.
        var missing =
            from secret in context.Topology.Secrets
            where state.Secrets.Contains(secret.Name) && secret.Kind != SecretKind.Configuration
            where
                secret.Variable.Length > 0
                    ? env[secret.Variable] is null
                    : (secret.Given || InternalJob.ClientCertificate.Contains(secret.Key))
                        && !File.Exists(context.Secrets.TlsFile(secret.Key))
            select secret.Key;
        List<SecretFile> own = [.. CertificateChoice.Own(context.Topology).Where(s => state.Secrets.Contains(s.Name))];
        string[] lost = missing.Intersect(SecretFetch.Defaults).Any() ? [.. missing] : [];
        (bool rotates, bool ssh) = (new NewSecrets(context).Started is not null, context.Engines?.UsesSsh == true);
        return new(context.Secrets, lost, own, DueCertificates.CanSign(context, own), rotates, ssh, MayReplaceCa)
        {
            Address = context.Ports.Source(state.Nodes),
        };
    }
}
