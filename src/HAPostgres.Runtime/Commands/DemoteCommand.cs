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
            "Follow the other cluster although it was promoted already, and delete what was written here "
            + "since. On a standby cluster, after a restore of the cluster that it follows: copy all data anew.",
    };
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "This cluster's name, for --discard-writes, where there is no terminal to type it on.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "demote",
            "Stop the writes to this cluster and let it follow its standby cluster. Run 'promote' there next, so that writes go on.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_discardWrites), parsed.GetValue(s_confirm), cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "it stops all members, and Patroni would not start them again"),
            Options = [s_discardWrites, s_confirm],
            Examples =
            [
                "demote                               before 'promote' of the other cluster",
                "demote --discard-writes              after it was lost, and the other one was promoted; or restored",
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
                $"Of {other.Cluster} only a repository is known, which does not say whether all writes of {topology.Name} have "
                    + "arrived there. Nothing was changed.",
                $"Name hosts that publish the leader of {other.Cluster} (standbyOf.hosts), build, and run 'deploy'."
            );
        if (view.ServingLeader is not { } leader)
            throw new DeployException(ExitCode.Failed, $"{topology.Name} has no leader.", "'status' and 'doctor' show why.");
        JsonNode upstream = DesiredState.Of(topology).Dynamic[DynamicConfiguration.Standby]!.DeepClone();
        (WalPosition here, WalPosition there) = await PositionsAsync(context, other, leader.Name, cancel);
        if (TakesWrites(context.Topology, other, here, there, discardWrites))
        {
            context.Report.ConfirmTyped(
                $"{other.Cluster} takes writes, and {topology.Name} will follow it: whatever was written to {topology.Name} and did not "
                    + $"reach {other.Cluster} before that one was promoted is deleted.",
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
                $"Stop the writes of {topology.Name}, and let it follow {other.Cluster}? No cluster takes writes until 'promote' is run "
                    + "there.",
                context.Options.Yes
            );
            await HandOverAsync(context, other, leader.Name, here.History, upstream, cancel);
        }
        await context.Report.StepAsync("follow", () => FollowsAsync(context, other, cancel));
        context.Report.Good(
            "demoted",
            $"{topology.Name} follows {other.Cluster}{(discardWrites ? "" : "; run 'promote' there, so that writes go on")}"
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
        await context.Report.StepAsync("stop", () => StopAsync(context, leader, cancel));
        try
        {
            long end = await context.Report.StepAsync("last position", () => LastPosition.ReadAsync(context, leader, cancel));
            await context.Report.StepAsync($"arrival at {other.Cluster}", () => ArrivedAsync(context, other, leader, history, end, cancel));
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
            $"The manifest of {topology.Name} names no cluster that it can follow.",
            "State it (standbyOf), build, and run 'deploy'."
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
            throw new DeployException(ExitCode.Failed, $"{leader} does not say how far its WAL reaches: {reason}.", "'doctor' shows why.");
        return theirs.IsSeen(out WalPosition? there, out string? unseen)
            ? (here, there)
            : throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{other.Cluster} could not be read ({unseen}), and nobody would take writes. Nothing was changed.",
                "Its hosts and port are those of standbyOf; 'status' there shows whether it has a leader."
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
                    $"{other.Cluster} takes writes of its own: it does not follow {topology.Name}. Nothing was changed.",
                    $"Where it was promoted while this cluster was lost, 'demote --discard-writes' lets {topology.Name} follow it, and "
                        + "deletes what was written here since."
                );
        if (there.HasLeft(here))
            throw new DeployException(
                ExitCode.Failed,
                $"{other.Cluster} does not have what was written to {topology.Name}: it "
                    + $"{new FollowedHistory(topology.Name, there, here)}. Nothing was changed.",
                $"'demote --discard-writes' for {other.Cluster} copies the data of {topology.Name} anew; then run 'demote' again."
            );
        if (here.Bytes - there.Bytes > CaughtUp)
            throw new DeployException(
                ExitCode.Failed,
                $"{other.Cluster} lacks {here.Bytes - there.Bytes} bytes of WAL. Nothing was changed.",
                "Wait until it has caught up; 'status' there shows whether it streams."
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
                    : same ? $"it lacks {end - there!.Bytes} bytes"
                    : $"it is on timeline {there!.History.Timeline}, which left that of {context.Topology.Name}";
                return same && there!.Bytes > end;
            },
            cancel
        );
        if (!arrived)
            throw new DeployException(
                ExitCode.TimedOut,
                $"Not all WAL has arrived at {other.Cluster} after {context.Options.Timeout.TotalSeconds:0} s ({seen}). "
                    + $"{context.Topology.Name} starts again and takes writes as before.",
                "'status' there shows whether it streams; then run 'demote' again."
            );
    }

    /// <exception cref="DeployException">It does not follow within the time.</exception>
    public static async Task FollowsAsync(CommandContext context, StandbyTopology other, CancellationToken cancel)
    {
        await ClusterHealth.WaitAsync(context, cancel);
        if (!(await ClusterObserver.SeeAsync(context, cancel)).IsStandby)
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} leads, and does not follow {other.Cluster}.",
                "'logs' of its members shows why; run 'demote' again."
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
