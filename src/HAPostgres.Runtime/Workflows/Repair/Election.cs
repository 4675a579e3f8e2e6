using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>
/// Calls hapg_agent/election, which decides which member may lead. Members that start elect a leader automatically. A Patroni that is
/// already running rejects an etcd whose Raft term has gone back, so it must be examined and restarted from outside.
/// </summary>
internal sealed class Election(CommandContext context, ClusterState state)
{
    private readonly EtcdAdministration _etcd = new(context);
    private readonly DeployedMember[] _members = state.Active(context.Topology);

    /// <summary>An obstacle is no error, because the deployment may bring back the member.</summary>
    /// <param name="primary">The member that is still serving; null to compare the data.</param>
    public async Task RunAsync(string? primary, CancellationToken cancel)
    {
        ClusterRecord record = await (primary is null ? ExamineAsync(cancel) : ClusterRecord.ReadAsync(context, cancel));
        if (record.Lost && (primary ?? (record.Obstacles.Count == 0 ? record.Candidate : null)) is { } leader)
            await StartAsync(leader, record, cancel);
    }

    /// <summary>Selects a leader despite obstacles, after a typed confirmation.</summary>
    /// <returns>Null if etcd has a usable record, or cannot be read.</returns>
    public async Task<string?> ForceAsync(string? to, string? confirm, CancellationToken cancel)
    {
        if ((await Observation.OfAsync(() => ExamineAsync(cancel), cancel)).Known is not { Lost: true } record)
            return null;
        await RequireNoPrimaryAsync(cancel);
        string leader = to
            ?? record.Candidate
            ?? throw DeployException.Failed($"No member can lead: {record.Risks}.", ClusterRecord.BringBack);
        if (!record.Eligible.Contains(leader))
            throw DeployException.BadUsage($"{leader} is not a member that has usable data and may lead.", "Omit --to.");
        string risks = $"{(leader == record.Candidate ? "" : $"{record.Candidate} has the newest data; ")}{record.Risks}".TrimEnd(' ', ';');
        if (risks.Length > 0)
            context.Report.ConfirmTyped($"The cluster will lose any acknowledged commits that {leader} lacks: {risks}.", leader, confirm);
        else
            context.Report.Confirm($"Promote {leader}? It has the newest data.", context.Options.Yes);
        await RequireNoPrimaryAsync(cancel);
        await StartAsync(leader, record, cancel);
        string remedy = $"Run 'doctor' and 'logs {leader}' to find the cause.";
        await new SharedSteps(context).WaitForLeader(leader, remedy, view => view.Leader!.Name == leader).Run(cancel);
        return leader;
    }

    public async Task RestartPatroniAsync(DeployedMember member, CancellationToken cancel)
    {
        if (state.NodeOf(context.Topology, member.Host) is not { Availability: "active" } node)
            return;
        var result = await new AgentClient(context).RunAsync(new RestartPatroni(member.Service.Spec!.Name!), HostJob.On(node), cancel);
        result.Need($"Could not restart Patroni on {member.Name}", "Fix the cause, then run the command again.");
    }

    private async Task RequireNoPrimaryAsync(CancellationToken cancel)
    {
        if (Leadership.Of(await MemberProbe.AskAsync(context, cancel)) is Leadership.Led led)
            throw DeployException.Failed($"{led.Member} is running as the leader. Nothing was changed.", "Run 'doctor' to see the repair.");
    }

    private async Task<ClusterRecord> ExamineAsync(CancellationToken cancel)
    {
        ClusterRecord record = await ClusterRecord.ReadAsync(context, cancel);
        if (!record.Lost)
            return record;
        IReadOnlyList<PatroniMember> deployed = state.Running(context.Topology).Patroni.Members;
        var unreported = _members.Select(static m => m.Name).Except(record.Waiting);
        var reports = await Task.WhenAll(unreported.Select(async m => (m, await Observation.OfAsync(() => ReportAsync(m), cancel))));
        record = await ClusterRecord.ReadAsync(context, cancel);
        // An earlier report of such a member may be outdated.
        foreach ((string name, Observation<Done> report) in reports.Where(static r => r.Item2.Known is null))
            record.Obstacles[name] = report.Failed("could not be examined")[0];
        // A member that a completed deployment has removed can remain in the lists of the others.
        var current = deployed.Select(static m => m.Name).Concat(_members.Select(static m => m.Name));
        return state.Deployed is null ? record : record.Without(record.Obstacles.Keys.Except(current));

        async Task<Done> ReportAsync(string name)
        {
            PatroniMember? member = deployed.FirstOrDefault(m => m.Name == name);
            Examine request = new(_etcd.Members, _etcd.Prefix, name, member is { MayLead: true } ? member.FailoverPriority ?? 1 : 0);
            SwarmJob job = await new MemberData(context).JobAsync(name, cancel) with { Networks = new InternalJob(context).Networks };
            return (await new AgentClient(context).RunAsync(request, job, cancel)).Value;
        }
    }

    /// <summary>The others restart when the leader has registered, because an image of an earlier release does not wait for it.</summary>
    private async Task StartAsync(string leader, ClusterRecord record, CancellationToken cancel)
    {
        var selection = await new InternalJob(context).RunAsync(new Select(_etcd.Members, _etcd.Prefix, leader), cancel);
        // A member has started to lead in the meantime.
        if (!selection.Need($"Could not select {leader}", "Run the command again."))
            return;
        foreach (DeployedMember member in _members.Where(m => m.Name == leader))
            await ServiceScale.SetAsync(context, member.Service.Spec!.Name!, 1, cancel);
        ILookup<bool, DeployedMember> running = _members.ExceptBy(record.Waiting, static m => m.Name).ToLookup(m => m.Name == leader);
        await Task.WhenAll(running[true].Select(m => RestartPatroniAsync(m, cancel)));
        if (await Wait.UntilAsync(context.Clock, context.Scale.Of(ClusterRepair.LeaderLimit), HasRegisteredAsync, cancel))
            await Task.WhenAll(running[false].Select(m => RestartPatroniAsync(m, cancel)));
        else
            context.Report.Warn(
                leader,
                $"has not registered in etcd within {context.Scale.Of(ClusterRepair.LeaderLimit).TotalSeconds:0} s"
            );

        async Task<bool> HasRegisteredAsync() =>
            (await Observation.OfAsync(() => ClusterRecord.ReadAsync(context, cancel), cancel)).Known is { Configuration.Length: > 0 };
    }

    [AgentJob("examine", "patroni.election.examine")]
    internal sealed record Examine(string[] Members, string Prefix, string Member, int Priority) : IAgentRequest<Done>;

    [AgentJob("select-leader", "patroni.election.select")]
    internal sealed record Select(string[] Members, string Prefix, string Member) : IAgentRequest<bool>;

    [AgentJob("confirm-record", "patroni.election.confirm")]
    internal sealed record Confirm(string[] Members, string Prefix) : IAgentRequest<Done>;

    [AgentJob("release", "patroni.election.release")]
    internal sealed record Release : IAgentRequest<Done>;

    [AgentJob("restart-patroni", "host.engine.restart_patroni")]
    internal sealed record RestartPatroni(string Service) : IAgentRequest<Done>;
}
