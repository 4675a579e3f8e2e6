using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>
/// The first stage of a command: the steps of the findings. It restores the deployed state and applies no edit of the manifest. It needs
/// no progress record, because the next run finds the remaining faults again.
/// </summary>
internal sealed class ClusterRepair(CommandContext context, RepairScope scope)
{
    /// <summary>After this time the command continues, because its own steps may be the rest of the repair.</summary>
    public static readonly ScaledLimit LeaderLimit = ScaledLimit.Response(TimeSpan.FromMinutes(2));

    private readonly HashSet<string> _done = [];
    private IReadOnlyList<Finding> _findings = [];
    private List<(Finding Finding, RepairStep Step)> _repairs = [];
    private ClusterState _state = new();

    public IReadOnlyList<Step> Steps { get; private set; } = [];

    public bool SeesLeader => _state.Members.Known?.ServingLeader is not null;

    private IEnumerable<(string Where, string Text)> Warnings =>
        _repairs.DistinctBy(static r => r.Finding).Select(static r => (r.Finding.Where, $"{r.Finding.What}. {r.Step.Warning}".TrimEnd()));

    public async Task PlanAsync(CancellationToken cancel)
    {
        StateParts parts =
            scope == RepairScope.All ? Examination.ForRepair | StateParts.Etcd
            : scope == RepairScope.None || context.Topology.IsDevelopment ? StateParts.None
            : StateParts.Certificates;
        _state = await new Examination(context, parts) { MayReplaceCa = scope == RepairScope.NewCa }.RunAsync(cancel);
        // An unfinished operation may have caused any of the faults on purpose.
        bool waits = _state.Services.Count == 0 || _state.Unfinished.Known is null || _state.Members.Known is { Paused: true };
        _findings = waits ? [] : Findings.Of(context.Topology, _state);
        // The probes need the images too, so the other faults are found afterward.
        Step[] images = waits ? [] : [.. (await ImagesAsync(cancel)).Where(s => !_done.Contains(s.Key))];
        RepairActions actions = new(context, _state);
        _repairs =
        [
            .. from finding in _findings
            from step in finding.Steps
            where images is [] && !_done.Contains(actions.Of(step).Key)
            select (finding, step),
        ];
        Steps = [.. images, .. _repairs.Select(r => actions.Of(r.Step))];
    }

    /// <summary>The plan of a readable cluster lists missing labels itself.</summary>
    public Plan AddTo(Plan plan)
    {
        var changes =
            from step in Steps
            where !SeesLeader || step.Kind != RepairStep.Labeling
            select new Change(Subject.Service, step.Subject, step.Title, null, null, step.Effect);
        return plan with
        {
            Changes = [.. changes, .. plan.Changes],
            Notes = [.. Warnings.Select(static w => $"{w.Where}: {w.Text}"), .. plan.Notes],
        };
    }

    /// <summary>Repeats the diagnosis after its steps, because one fault can hide another. Each step runs once.</summary>
    /// <param name="typed">The values of <c>--confirm</c>.</param>
    public async Task RunAsync(WorkflowRunner runner, IReadOnlyList<string> typed, CancellationToken cancel)
    {
        await PlanAsync(cancel);
        if (!context.Options.DryRun && IsEtcdUndecided(_state))
        {
            await context.Report.StepAsync("etcd", "Waiting for the etcd members that are starting", () => WaitForEtcdAsync(cancel));
            await PlanAsync(cancel);
        }
        RequireCertificates();
        while (Steps.Count > 0)
        {
            // A missing confirmation must not prevent the other repairs.
            if (_repairs.Exists(static r => !r.Step.IsTyped) && _repairs.RemoveAll(static r => r.Step.IsTyped) > 0)
                Steps = [.. _repairs.Select(r => new RepairActions(context, _state).Of(r.Step))];
            foreach ((string where, string text) in Warnings)
                context.Report.Warn(where, text);
            // 'start' has no prompt, and no client is connected.
            PlannedOperation operation = runner.PlanUnrecorded(Steps, _state.IsStopped ? null : "Repair the cluster?", cancel);
            var names =
                from step in _repairs.Select(static r => r.Step)
                where step.IsTyped
                select new Confirmation(step.Warning!, step.Subject, typed.FirstOrDefault(t => t.Trim() == step.Subject));
            operation = operation with { Confirmations = [.. names, .. operation.Confirmations] };
            await runner.RunAsync([() => Task.FromResult<PlannedOperation[]>([operation])], cancel);
            if (context.Options.DryRun)
                throw new DeployException(
                    ExitCode.ChangesPending,
                    "The remaining steps can be planned only after this repair. Nothing was changed.",
                    "Run the command without --dry-run."
                );
            _done.UnionWith(Steps.Select(static s => s.Key));
            context.Repairs = [.. context.Repairs, .. Steps.Select(static s => s.Kind)];
            // An election waits for its own leader, and an image may be only the first of several faults.
            if (!_state.IsOffline && _repairs.Exists(static r => r.Step is not RepairStep.Rejoin))
                await context.Report.StepAsync("leader", "Waiting for a leader", () => WaitForLeaderAsync(cancel));
            // The observer remembers that the status ports have failed.
            context.ReloadSecrets();
            await PlanAsync(cancel);
            RequireCertificates();
        }
        foreach (Finding cause in _findings.Where(static f => f is { Role: FindingRole.Cause, NeedsPerson: true }))
            context.Report.Warn(cause.Where, $"{cause.What}. {cause.Remedy}");
    }

