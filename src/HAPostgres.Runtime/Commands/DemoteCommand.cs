using System.CommandLine;
using System.Text.Json.Nodes;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Standby;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Commands;

/// <summary>
/// Lets a cluster that takes writes follow its standby cluster, which is promoted afterwards. In this order nothing is lost: the leader
/// stops last and cleanly, and then ends only when its standbys have all of its WAL.
/// </summary>
internal static class DemoteCommand
{
    private static readonly Option<bool> s_discardWrites = new("--discard-writes")
    {
        Description =
            "Replicate from the other cluster even though it was already promoted, and discard the writes that did not reach it. "
            + "On a standby cluster whose primary cluster was restored, copy all data again.",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "Confirm --discard-writes with this cluster's name instead of a prompt.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "demote",
            "Stop accepting writes and become a standby of the other cluster. Then run 'promote' for the other cluster to resume writes.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_discardWrites), parsed.GetValue(s_confirm), cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "it stops all members, and Patroni would not start them again"),
            Options = [s_discardWrites, s_confirm],
            Examples =
            [
                "demote                               start a planned switchover between clusters",
                "demote --discard-writes              rejoin after the other cluster was promoted or restored",
            ],
        };

    /// <summary>Bytes. What is further behind would hold up the stop of the leader for long.</summary>
    private const long CaughtUp = 16 << 20;

    /// <param name="discardWrites">Whether to follow a cluster that takes writes of its own, and give up what was written here
    /// since.</param>
    /// <param name="confirm">This cluster's name, typed, for <paramref name="discardWrites"/>; null to ask for it.</param>
    public static async Task<ExitCode> RunAsync(CommandContext context, bool discardWrites, string? confirm, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        StandbyTopology other = Stated(topology);
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        // Where no member of a standby cluster can follow any more, nobody leads.
        if (view.IsStandby || (discardWrites && view.ServingLeader is null && await FollowsByConfigurationAsync(context, cancel)))
        {
            await NewCopy.RunAsync(context, other, view, discardWrites, confirm, cancel);
            context.Report.Json(new { Follows = other.Cluster });
            return ExitCode.Success;
        }
        if (other.Hosts.Count == 0)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"standbyOf specifies only a repository for {other.Cluster}, so 'demote' cannot verify that all writes of "
                    + $"{topology.Name} have been replicated. Nothing was changed.",
                $"Set standbyOf.hosts to hosts that publish the leader of {other.Cluster}, build, and run 'deploy'."
            );
        if (view.ServingLeader is not { } leader)
            throw new DeployException(ExitCode.Failed, $"{topology.Name} has no leader.", "Run 'status' and 'doctor' to find the cause.");
        JsonNode upstream = DesiredState.Of(topology).Dynamic[DynamicConfiguration.Standby]!.DeepClone();
        (WalPosition here, WalPosition there) = await PositionsAsync(context, other, leader.Name, cancel);
        if (TakesWrites(context.Topology, other, here, there, discardWrites))
        {
            context.Report.ConfirmTyped(
                $"{other.Cluster} accepts writes, and {topology.Name} will become its standby. All writes to {topology.Name} that "
                    + $"did not reach {other.Cluster} before its promotion will be deleted.",
                topology.Name,
                confirm
            );
            // Patroni stops the leader at once, and rewinds its data to where the other cluster went on.
            JsonObject patch = new() { [DynamicConfiguration.Standby] = upstream };
            (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", patch.ToJsonString(), cancel)).Succeeded("The demotion");
        }
        else
        {
            context.Report.Confirm(
                $"Stop writes to {topology.Name} and make it a standby of {other.Cluster}? Neither cluster accepts writes until you "
                    + $"run 'promote' for {other.Cluster}.",
                context.Options.Yes
            );
            await HandOverAsync(context, other, leader.Name, here.History, upstream, cancel);
        }
        await context.Report.StepAsync(
            "follow",
            $"Waiting for replication from {other.Cluster}",
            () => FollowsAsync(context, other, cancel)
        );
        context.Report.Good(
            "demoted",
            $"{topology.Name} is a standby of {other.Cluster}{(discardWrites ? "" : "; run 'promote' for that cluster to resume writes")}"
        );
        context.Report.Json(new { Follows = other.Cluster });
        return ExitCode.Success;
    }

    /// <summary>Stops all writes, sees to it that the other cluster has them, and starts as its standby.</summary>
    private static async Task HandOverAsync(
        CommandContext context,
        StandbyTopology other,
        string leader,
        TimelineHistory history,
        JsonNode upstream,
        CancellationToken cancel
    )
    {
        PatroniTopology patroni = context.Topology.Patroni;
        JsonObject configuration = await DynamicConfiguration.ReadAsync(context, cancel);
        await context.Report.StepAsync("stop", "Stopping all members", () => StopAsync(context, leader, cancel));
        try
        {
            long end = await context.Report.StepAsync(
                "last position",
                $"Reading the final WAL position of {leader}",
                () => LastPosition.ReadAsync(context, leader, cancel)
            );
            await context.Report.StepAsync(
                $"arrival at {other.Cluster}",
                $"Waiting for {other.Cluster} to receive all WAL",
                () => ArrivedAsync(context, other, leader, history, end, cancel)
            );
            configuration[DynamicConfiguration.Standby] = upstream;
            // While no Patroni runs: one that leads would stop its PostgreSQL at once, without waiting for anybody.
            await new EtcdAdministration(context).PutAsync(
                $"{patroni.Namespace}/{patroni.Scope}/config",
                configuration.ToJsonString(),
                cancel
            );
        }
        catch (Exception)
        {
            // The cluster leads as before.
            await ServiceScale.StartAgainAsync(context);
            throw;
        }
        foreach (PatroniMember member in patroni.Members)
            await ServiceScale.SetAsync(context, $"{context.Topology.Name}_{member.Name}", 1, CancellationToken.None);
    }

