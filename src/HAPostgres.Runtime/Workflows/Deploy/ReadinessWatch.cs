using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>The waits of a deployment. They end early if a task keeps failing.</summary>
internal sealed class ReadinessWatch(CommandContext context, DesiredState desired, TaskWatch tasks)
{
    private const string Again = "Fix the cause, then run 'deploy' again.";

    private static readonly TimeSpan s_etcdPatience = TimeSpan.FromSeconds(45);

    private readonly StateReader _reader = new(context);
    private readonly ElectionWatch _election = new(context);
    private readonly Dictionary<string, string> _reported = [];

    private ClusterTopology Topology => context.Topology;

    private string Limit => $"{context.Options.Timeout.TotalSeconds:0} s";

    /// <summary>Waits for the services, etcd, the members and the published ports, in this order.</summary>
    public async Task WaitAsync(CancellationToken cancel)
    {
        Gate services = Gate.Services(desired.Services.Select(static s => s.Name!)),
            etcdTasks = Gate.Services(Topology.Etcd.Members.Select(m => NameOf(m.Name))),
            quorum = Gate.EtcdMembers(Topology.Etcd.Quorum).And(Gate.EtcdExcept(static _ => true)),
            cluster = services.And(quorum).And(Gate.MembersExcept(Leaves));
        Task<Observation<IReadOnlyList<EtcdView>>>? etcd = null;
        GateResult result = await RunAsync(cluster.And(Gate.Ports), ReadAsync, cancel);
        if (result.Obstacle is { } obstacle)
        {
            string? service = ServiceOf(obstacle);
            string task = service is null ? "" : $" (newest task: {result.State.Service(service).Newest})";
            throw new ServiceFailure(
                service ?? NameOf(Topology.Patroni.Members[0].Name),
                ExitCode.TimedOut,
                $"The cluster was not ready after {Limit}: {result.Reason}{task}.",
                "Completed changes are kept. Check 'status', then run 'deploy' again. If the cluster was only slow, increase --timeout."
            );
        }
        foreach (Finding finding in new PortRules(Topology, result.State).Find())
            context.Report.Warn(finding.Where, finding.What);

        async Task<ClusterState> ReadAsync(ClusterState state)
        {
            state = state.WithSwarmOf(await SwarmAsync(cancel));
            RequireEtcdVolumes(state);
            foreach (ServiceSpec service in desired.Services)
                Report(state.Service(service.Name!));
            // This read waits for members that are starting, so it runs in the background. It is not repeated once there is a quorum.
            if (etcdTasks.IsOpen(Topology, state) && !quorum.IsOpen(Topology, state))
                etcd ??= EtcdAsync(Topology.Etcd.Members, cancel);
            if (etcd is { IsCompleted: true })
                (state, etcd) = (state with { Etcd = await etcd }, null);
            // While the proxies are starting, their silence needs no job that queries the members instead.
            var members = services.IsOpen(Topology, state) ? context.Observer.LookAsync(cancel) : context.Observer.LookAtPortsAsync(cancel);
            state = state with { Members = await members, Ports = Observation.NotYet<IReadOnlyList<PortResult>>() };
            if (cluster.Obstacle(Topology, state) is null or { Id: "lag" })
                return await _reader.WithClusterAsync(state, StateParts.Ports, TimeSpan.Zero, cancel);
            await _election.CheckAsync(state.Members.Known, cancel);
            return state;
        }
    }

    /// <summary>Waits until all tasks of an updated service are new and running. It fails if Swarm stops the update.</summary>
    /// <param name="turnover">Created before the update.</param>
    public async Task WaitForTasksAsync(ServiceUpdateWait turnover, CancellationToken cancel)
    {
        WaitProgress progress = new(context.Report, context.Clock);
        if (!await Wait.UntilAsync(context.Clock, context.Options.Timeout, IsUpdatedAsync, cancel))
            throw new ServiceFailure(
                turnover.Service,
                ExitCode.TimedOut,
                $"{turnover.Service} was not ready within {Limit} of its update.",
                Again
            );

        async Task<bool> IsUpdatedAsync()
        {
            ServiceState state = (await SwarmAsync(cancel)).Service(turnover.Service);
            SwarmService service = await context.Swarm.Api.Swarm.InspectServiceAsync(turnover.Service, cancel);
            if (service.UpdateStatus?.State is "paused" or "rollback_paused" or "rollback_completed")
                throw new ServiceFailure(
                    turnover.Service,
                    ExitCode.Failed,
                    $"The update of {turnover.Service} stopped: {service.UpdateStatus.Message}",
                    Again
                );
            Report(state);
            bool over = turnover.IsOver(await context.Swarm.TasksAsync(turnover.Service, cancel), service, state.Desired);
            progress.Report(over ? null : $"{turnover.Service} is still updating ({state.Newest})");
            return over;
        }
    }