    /// <exception cref="DeployException">A fault of the hosts' network would make a deployment wait until its timeout.</exception>
    public async Task RequireNetworkAsync(CancellationToken cancel)
    {
        // The deployment may remove or replace the host that has the fault.
        var leaving = _state
            .Running(context.Topology)
            .Hosts.ExceptBy(context.Topology.Hosts.Select(static h => h.Name), static h => h.Name);
        if (leaving.Any() || context.Options.Map.Count > 0 || !_findings.Any(Blocks))
            return;
        // Packets are also lost for a short time after a host or a container has restarted.
        ClusterState again = await new StateReader(context).WithClusterAsync(_state, StateParts.Overlay, TimeSpan.Zero, cancel);
        if (Findings.Of(context.Topology, again).FirstOrDefault(Blocks) is { } fault)
            throw fault.Rejection();

        static bool Blocks(Finding finding) =>
            finding
                is {
                    IsCause: true,
                    Id: NetworkRules.Blocked or NetworkRules.MtuTooSmall or HostNetworkRules.Overlap or HostNetworkRules.Flushed
                };
    }

    /// <exception cref="DeployException">The certificates have expired, and this machine cannot replace them.</exception>
    private void RequireCertificates()
    {
        // A manifest that names other secrets supplies the replacements itself.
        var replaced = _state
            .Running(context.Topology)
            .Secrets.ExceptBy(context.Topology.Secrets.Select(static s => s.Name), static s => s.Name);
        bool blocks = _state.IsTlsDown && replaced.All(static s => s.Kind != SecretKind.Certificate);
        if (blocks && _findings.FirstOrDefault(static f => f.Id == SecretRules.CaKeyMissing) is { } finding)
            throw DeployException.PreconditionMissing($"{finding.What}. Nothing was changed.", finding.Remedy);
    }

    private async Task<IReadOnlyList<Step>> ImagesAsync(CancellationToken cancel)
    {
        bool isCurrent = _state.Specs.Any(s => s.TaskTemplate?.ContainerSpec?.Image?.Split('@')[0] == context.Topology.Patroni.Image);
        // A stopped cluster has no tasks whose errors would show that images are missing.
        if (!isCurrent || _done.Count > 0 || !(_state.HostsWithoutImages.Any() || _state.IsStopped))
            return [];
        var steps = await Observation.OfAsync(() => ImageSupply.PlanAsync(context, hosts: null, cancel), cancel);
        foreach (string failure in steps.Failed("could not check the hosts for missing images"))
            context.Report.Warn("images", failure);
        return steps.Known ?? [];
    }

    /// <summary>Whether a member has lost its volume while another is still starting. The repair depends on that member's data.</summary>
    private bool IsEtcdUndecided(ClusterState state) =>
        state.EtcdExits(context.Topology) is { Count: > 0 } exits
        && state
            .Active(context.Topology, MemberKind.Etcd)
            .ExceptBy(exits.Keys, static m => m.Name)
            .Select(m => state.TasksOf(m.Service))
            .Any(static tasks => tasks.Any(MemberTasks.IsStarting) && !MemberTasks.FailsRepeatedly(tasks));

    private Task<bool> WaitForEtcdAsync(CancellationToken cancel) =>
        Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () => !IsEtcdUndecided(await new StateReader(context).SwarmAsync(cancel)),
            cancel
        );

    private async Task WaitForLeaderAsync(CancellationToken cancel)
    {
        TimeSpan limit = context.Scale.Of(LeaderLimit);
        if ((await new GateWait(context, Gate.Leader.OrMaintenance()).RunAsync(limit, cancel)).Reason is { } reason)
            context.Report.Warn("repair", $"no leader was found within {limit.TotalSeconds:0} s: {reason}");
    }
}

internal enum RepairScope
{
    None,

    /// <summary>Images, node labels and certificates, without which no operation can run.</summary>
    Infrastructure,

    /// <summary>As <see cref="Infrastructure"/>, with a new CA if ca.key is lost.</summary>
    NewCa,

    All,
}