    /// <exception cref="DeployException">The manifest names no other cluster.</exception>
    public static StandbyTopology Stated(ClusterTopology topology) =>
        topology.StandbyOf
        ?? throw new DeployException(
            ExitCode.PreconditionMissing,
            $"The manifest of {topology.Name} does not specify a cluster to replicate from.",
            "Set standbyOf, build, and run 'deploy'."
        );

    private static async Task<bool> FollowsByConfigurationAsync(CommandContext context, CancellationToken cancel) =>
        (await DynamicConfiguration.ReadAsync(context, cancel))[DynamicConfiguration.Standby] is not null;

    /// <exception cref="DeployException">One of the two does not answer.</exception>
    private static async Task<(WalPosition Here, WalPosition There)> PositionsAsync(
        CommandContext context,
        StandbyTopology other,
        string leader,
        CancellationToken cancel
    )
    {
        (Observation<WalPosition> own, Observation<WalPosition> theirs) = await WalPosition.AskAsync(context, other, leader, cancel);
        if (!own.IsSeen(out WalPosition? here, out string? reason))
            throw new DeployException(
                ExitCode.Failed,
                $"The WAL position of {leader} could not be read: {reason}.",
                "Run 'doctor' to find the cause."
            );
        return theirs.IsSeen(out WalPosition? there, out string? unseen)
            ? (here, there)
            : throw new DeployException(
                ExitCode.PreconditionMissing,
                $"The state of {other.Cluster} could not be read ({unseen}), so demotion could leave no cluster that accepts "
                    + "writes. Nothing was changed.",
                "Check the hosts and port in standbyOf. Run 'status' for the other cluster to check that it has a leader."
            );
    }

    /// <returns>Whether the other cluster takes writes, which is refused unless what was written here may be lost.</returns>
    private static bool TakesWrites(
        ClusterTopology topology,
        StandbyTopology other,
        WalPosition here,
        WalPosition there,
        bool discardWrites
    )
    {
        if (!there.IsStandby)
            return discardWrites
                ? true
                : throw new DeployException(
                    ExitCode.Failed,
                    $"{other.Cluster} accepts writes and is not a standby of {topology.Name}. Nothing was changed.",
                    $"If it was promoted while this cluster was down, run 'demote --discard-writes' to make {topology.Name} its "
                        + "standby. This deletes the writes that were not replicated."
                );
        if (there.HasLeft(here))
            throw new DeployException(
                ExitCode.Failed,
                $"{other.Cluster} has diverged from {topology.Name}: it {new FollowedHistory(topology.Name, there, here)}. Nothing "
                    + "was changed.",
                $"Run 'demote --discard-writes' for {other.Cluster} to rebuild it from {topology.Name}, then run 'demote' again."
            );
        if (here.Bytes - there.Bytes > CaughtUp)
            throw new DeployException(
                ExitCode.Failed,
                $"{other.Cluster} is {here.Bytes - there.Bytes} bytes of WAL behind. Nothing was changed.",
                "Wait for it to catch up. Run 'status' for that cluster to check that it is streaming."
            );
        return false;
    }

    /// <param name="history">Of this cluster, whose leader is stopped.</param>
    private static async Task ArrivedAsync(
        CommandContext context,
        StandbyTopology other,
        string leader,
        TimelineHistory history,
        long end,
        CancellationToken cancel
    )
    {
        string seen = "";
        bool arrived = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                Observation<WalPosition> theirs = (await WalPosition.AskAsync(context, other, leader, cancel)).Other;
                bool answered = theirs.IsSeen(out WalPosition? there, out string? unseen);
                // The shutdown's checkpoint is the last record of this cluster's history.
                bool same = answered && there!.History.SharedWith(history) > end;
                seen =
                    !answered ? unseen!
                    : same ? $"it is {end - there!.Bytes} bytes behind"
                    : $"it is on timeline {there!.History.Timeline}, which has diverged from {context.Topology.Name}";
                return same && there!.Bytes > end;
            },
            cancel
        );
        if (!arrived)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{other.Cluster} has not received all WAL after {context.Options.Timeout.TotalSeconds:0} s ({seen}). "
                    + $"{context.Topology.Name} is restarting and will accept writes again.",
                "Run 'status' for the other cluster to check that it is streaming, then run 'demote' again."
            );
    }

    /// <exception cref="DeployException">It does not follow within the time.</exception>
    public static async Task FollowsAsync(CommandContext context, StandbyTopology other, CancellationToken cancel)
    {
        await ClusterHealth.WaitAsync(context, cancel);
        if (!(await ClusterObserver.SeeAsync(context, cancel)).IsStandby)
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} is still a primary cluster and does not replicate from {other.Cluster}.",
                "Check the members' 'logs', then run 'demote' again."
            );
    }

    // The leader last: with a replica beside it, it would hand over its role.
    private static async Task StopAsync(CommandContext context, string leader, CancellationToken cancel)
    {
        string[] replicas = [.. context.Topology.Patroni.Members.Select(static m => m.Name).Where(n => n != leader)];
        foreach (string[] group in new[] { replicas, [leader] })
        {
            foreach (string member in group)
                await ServiceScale.SetAsync(context, $"{context.Topology.Name}_{member}", 0, cancel);
            foreach (string member in group)
                await ServiceScale.EndedAsync(context, $"{context.Topology.Name}_{member}", cancel);
        }
    }
}