    /// <summary>Waits until the etcd members are healthy, because the update of the next one could otherwise end the quorum.</summary>
    /// <param name="due">The members that may be down, because their update is what brings them back.</param>
    public async Task<IReadOnlyList<EtcdView>> WaitForEtcdAsync(string service, IReadOnlySet<string> due, CancellationToken cancel)
    {
        EtcdMember[] awaited = [.. Topology.Etcd.Members.Where(m => !due.Contains(m.Name))];
        GateResult result = await RunAsync(
            Gate.EtcdExcept(due.Contains),
            async s => s with { Etcd = await EtcdAsync(awaited, cancel) },
            cancel
        );
        return result.Reason is null
            ? result.State.Etcd.Known!
            : throw new ServiceFailure(
                service,
                ExitCode.TimedOut,
                $"Timed out after {Limit}: {result.Reason}. The update was stopped to preserve the etcd quorum.",
                Again
            );
    }

    /// <param name="after">The last step, such as "the update of orders_patroni-a"; null if there was none.</param>
    /// <param name="due">The members that may be down, because their update is what brings them back.</param>
    public async Task<ClusterView> WaitForMembersAsync(string? after, IReadOnlySet<string> due, CancellationToken cancel)
    {
        GateResult result = await RunAsync(Gate.MembersExcept(name => due.Contains(name) || Leaves(name)), ReadAsync, cancel);
        return result.Obstacle is not { } obstacle
            ? result.View
            : throw new ServiceFailure(
                ServiceOf(obstacle),
                ExitCode.TimedOut,
                after is null
                    ? $"The cluster is not healthy after {Limit}: {result.Reason}. No member was restarted."
                    : $"The cluster is not healthy {Limit} after {after}: {result.Reason}.",
                Again
            );

        async Task<ClusterState> ReadAsync(ClusterState state)
        {
            await SwarmAsync(cancel);
            Observation<ClusterView> view = await context.Observer.LookAsync(cancel);
            await _election.CheckAsync(view.Known, cancel);
            return state with { Members = view };
        }
    }

    private Task<GateResult> RunAsync(Gate gate, Func<ClusterState, Task<ClusterState>> read, CancellationToken cancel) =>
        new GateWait(context, gate) { Deploys = true, Read = read }.RunAsync(context.Options.Timeout, cancel);

    /// <summary>A member that has left the manifest is not waited for.</summary>
    private bool Leaves(string member) => Topology.Patroni.Members.All(m => m.Name != member);

    /// <returns>The service whose log may explain the finding; null if the finding is not about one service.</returns>
    private string? ServiceOf(Finding finding) =>
        desired.Services.FirstOrDefault(s => s.Name == finding.Where || s.Name == NameOf(finding.Where))?.Name;

    private string NameOf(string member) => $"{Topology.Name}_{member}";

    /// <summary>A refusal is permanent, so the deployment does not wait for more failed tasks.</summary>
    private void RequireEtcdVolumes(ClusterState state)
    {
        if (state.EtcdExits(Topology).FirstOrDefault(static e => e.Value == EtcdExit.Refused).Key is { } member)
            throw DeployException.Failed($"{member} has lost its data or its etcd membership.", "Run 'doctor' to see the repair.");
    }

    /// <summary>Reads the services and their tasks. It throws if a task keeps failing.</summary>
    private async Task<ClusterState> SwarmAsync(CancellationToken cancel)
    {
        ClusterState state = await _reader.SwarmAsync(cancel);
        tasks.Check(state);
        return state;
    }

    private Task<Observation<IReadOnlyList<EtcdView>>> EtcdAsync(IEnumerable<EtcdMember> awaited, CancellationToken cancel) =>
        Observation.OfAsync(() => EtcdProbe.WaitAsync(context, Topology, s_etcdPatience, awaited, cancel), cancel);

    /// <summary>Prints the state of a service if it has changed.</summary>
    private void Report(ServiceState service)
    {
        string text = $"{service.Running}/{service.Desired} running (newest task: {service.Newest})";
        if (_reported.GetValueOrDefault(service.Name) != text)
            context.Report.Detail(ServiceKinds.KeyOf(Topology, service.Name), _reported[service.Name] = text);
    }
}
