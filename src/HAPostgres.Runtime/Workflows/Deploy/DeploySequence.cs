using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Workflows.Images;
using HAPostgres.Runtime.Workflows.Import;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Upgrade;
using Stage = System.Func<System.Threading.Tasks.Task<HAPostgres.Runtime.Workflows.PlannedOperation[]>>;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Selects the operations of <c>deploy</c>, which the runner executes as one plan. Each keeps its own journal record.</summary>
internal sealed class DeploySequence(CommandContext context, DeployOptions options, CancellationToken cancel) : IDisposable
{
    private readonly WorkflowRunner _runner = new(context);

    private DeployWorkflow _deployment = NewDeployment(context, options);

    /// <summary>The last line of the command.</summary>
    public (string Subject, string Text) Result { get; private set; }

    /// <summary>Runs after the repair, because it would create a missing data directory without a confirmation.</summary>
    public Func<Task> Setup { get; init; } = static () => Task.CompletedTask;

    private bool Repairs => !options.PrecedesRestore;

    private string Cluster => context.Topology.Name;

    /// <returns>The steps that were executed or, in a dry run, planned.</returns>
    /// <remarks>The loss of an etcd volume shows only after its service has started, so the repair may have to run again.</remarks>
    public async Task<IReadOnlyList<Step>> RunAsync(bool rebuild)
    {
        HashSet<string> refusing = [.. await RefusingAsync()];
        while (true)
        {
            try
            {
                return await RepairAndDeployAsync(rebuild);
            }
            catch (DeployException e) when (Repairs && !rebuild && !options.Finish && e.ExitCode == ExitCode.Failed)
            {
                if (await RefusingAsync() is var now && refusing.IsSupersetOf(now))
                    throw;
                refusing.UnionWith(now);
                context.Report.Warn("etcd", $"{e.Message} The deployment resumes with a repair.");
                _deployment.Dispose();
                _deployment = NewDeployment(context, options);
            }
        }
    }

    public void Dispose()
    {
        context.PlannedImages = [];
        _deployment.Dispose();
    }

    // With --finish, --unchecked applies only to the upgrade or the import.
    private static DeployWorkflow NewDeployment(CommandContext context, DeployOptions options) =>
        new(context, options with { Unchecked = options is { Unchecked: true, Finish: false } });

    private async Task<string[]> RefusingAsync()
    {
        var swarm = await Observation.OfAsync(() => new StateReader(context).SwarmAsync(cancel), cancel);
        return
        [
            .. (swarm.Known?.EtcdExits(context.Topology) ?? []).Where(static e => e.Value == EtcdExit.Refused).Select(static e => e.Key),
        ];
    }

    private async Task<IReadOnlyList<Step>> RepairAndDeployAsync(bool rebuild)
    {
        if (Repairs)
        {
            ClusterRepair repair = new(context, RepairScope.All);
            await repair.RunAsync(_runner, options.Data.Typed, cancel);
            await repair.RequireNetworkAsync(cancel);
        }
        await Setup();
        if (context.Repairs.Count > 0 && await DeployWorkflow.BlockingDrainAsync(context, cancel) is { } drain)
            return await EndAfterRepairAsync(drain, rebuild);
        string? confirm = options.Data.Typed.FirstOrDefault(name => name.Trim() == Cluster);
        using UpgradeRollback rollback = new(context, confirm);
        if (await new DatabaseImport(context).EndingAsync(options, cancel) is { } ending)
        {
            if (options.Finish && !await UpgradeChecks.IsWantedAsync(context, cancel))
                return await DeployAsync([Finish(ending, "import", ending.Result)], rebuild, imports: false);
            string next = options.Finish ? " Run 'deploy' to start the major upgrade." : "";
            await _runner.RunAsync([Last(ending, "import", s => ending.Result(s) + next)], cancel);
        }
        else if (options.Finish)
        {
            UpgradeFinish finish = new(context, confirm, options.Unchecked);
            return await DeployAsync([Finish(finish, "finished", s => $"{Runs(s.Record.To)} on all members")], rebuild, imports: true);
        }
        else if (!await MajorUpgrade.AppliesAsync(context, options, cancel))
            return await DeployAsync([], rebuild, imports: !options.Rollback);
        else if (rebuild || options.Drop)
            throw DeployException.BadUsage("--rebuild and --drop cannot be combined with a major upgrade.", "Use them before or after it.");
        else if (options.Rollback)
            await _runner.RunAsync(
                [Last(rollback, "rolled back", s => $"{Runs(s.Record.From)}. Set postgres.version to {s.Record.From} in the manifest")],
                cancel
            );
        else
        {
            UpgradeWorkflow workflow = new(context, confirm);
            Stage upgrade = Last(workflow, "upgraded", s => $"{Runs(s.Record.To)}. {workflow.Checkpoint(s).Remedy}");
            bool resumes = await UnfinishedOperation.FindAsync(context, OperationKind.Upgrade, cancel) is not null;
            await _runner.RunAsync(resumes ? [upgrade] : [ImagesAsync, upgrade], cancel);
        }
        return _runner.Steps;

        string Runs(int version) => $"{Cluster} runs PostgreSQL {version}";
    }

