using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Repair;

/// <summary>Finds services that were removed or changed, or that have no image. The usual steps of a deployment repair these.</summary>
internal static class ServiceFaults
{
    public static IEnumerable<Fault> Find(CommandContext context, Evidence evidence)
    {
        (ClusterTopology topology, ClusterState state) = (evidence.Deployed, evidence.State);
        if (state.Services.Count == 0)
        {
            bool isSetUp =
                topology.Secrets.All(s => state.Secrets.Contains(s.Name)) && state.Networks.ContainsKey(topology.Networks.Application);
            yield return new(topology.Name, "the swarm has no services of this cluster")
            {
                Command = isSetUp ? Fault.Deploy : "up",
                Note = "Existing data on the hosts is kept.",
            };
            yield break;
        }
        if (HostsWithoutImages(evidence) is { Length: > 0 } hosts)
            yield return new(string.Join(", ", hosts), "images are missing, so tasks cannot start")
            {
                Manual =
                    context.Engines?.UsesSsh == true || state.Nodes.Count == 1 || !OwnImages.IsLocal(topology.Patroni.Image)
                        ? null
                        : "Set DOCKER_HOST=ssh://USER@MANAGER, so that images can be copied, or load them yourself (docs/updating.md).",
            };
        // An unfinished operation changes services on purpose.
        bool isSettled = evidence.Unfinished.All(static o => o.Kind == OperationKind.DatabaseRestore);
        foreach (ServiceSpec wanted in isSettled && !state.IsStopped ? state.Deployed?.Services ?? [] : [])
        {
            if (state.Spec(wanted.Name!) is not { } spec)
                yield return new(wanted.Name!, "the service was removed");
            else if (!state.Service(wanted.Name!).Converged && ServiceChanges.Differences(spec, wanted) is { Count: > 0 } changes)
                yield return new(
                    wanted.Name!,
                    "the service does not run after a manual change of "
                        + string.Join(", ", changes.Select(static c => SpecPath.Describe(c.Path)))
                );
        }
    }

    public static string[] HostsWithoutImages(Evidence evidence) =>
        [
            .. from node in evidence.State.Nodes
            where
                node.Ready
                && evidence
                    .State.Services.Where(Evidence.LacksTasks)
                    .Select(s => evidence.TasksOf(s).FirstOrDefault(t => t.NodeID == node.Id && t.Status?.State is >= TaskState.Starting))
                    .Any(static t => TaskFailure.IsImageMissing(t?.Status?.Err ?? ""))
            select node.Hostname,
        ];
}
