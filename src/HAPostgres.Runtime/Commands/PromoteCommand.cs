using System.CommandLine;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Commands;

/// <summary>Lets a standby cluster lead for itself: from then on it takes writes.</summary>
internal static class PromoteCommand
{
    private static readonly Option<string?> s_confirm = new("--confirm")
    {
        Description = "If the primary cluster is unreachable, confirm possible data loss with that cluster's name instead of a prompt.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "promote",
            "Promote a standby cluster so that it accepts writes. If the primary cluster is still running, run 'demote' for it first.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_confirm), cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni would not promote a member"),
            Options = [s_confirm],
            Examples =
            [
                "promote                              promote without data loss after 'demote'",
                "promote --confirm orders             promote after losing the primary cluster orders",
            ],
        };

    /// <param name="confirm">The other cluster's name, typed, where it cannot be asked; null to ask for it.</param>
    public static async Task<ExitCode> RunAsync(CommandContext context, string? confirm, CancellationToken cancel)
    {
        StandbyTopology other = DemoteCommand.Stated(context.Topology);
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        if (view.ServingLeader is not { } leader)
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} has no leader to promote.",
                "Run 'status' and 'doctor' to find the cause."
            );
        if (!view.IsStandby)
        {
            context.Report.Good("leader", $"{leader.Name} already accepts writes");
            context.Report.Json(new { Leader = leader.Name });
            return ExitCode.Success;
        }
        await context.Report.StepAsync(
            $"compare with {other.Cluster}",
            $"Comparing the WAL position with {other.Cluster}",
            () =>
                other is { Hosts.Count: 0, Repository: { } upstream }
                    ? ReplayedAsync(context, other, upstream, leader.Name, confirm, cancel)
                    : CompareAsync(context, other, leader.Name, confirm, cancel)
        );
        (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", """{"standby_cluster":null}""", cancel)).Succeeded("The promotion");
        string promoted = await context.Report.StepAsync("promote", "Waiting for the promotion", () => PromotedAsync(context, cancel));
        await context.Report.StepAsync("replicas", "Waiting for the replicas", () => ClusterHealth.WaitAsync(context, cancel));
        context.Report.Good("promoted", $"{promoted} accepts writes. To use {other.Cluster} as a standby, set standbyOf in its manifest.");
        context.Report.Json(new { Leader = promoted });
        return ExitCode.Success;
    }

    /// <summary>Waits until all that the other cluster has is here, where that one can be asked.</summary>
    private static async Task CompareAsync(
        CommandContext context,
        StandbyTopology other,
        string leader,
        string? confirm,
        CancellationToken cancel
    )
    {
        string? behind = null;
        bool complete = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                (Observation<WalPosition> own, Observation<WalPosition> theirs) = await WalPosition.AskAsync(
                    context,
                    other,
                    leader,
                    cancel
                );
                WalPosition here = Seen(own, leader);
                if (!theirs.IsSeen(out WalPosition? there, out string? unseen))
                {
                    context.Report.ConfirmTyped(
                        $"The state of {other.Cluster} could not be read ({unseen}). The last replicated transaction was committed "
                            + $"at {LastTransaction(here)}. Later commits will be lost. It is unknown whether {other.Cluster} has since "
                            + "been restored to an earlier time. To prevent split-brain, make sure that it is down or that no client can "
                            + "reach it.",
                        other.Cluster,
                        confirm
                    );
                    return true;
                }
                SameHistory(context.Topology, here, there);
                if (!there.IsStandby)
                    throw new DeployException(
                        ExitCode.Failed,
                        $"{other.Cluster} still accepts writes, so a promotion would cause split-brain. Nothing was changed.",
                        $"Run 'demote' for {other.Cluster} first. That command stops writes and waits until all of them are replicated."
                    );
                behind = $"{there.Bytes - here.Bytes} bytes of WAL";
                return here.Bytes >= there.Bytes;
            },
            cancel
        );
        if (!complete)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{leader} is still {behind} behind {other.Cluster} after {context.Options.Timeout.TotalSeconds:0} s. Nothing was changed.",
                "Run 'status' to check that it is streaming. Run 'promote' again when it has caught up."
            );
    }

    /// <summary>
    /// Waits until all that the other cluster has archived is here. PostgreSQL itself replays the last file to its end before it is
    /// promoted.
    /// </summary>
    private static async Task ReplayedAsync(
        CommandContext context,
        StandbyTopology other,
        UpstreamRepository upstream,
        string leader,
        string? confirm,
        CancellationToken cancel
    )
    {
        Observation<WalPosition> archive = await Observation.OfAsync(() => UpstreamArchive.ReadAsync(context, upstream, cancel), cancel);
        bool asked = archive.IsSeen(out WalPosition? there, out string? unseen);
        WalPosition? here = null;
        bool complete = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                here = Seen((await WalPosition.AskAsync(context, other, leader, cancel)).Own, leader);
                if (!asked)
                    return true;
                SameHistory(context.Topology, here, there!);
                return here.Bytes >= there!.Bytes;
            },
            cancel
        );
        if (!complete)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{leader} is still {there!.Bytes - here!.Bytes} bytes of WAL behind the archive of {other.Cluster} after "
                    + $"{context.Options.Timeout.TotalSeconds:0} s. Nothing was changed.",
                $"Run 'logs {leader}' to check WAL replay. Run 'promote' again when it has caught up."
            );
        context.Report.ConfirmTyped(
            (
                asked
                    ? ""
                    : $"The repository of {other.Cluster} could not be read ({unseen}). It may contain newer WAL, or the cluster "
                        + "may have been restored to an earlier time. "
            )
                + $"This cluster replicates only from the archive, so it is unknown whether {other.Cluster} still accepts writes. "
                + $"The last replicated transaction was committed at {LastTransaction(here!)}. Later commits will be lost. To "
                + $"prevent split-brain, make sure that {other.Cluster} is down or that no client can reach it.",
            other.Cluster,
            confirm
        );
    }

    /// <exception cref="DeployException">The other cluster has given up WAL that this one has.</exception>
    private static void SameHistory(ClusterTopology topology, WalPosition here, WalPosition there)
    {
        FollowedHistory history = new(topology.StandbyOf!.Cluster, here, there);
        // One that was demoted may be behind on the way that this one went.
        if (!history.Follows && (!there.IsStandby || there.HasLeft(here)))
            throw new DeployException(
                ExitCode.Failed,
                $"{topology.Name} {history}. {topology.Name} is missing the writes since then. Nothing was changed.",
                $"{FollowedHistory.Remedy(topology)} Then run 'promote' again."
            );
    }

    private static WalPosition Seen(Observation<WalPosition> own, string leader) =>
        own.IsSeen(out WalPosition? here, out string? reason)
            ? here
            : throw new DeployException(
                ExitCode.Failed,
                $"The replay position of {leader} could not be read: {reason}.",
                "Run 'doctor' to find the cause."
            );

    private static string LastTransaction(WalPosition here) =>
        here.LastTransaction.Length > 0 ? $"{here.LastTransaction} UTC" : "an unknown time";

    private static async Task<string> PromotedAsync(CommandContext context, CancellationToken cancel)
    {
        MemberView? leader = null;
        bool promoted = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
            {
                leader =
                    (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _) && !view.IsStandby
                        ? view.ServingLeader
                        : null;
                return leader is not null;
            },
            cancel
        );
        return promoted
            ? leader!.Name
            : throw new DeployException(
                ExitCode.TimedOut,
                $"No member accepts writes {context.Options.Timeout.TotalSeconds:0} s after the promotion.",
                "Check 'status' and the members' 'logs'."
            );
    }
}
