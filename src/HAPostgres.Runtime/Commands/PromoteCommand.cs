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
        Description = "The other cluster's name, where that one is lost and there is no terminal to type it on.",
        HelpName = "cluster",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "promote",
            "Let a standby cluster take writes. While the cluster that it follows still does, run 'demote' there first.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_confirm), cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "Patroni promotes nobody in it"),
            Options = [s_confirm],
            Examples =
            [
                "promote                              after 'demote' of the other cluster: nothing is lost",
                "promote --confirm orders             orders is lost; says what may be missing",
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
                "'status' and 'doctor' show why."
            );
        if (!view.IsStandby)
        {
            context.Report.Good("leader", $"{leader.Name} takes writes already");
            context.Report.Json(new { Leader = leader.Name });
            return ExitCode.Success;
        }
        await context.Report.StepAsync(
            $"compare with {other.Cluster}",
            () =>
                other is { Hosts.Count: 0, Repository: { } upstream }
                    ? ReplayedAsync(context, other, upstream, leader.Name, confirm, cancel)
                    : CompareAsync(context, other, leader.Name, confirm, cancel)
        );
        (await PatroniApi.AskAnyAsync(context, "PATCH", "/config", """{"standby_cluster":null}""", cancel)).Succeeded("The promotion");
        string promoted = await context.Report.StepAsync("promote", () => PromotedAsync(context, cancel));
        await context.Report.StepAsync("replicas", () => ClusterHealth.WaitAsync(context, cancel));
        context.Report.Good("promoted", $"{promoted} takes writes; {other.Cluster} can follow it: state that in its manifest (standbyOf)");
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
                        $"{other.Cluster} could not be read ({unseen}). The last transaction that arrived from it is of "
                            + $"{LastTransaction(here)}: what it acknowledged after that is lost. Whether it was restored to an earlier "
                            + "time since is not known. Should it still run and take writes, there will be two clusters with different "
                            + "data: make sure that it is down, or reached by no client",
                        other.Cluster,
                        confirm
                    );
                    return true;
                }
                SameHistory(context.Topology, here, there);
                if (!there.IsStandby)
                    throw new DeployException(
                        ExitCode.Failed,
                        $"{other.Cluster} still takes writes, and two clusters must not. Nothing was changed.",
                        $"Run 'demote' for {other.Cluster} first: it stops its writes, and sees to it that all of them have arrived here."
                    );
                behind = $"{there.Bytes - here.Bytes} bytes of WAL";
                return here.Bytes >= there.Bytes;
            },
            cancel
        );
        if (!complete)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{leader} still lacks {behind} of {other.Cluster} after {context.Options.Timeout.TotalSeconds:0} s. Nothing was changed.",
                "'status' shows whether it streams; run 'promote' again when it has caught up."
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
                $"{leader} still lacks {there!.Bytes - here!.Bytes} bytes of the WAL that {other.Cluster} has archived after "
                    + $"{context.Options.Timeout.TotalSeconds:0} s. Nothing was changed.",
                $"'logs {leader}' shows what it replays; run 'promote' again when it has caught up."
            );
        context.Report.ConfirmTyped(
            (
                asked
                    ? ""
                    : $"The repository of {other.Cluster} could not be read ({unseen}): what it has archived last, and whether it was "
                        + "restored to an earlier time, is not known. "
            )
                + $"Only the archive of {other.Cluster} is known here, not whether it still takes writes. The last transaction that "
                + $"arrived is of {LastTransaction(here!)}: what it acknowledged after that is lost. Make sure that it is down, or "
                + "reached by no client",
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
                $"{topology.Name} {history}. It lacks what was written there since. Nothing was changed.",
                $"{FollowedHistory.Remedy(topology)} Then run 'promote' again."
            );
    }

    private static WalPosition Seen(Observation<WalPosition> own, string leader) =>
        own.IsSeen(out WalPosition? here, out string? reason)
            ? here
            : throw new DeployException(
                ExitCode.Failed,
                $"{leader} does not say how far it has replayed: {reason}.",
                "'doctor' shows why."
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
                $"No member takes writes {context.Options.Timeout.TotalSeconds:0} s after the promotion.",
                "'status' and 'logs' of the members show why."
            );
    }
}
