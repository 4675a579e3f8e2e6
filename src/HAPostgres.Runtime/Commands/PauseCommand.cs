using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Commands;

/// <summary>Patroni's maintenance mode, in which there is no failover and no restart.</summary>
internal static class PauseCommand
{
    public static CommandDefinition Definition { get; } =
        new(
            "pause",
            "Enable Patroni's maintenance mode, which disables automatic failover and restarts until 'resume'.",
            static (context, _, cancel) => SetAsync(context, paused: true, cancel)
        )
        {
            Guard = new(true, InMaintenance.Allowed, true, "a member that a rolling update restarts would stay down in maintenance mode"),
            Examples = ["pause --yes                          pause before etcd or network maintenance"],
        };

    public static async Task<ExitCode> SetAsync(CommandContext context, bool paused, CancellationToken cancel)
    {
        // 'deploy' is rejected in maintenance mode, so this command repairs what keeps it from reaching Patroni.
        if (!paused && (await context.Observer.LookAsync(cancel)).Known is null)
            await new ClusterRepair(context, RepairScope.All).RunAsync(new(context), [], cancel);
        // An unfinished operation decides itself when its members start.
        bool startsMembers =
            !paused
            && (await ClusterObserver.SeeAsync(context, cancel)) is { Paused: true } view
            && view.Members.Any(static m => m.State == "stopped")
            && !(await UnfinishedOperation.ReadAsync(context, cancel)).Any(Conflicts.IsOffline);
        bool isSet = await new MaintenanceSwitch(context).SetAsync(paused, cancel);
        context.Report.Good(
            "maintenance",
            (paused, isSet) switch
            {
                (true, true) => "the cluster is already in maintenance mode",
                (true, false) => "enabled; Patroni does not manage the cluster until you run 'resume'",
                (false, true) => "the cluster is not in maintenance mode",
                (false, false) => "disabled; Patroni manages the cluster again",
            }
        );
        if (startsMembers)
            await ClusterRecovery.WaitAsync(context, "Maintenance mode is disabled", cancel);
        context.Report.Json(new { Paused = paused });
        return ExitCode.Success;
    }
}
