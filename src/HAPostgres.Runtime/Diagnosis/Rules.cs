using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using static HAPostgres.Runtime.Invocation;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Pure functions from the state to findings. A part that was not read, or could not be read, shows no fault.</summary>
internal abstract class Rules(ClusterTopology manifest, ClusterState state)
{
    protected ClusterTopology Manifest => manifest;

    protected ClusterState State => state;

    protected ClusterTopology Deployed { get; } = state.Running(manifest);

    protected ClusterView? View => state.Members.Known;

    protected IReadOnlyList<UnfinishedOperation> Unfinished => state.Unfinished.Known ?? [];

    /// <returns>Each cause before those that it can cause.</returns>
    public abstract IEnumerable<Finding> Find();

    protected static string List(IEnumerable<string> names) => string.Join(", ", names);

    protected bool During(params OperationKind[] kinds) => Unfinished.Any(o => kinds.Contains(o.Kind));

    /// <summary>Advises on a member that may have commits that the leader lacks.</summary>
    protected Finding KeepCommits(Finding finding)
    {
        DeployedMember member = MemberServices.Of(Deployed, state.Services).Single(m => m.Name == finding.Where);
        finding = (finding with { EndangersCommits = true }).First(
            $"To keep them, copy {member.Data} on {member.Host}, and dump the copy as described in docs/disaster-recovery.md."
        );
        return View?.ServingLeader is null
            ? finding.Advise("The member can be rebuilt only from a leader, so repair the other problems first.")
            : finding.Run(Hapg($"reinit {member.Name}"), "to replace the member's data with the leader's");
    }

    /// <summary>Recommends 'deploy' or, if that would be rejected, the command that may run instead.</summary>
    protected Finding Repair(Finding finding, params RepairStep[] steps)
    {
        finding = finding with { Steps = steps };
        return state.IsStopped ? finding.Run(Hapg("start"))
            : Unfinished.LastOrDefault(static o => !Conflicts.Allows(o.Kind, OperationKind.Deploy)) is { } other
                ? finding.Advise(other.Remedy, other.Command)
            : steps is [] && DrainedHost() is { } host
                ? finding.Run(Hapg($"drain {host} --finish"), "to return the host, and then 'deploy'")
            : state.IsPaused && !state.IsOffline ? finding.Run(Hapg("resume"), "when the maintenance is complete, and then 'deploy'")
            : finding.Run(Hapg("deploy"));
    }

    /// <summary>While this host is out of service, 'deploy' executes only the steps of findings.</summary>
    private string? DrainedHost() =>
        Unfinished.FirstOrDefault(static o => o.Kind == OperationKind.Drain)?.Data.GetString() is { } host
        && NodeLabels.IsOutOfService(manifest, host, state.Nodes)
            ? host
            : null;
}
