using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Upgrade;

/// <summary>Plans an upgrade that has not started. It changes nothing but temporary files on the leader's host.</summary>
internal sealed class UpgradeChecks(CommandContext context)
{
    /// <summary>Space for the WAL that accumulates until the repositories accept the new version.</summary>
    private const long SpareBytes = 1 << 30;

    private static readonly TimeSpan s_verificationAge = TimeSpan.FromDays(7);

    private readonly List<string> _obstacles = [];

    private ClusterTopology Topology => context.Topology;

    /// <summary>Whether the manifest raises the major version of a deployed cluster.</summary>
    public static async Task<bool> IsWantedAsync(CommandContext context, CancellationToken cancel) =>
        await new StateReader(context).StackAsync(cancel) is { Specs.Count: > 0 } swarm
        && swarm.DeployedTopologies.Any(t => t.Postgres.Version < context.Topology.Postgres.Version);

    /// <param name="hasImages">Whether the hosts can run the new image, which the trial requires.</param>
    /// <returns>The state is null if the plan is blocked before the members have been assigned their roles.</returns>
    public async Task<(Plan Plan, UpgradeState? State)> RunAsync(bool hasImages, CancellationToken cancel)
    {
        ClusterState before = await new StateReader(context).ForPlanAsync(cancel);
        DesiredState desired = DesiredState
            .Of(Topology, context.Swarm.SwarmId)
            .WithHostNames(Topology, before.Nodes)
            .WithDeployedUrls(Topology, before);
        Plan plan = Planner.Make(Topology, desired, before);
        ClusterTopology deployed = before.DeployedTopologies.MinBy(static t => t.Postgres.Version)!;
        _obstacles.AddRange(plan.Blockers.Where(static b => b.Flag != "--confirm").Select(static b => b.Text));
        _obstacles.AddRange(await NodeReservations.ShortagesAsync(context, before, desired.Services, before.Nodes, cancel));
        await CheckClusterAsync(before, deployed, plan, cancel);

        UpgradeState? state = _obstacles.Count == 0 ? Assign(before, deployed, desired) : null;
        if (state is not null)
            await CheckBackupsAsync(cancel);
        if (state is not null && hasImages)
            state = await context.Report.StepAsync("trial", "Running pg_upgrade on a copy of the schema", () =>
                TryAsync(state, before, cancel)
            );

        string[] unseen = hasImages ? [] : ["the result of the trial upgrade: the hosts lack the new image ('plan --yes' distributes it)"];
        Change version = new(
            Subject.Setting,
            "postgres.version",
            "",
            $"{deployed.Postgres.Version}",
            $"{Topology.Postgres.Version}",
            Effect.RestartOfLeader
        );
        plan = new(
            [
                version,
                .. plan.Changes.Select(static c =>
                    c.Effect is Effect.RestartOfReplica or Effect.Switchover ? c with { Effect = Effect.RestartOfLeader } : c
                ),
            ],
            [.. _obstacles.Select(static o => new Blocker(o, null))],
            [.. plan.Notes, .. state is null ? [] : Notes(state, plan)],
            [.. plan.Unseen, .. unseen]
        );
        return (plan, state);
    }

    private async Task CheckClusterAsync(ClusterState before, ClusterTopology deployed, Plan plan, CancellationToken cancel)
    {
        string first = $"Deploy with postgres.version {deployed.Postgres.Version} first.";
        if (before.Deployed is null)
            _obstacles.Add($"The last deployment is unfinished or was not recorded. {first}");
        string[] others = [.. plan.Changes.Where(IsStructural).Select(static c => c.Name).Distinct()];
        if (others.Length > 0)
            _obstacles.Add($"An upgrade cannot be combined with the changes to {string.Join(", ", others)}. {first}");
        if (
            (await new GateWait(context, Gate.Failover.And(Gate.Members)).RunAsync(deployed.Patroni.Ttl.TimeSpan, cancel)).Reason is
            { } missing
        )
            _obstacles.Add($"An upgrade requires a healthy cluster: {missing}. Run 'doctor' to find the cause.");
        _obstacles.AddRange(before.UnseenForOrder.Select(static u => $"Could not read {u}. Run 'doctor' to find the cause."));
        foreach (UnfinishedOperation other in await UnfinishedOperation.ReadAsync(context, cancel))
        {
            if (other.Kind != OperationKind.Upgrade)
                _obstacles.Add($"An upgrade cannot start: {other}. {other.Remedy}");
        }
    }

    private bool IsStructural(Change change) =>
        change.Subject is Subject.Network or Subject.Secret or Subject.NodeLabel or Subject.Member
        || (change.Subject == Subject.Service && (change.Creates || change.Removes || (change.IsImage && !IsSwitched(change.Name))));

    private bool IsSwitched(string service) => ServiceKinds.Of(Topology, service) is ServiceKind.Patroni or ServiceKind.Backup;

