using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Explains a wait for a leader while the members compare their data, and helps or ends an election that is stuck.</summary>
internal sealed class ElectionWatch(CommandContext context)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(20);

    private readonly HashSet<string> _restarted = [];
    private long _checked = context.Clock.GetTimestamp();
    private string? _risks;
    private bool _helped;

    private bool IsDue => context.Clock.GetElapsedTime(_checked) >= s_interval;

    /// <summary>After etcd has restarted, a member does not lead alone without this confirmation.</summary>
    public async Task ConfirmRecordAsync(CancellationToken cancel)
    {
        EtcdAdministration etcd = new(context);
        var confirmed = await new InternalJob(context).RunAsync(new Election.Confirm(etcd.Members, etcd.Prefix), cancel);
        if (!confirmed.Succeeded)
            context.Report.Warn("etcd", $"could not confirm the record, so the leader waits for the other members: {confirmed.Error}");
    }

    /// <summary>Returns when a member waits for the others. One with the image of an earlier release never does.</summary>
    public Task WaitForReportAsync(CancellationToken cancel) =>
        Wait.UntilAsync(context.Clock, context.Options.Timeout, async () => await ReadAsync(cancel) is { Waiting.Length: > 0 }, cancel);

    public async Task CheckAsync(CancellationToken cancel)
    {
        if (IsDue)
            await CheckAsync((await context.Observer.LookAsync(cancel)).Known, cancel);
    }

    public async Task CheckAsync(ClusterView? view, CancellationToken cancel)
    {
        if (!IsDue)
            return;
        ClusterState state = await new StateReader(context).StackAsync(cancel);
        await (view?.Leader is null ? ElectAsync(state, cancel) : RegisterAsync(state with { Members = Observation.Seen(view) }, cancel));
        _checked = context.Clock.GetTimestamp();
    }

    /// <summary>A Patroni process that started before the election must restart to register in the new etcd.</summary>
    /// <exception cref="DeployException">A member has diverged, so it will not register.</exception>
    private async Task RegisterAsync(ClusterState state, CancellationToken cancel)
    {
        var absent = state.Active(context.Topology).ExceptBy(state.Members.Known!.Members.Select(static m => m.Name), static m => m.Name);
        if (absent.Any(m => Gate.TasksOf(m).IsOpen(context.Topology, state)))
            state = await new StateReader(context).WithClusterAsync(state, StateParts.Access | StateParts.Record, TimeSpan.Zero, cancel);
        if (new ElectionRules(context.Topology, state).Diverged().FirstOrDefault() is { } diverged)
            throw diverged.Rejection();
        var steps = new MemberRules(context.Topology, state).Find().SelectMany(static f => f.Steps).Where(s => _restarted.Add(s.Subject));
        foreach (Step step in steps.Select(new RepairActions(context, state).Of))
            await context.Report.StepAsync(step.Subject, step.Title, () => step.Run(cancel));
    }

    private async Task ElectAsync(ClusterState state, CancellationToken cancel)
    {
        ClusterRecord? record = state.IsEtcdDown(context.Topology) ? null : await ReadAsync(cancel);
        (string? before, _risks) = (_risks, record is { Lost: true } ? record.Risks : null);
        if (_risks != before && _risks?.Length > 0)
            context.Report.Warn("leader", $"{ClusterRecord.Missing}, so the members compare their data: {_risks}");
        // A member whose task is still starting will report its data.
        if (_risks is null || _risks != before || !Gate.TasksOf(state.Active(context.Topology)).IsOpen(context.Topology, state))
            return;
        // The repair could not complete the election if this deployment first had to restore etcd or a member.
        if (!_helped)
            await new Election(context, state).RunAsync(primary: null, cancel);
        else if (_risks.Length > 0)
            throw DeployException.Failed($"{record!.Reason}.", $"{ClusterRecord.BringBack} {ClusterRecord.AcceptLoss}");
        _helped = true;
    }

    private async Task<ClusterRecord?> ReadAsync(CancellationToken cancel) =>
        (await Observation.OfAsync(() => ClusterRecord.ReadAsync(context, cancel), cancel)).Known;
}
