using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Restore;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Commands.Standby;

/// <summary>
/// A standby cluster has WAL that is not part of the other cluster's history any more once that one was restored to an earlier time. Where
/// pg_rewind does not take it back, it copies all data anew.
/// </summary>
internal static class NewCopy
{
    /// <param name="view">Of a cluster that follows another one.</param>
    /// <param name="discardWrites">Whether the data may be given up.</param>
    /// <param name="confirm">This cluster's name, typed; null to ask for it.</param>
    public static async Task RunAsync(
        CommandContext context,
        StandbyTopology other,
        ClusterView view,
        bool discardWrites,
        string? confirm,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        (Observation<WalPosition> own, Observation<WalPosition> theirs) = await FollowedHistory.AskAsync(
            context,
            other,
            view.Leader?.Name ?? topology.Patroni.Members[0].Name,
            cancel
        );
        bool compared = own.IsSeen(out WalPosition? here, out string? reason) & theirs.IsSeen(out WalPosition? there, out string? unseen);
        FollowedHistory? history = compared ? new(other.Cluster, here!, there!) : null;
        if (history?.Follows == true)
        {
            context.Report.Good("leader", $"{topology.Name} is already a standby of {other.Cluster}");
            return;
        }
        if (history is null && !discardWrites)
        {
            context.Report.Warn(
                "history",
                $"could not determine whether {topology.Name} can still replicate from {other.Cluster}: {reason ?? unseen}"
            );
            return;
        }
        if (!discardWrites)
            throw new DeployException(
                ExitCode.Failed,
                $"{topology.Name} {history}. Nothing was changed.",
                FollowedHistory.Remedy(topology)
            );
        if (unseen is not null)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"The state of {other.Cluster} could not be read ({unseen}), so its data may not be available to copy. Nothing was "
                    + "changed.",
                "Check the hosts, port and repository in standbyOf."
            );
        context.Report.ConfirmTyped(
            (history is null ? "" : $"{topology.Name} {history}. ")
                + $"All members of {topology.Name} will stop and copy the data of {other.Cluster}. The current data directories are "
                + "renamed and kept.",
            topology.Name,
            confirm
        );
        await new InPlaceRestore(context).CopyAnewAsync(cancel);
        await context.Report.StepAsync(
            $"copy {other.Cluster}",
            $"Copying the data of {other.Cluster}",
            () => DemoteCommand.FollowsAsync(context, other, cancel)
        );
        context.Report.Good("copied", $"{topology.Name} is a standby of {other.Cluster}");
    }
}