    private UpgradeState? Assign(ClusterState before, ClusterTopology deployed, DesiredState desired)
    {
        string? leader = before.Members.Need("The cluster state", "Run 'status'.").Leader?.Name;
        PatroniMember[] replicas = [.. Topology.Patroni.Members.Where(m => m.Name != leader)];
        bool synchronous = Topology.Patroni.SynchronousMode != SynchronousMode.Off;
        PatroniMember? kept = replicas.LastOrDefault(m => m.MayLead && (!synchronous || replicas.Any(r => r != m && r.MayBeSynchronous)));
        if (leader is null || kept is null)
        {
            _obstacles.Add(
                "An upgrade requires a leader, a replica that can become the leader after a rollback, and another replica that can be "
                    + "synchronous. Change the members' settings, or switch over."
            );
            return null;
        }
        DesiredState old = before.Deployed!;
        DesiredState target = desired with
        {
            Services = [.. desired.Services.Select(s => IsSwitched(s.Name!) ? s : old.Services.Single(o => o.Name == s.Name))],
        };
        target = target with { ConfigNames = desired.ConfigsFor(target.Services).ToHashSet() };
        UpgradeRecord record = new()
        {
            Id = new MemberData(context).NewId(),
            From = deployed.Postgres.Version,
            To = Topology.Postgres.Version,
            Leader = leader,
            Kept = kept.Name,
            Previous = before.LastRecord!.Number,
            Target = target.Recorded(),
        };
        return new(record, deployed, old, target);
    }

    private async Task CheckBackupsAsync(CancellationToken cancel)
    {
        if (!(await Observation.OfAsync(() => BackupProbe.ReadAsync(context, cancel), cancel)).IsSeen(out var backups, out string? reason))
            _obstacles.Add($"Could not read the backups: {reason}. Run 'backups' to find the cause.");
        else if (backups.Unseen.Any() || backups.Set.Repositories.Any(static r => r.Fault is not null))
            _obstacles.Add("An upgrade requires that every repository is available and has a backup. Run 'backups' to find the cause.");
        else if (!backups.Verified.Any(v => v.ProvesRestore && context.Clock.GetUtcNow() - v.Ended < s_verificationAge))
            _obstacles.Add($"No backup has passed a verification in the last {s_verificationAge.Days} days. Run 'restore --verify'.");
    }

    private async Task<UpgradeState> TryAsync(UpgradeState state, ClusterState before, CancellationToken cancel)
    {
        UpgradeJobs jobs = new(context, state);
        try
        {
            // This also pulls the new image on every member's host.
            long[] free = await Task.WhenAll(state.Members.Select(m => jobs.RunAsync<long>("space", m, cancel)));
            if (!HasSpace(state, free, SpareBytes))
                return state;
            await ImageContents.CheckAsync(
                context,
                [(ServiceKind.Patroni, Topology.Patroni.Image)],
                NodeLabels.HostsOf(Topology, before.Nodes),
                cancel
            );
            await jobs.RunAsync("stage-trial", state.Record.Leader, cancel);
            Report trial = await jobs.RunAsync<Report>("trial", state.Record.Leader, cancel);
            _obstacles.AddRange(trial.Obstacles);
            HasSpace(state, free, trial.Bytes + SpareBytes);
            state = state with
            {
                Record = state.Record with { TrialSeconds = trial.Seconds, Collations = trial.Collations },
                Warnings = trial.Warnings,
            };
        }
        catch (DeployException e)
        {
            _obstacles.Add($"{e.Message} {e.Remedy}");
        }
        TimeSpan limit = state.Deployed.PgBouncer.QueryWaitTimeout.TimeSpan;
        if (limit > TimeSpan.Zero && 1.5 * state.ExpectedPause > limit)
            _obstacles.Add(
                $"The expected pause is {state.ExpectedPause.TotalSeconds:0} s, and the poolers disconnect clients that wait for "
                    + $"{limit.TotalSeconds:0} s. First deploy a pgbouncer.queryWaitTimeout of {2 * state.ExpectedPause.TotalSeconds:0} s."
            );
        return state;
    }

    private bool HasSpace(UpgradeState state, long[] free, long needed)
    {
        foreach ((string member, long disk) in state.Members.Zip(free).Where(m => m.Second < needed))
            _obstacles.Add($"The upgrade needs {needed >> 20} MB on the disk of {member}, but {disk >> 20} MB are free. Free some space.");
        return free.All(disk => disk >= needed);
    }

    private IEnumerable<string> Notes(UpgradeState state, Plan plan)
    {
        UpgradeRecord record = state.Record;
        if (record.TrialSeconds > 0)
            yield return $"expected pause: about {state.ExpectedPause.TotalSeconds:0} s "
                + $"(pg_upgrade took {record.TrialSeconds:0} s in the trial)";
        if (state.Deployed.PoolsSessions)
            yield return "in session pooling, open connections are closed at the start of the pause";
        yield return $"{record.Kept} keeps version {record.From} until 'deploy --finish'. Until then, 'deploy --rollback' returns to "
            + "its data and discards all writes since the pause";
        var later = plan.Changes.Where(c =>
            c.Subject is Subject.Role or Subject.Database || (c.Subject == Subject.Service && !IsSwitched(c.Name))
        );
        if (string.Join(", ", later.Select(static c => c.Name).Distinct()) is { Length: > 0 } names)
            yield return $"'deploy --finish' applies the changes to {names}";
        foreach (string warning in state.Warnings)
            yield return warning;
    }

    /// <summary>The output of the job "trial".</summary>
    internal sealed record Report(long Bytes, double Seconds, string[] Obstacles, string[] Warnings, string Collations);
}
