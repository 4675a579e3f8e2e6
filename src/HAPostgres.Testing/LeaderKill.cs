using HAPostgres.Runtime;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Drill;

namespace HAPostgres.Testing;

internal static class LeaderKill
{
    public static async Task<LeaderChange> RunAsync(CommandContext context, CancellationToken cancel)
    {
        MemberView old = (await GateWait.ForQuorumAsync(context, cancel)).ServingLeader
            ?? throw DeployException.Failed("There is no leader to kill.", "Run 'hapg dev doctor'.");
        await new FaultDrill(context).KillMemberAsync(old, FaultDrill.ContainerFault, cancel);
        // Patroni reports the old state for some time. Every promotion starts a new timeline.
        bool promoted = await Wait.UntilAsync(
            context.Clock,
            context.Options.Timeout,
            async () =>
                (await context.Observer.LookAtPortsAsync(cancel)).IsSeen(out ClusterView? view, out _)
                && view.ServingLeader?.Timeline > old.Timeline,
            cancel
        );
        return promoted
            ? new(old.Name, (await GateWait.ForMembersAsync(context, Gate.Members, cancel)).Leader!.Name)
            : throw new DeployException(
                ExitCode.TimedOut,
                $"No promotion was observed after {old.Name} was killed.",
                "Run 'hapg dev doctor'."
            );
    }
}