    /// <summary>A drain permits a repair, but no deployment. The command succeeds if the repair was all that it was asked for.</summary>
    private async Task<IReadOnlyList<Step>> EndAfterRepairAsync(UnfinishedOperation drain, bool rebuild)
    {
        DesiredState? deployed = (await new StateReader(context).StackAsync(cancel)).Deployed;
        bool isDeployed = deployed?.ConfigNames.SetEquals(DesiredState.Of(context.Topology, context.Swarm.SwarmId).ConfigNames) == true;
        if (!isDeployed || rebuild || options is not { Rollback: false, Finish: false, Drop: false, RemoveMembers: false })
            throw DeployException.Failed($"The deployment cannot run: {drain}.", $"{drain.Remedy} After the drain, run the command again.");
        Result = ("repaired", $"{Cluster} was not compared with the manifest, because {drain}");
        return _runner.Steps;
    }

    private async Task<IReadOnlyList<Step>> DeployAsync(Stage[] finish, bool rebuild, bool imports)
    {
        Stage[] stages = [Deferrable(ImagesAsync), Deferrable(() => ChangesAsync(imports))];
        // The result of a rebuild determines the plan. A finish precedes it, because its jobs need the deployed images.
        await _runner.RunAsync(rebuild ? finish : [.. finish, .. stages], cancel);
        if (!rebuild)
            return _runner.Steps;
        (Step rebuilt, List<string> failed) = await ImageRebuild.RunAsync(context, cancel);
        Step[] earlier = [.. _runner.Steps, rebuilt];
        await _runner.RunAsync(stages, cancel);
        if (failed.Count > 0)
            throw DeployException.Failed(
                $"These images could not be rebuilt: {string.Join(", ", failed)}. The others are deployed.",
                "Fix the cause in the warnings above, then run 'deploy --rebuild' again."
            );
        return [.. earlier, .. _runner.Steps.Skip(earlier.Length - 1)];
    }

    private async Task<PlannedOperation[]> ImagesAsync()
    {
        // A rollback does not use the manifest's images.
        if (options.Rollback || context.Engines is not { } engines)
            return [];
        ImageSupply supply = new(context, engines, await ImageSupply.HostsAsync(context, cancel));
        PlannedOperation images = _runner.PlanUnrecorded(await supply.StepsAsync(cancel), "Distribute these images?", cancel);
        context.PlannedImages = supply.Supplied;
        return [images with { Run = DistributeAsync }];

        Task DistributeAsync()
        {
            context.PlannedImages = [];
            return images.Run();
        }
    }

    /// <summary>These are one stage, so that an import is checked before the deployment changes anything.</summary>
    private async Task<PlannedOperation[]> ChangesAsync(bool imports)
    {
        ImportWorkflow? import = imports ? await new DatabaseImport(context).PrepareAsync(cancel) : null;
        Stage deploy = Last(_deployment, options.Rollback ? "rolled back" : "deployed", s => $"{Cluster} is ready ({Changes(s)})");
        return [.. await deploy(), .. import is null ? [] : await Last(import, "import", import.Result)()];

        string Changes(Deployment state) =>
            !state.Plan.IsEmpty ? Plural.Of(state.Plan.Changes.Count, "change")
            : context.Repairs.Count > 0 ? "repaired"
            : "no changes";
    }

    /// <summary>An obstacle to a later stage prevents neither a finish nor the distribution of an image that the stage needs.</summary>
    private Stage Deferrable(Stage stage) =>
        async () =>
        {
            try
            {
                return await stage();
            }
            catch (DeployException e)
                when ((options.Finish && _runner.Steps.Count == context.Repairs.Count)
                    || context.PlannedImages.Intersect(e.MissingImages.Concat(context.Jobs.MissingImages)).Any()
                )
            {
                context.Report.Warn("plan", $"the remaining changes are planned after the listed steps: {e.Message}");
                return [];
            }
        };

    private Stage Last<TState>(IWorkflow<TState> workflow, string subject, Func<TState, string> text) =>
        async () => [await _runner.PlanAsync(workflow, state => Result = (subject, text(state)), cancel)];

    private Stage Finish<TState>(IWorkflow<TState> workflow, string subject, Func<TState, string> text) =>
        context.Options.DryRun
            ? Last(workflow, subject, text)
            : async () => [await _runner.PlanAsync(workflow, state => context.Report.Good(subject, text(state)), cancel)];
}
