using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Deletes the HAPostgres images that no service and no deployment record in the swarm needs. Each failure is a warning.</summary>
internal sealed class OldImages(CommandContext context)
{
    /// <param name="earlier">The cluster's records before the deployment deleted the oldest ones.</param>
    public async Task RemoveAsync(IReadOnlyList<DeploymentRecord> earlier, CancellationToken cancel)
    {
        // A developer's engine also has the images of other projects.
        if (context.Topology.IsDevelopment || earlier[^1].Number == 1)
            return;
        var plan = await Observation.OfAsync(
            async () => (Request: await PlanAsync(earlier, cancel), Nodes: await context.Swarm.NodesAsync(cancel)),
            cancel
        );
        if (plan.IsSeen(out var found, out string? reason))
            await Task.WhenAll(NodeLabels.ActiveHosts(context.Topology, found.Nodes).Select(n => RemoveAsync(n, found.Request, cancel)));
        else
            context.Report.Warn("images", $"old images were not deleted: {reason}");
    }

    private async Task<Request> PlanAsync(IReadOnlyList<DeploymentRecord> earlier, CancellationToken cancel)
    {
        ServiceSpec[] services = [.. (await context.Swarm.AllServicesAsync(cancel)).Select(static s => s.Spec!)];
        // Another cluster receives its images before it has a record of them.
        var withSecrets = Labels(
            (await context.Swarm.Api.Secrets.ListAsync(cancel)).Select(static s => s.Spec?.Labels),
            StackLabels.Cluster
        );
        var labels = services.Select(static s => s.Labels).ToList();
        if (
            withSecrets
                .Except(Labels(labels, StackLabels.Namespace))
                .Concat(Labels(labels, StackLabels.Lock))
                .FirstOrDefault(c => c != context.Topology.Name) is
            { } other
        )
            throw DeployException.Failed($"the cluster {other} is not deployed or is running a command, so its images are unknown");

        IReadOnlyList<DesiredState> records = await new DeploymentHistory(context).OfAllClustersAsync(cancel);
        string[] needed = [.. Images(services.Concat(records.SelectMany(static r => r.Services)))];
        // Only the tasks have the digests of earlier deployments.
        string[] pinned = [.. (await context.Swarm.AllTasksAsync(cancel)).Select(static t => t.Spec?.ContainerSpec?.Image ?? "")];
        return new(
            WithDigests(needed.Union(needed.Select(ImageRevisions.Original))),
            WithDigests(Images(earlier[^1].State.Services).Where(IsOwn)),
            WithDigests(Images(earlier.SelectMany(static r => r.State.Services)).Where(IsOwn))
        );

        string[] WithDigests(IEnumerable<string> names) =>
            [.. names.SelectMany(n => pinned.Where(p => p.Split('@')[0] == n).Append(n)).Distinct()];
    }

    private async Task RemoveAsync(SwarmNode node, Request request, CancellationToken cancel)
    {
        var removed = await Observation.OfAsync(
            async () => (await new AgentClient(context).RunAsync(request, HostJob.On(node), cancel)).Value,
            cancel
        );
        if (!removed.IsSeen(out string[]? names, out string? reason))
            context.Report.Warn(node.Hostname, $"old images could not be deleted: {reason}");
        else if (names.Length > 0)
            context.Report.Line(node.Hostname, $"deleted {string.Join(", ", names.Select(OwnImages.Unqualified).Distinct())}");
    }

    private static bool IsOwn(string image) => OwnImages.IsUnqualified(OwnImages.RepositoryOf(image));

    private static IEnumerable<string> Images(IEnumerable<ServiceSpec> services) =>
        services.Select(static s => s.TaskTemplate?.ContainerSpec?.Image).OfType<string>().Distinct();

    private static IEnumerable<string> Labels(IEnumerable<IDictionary<string, string>?> all, string name) =>
        all.SelectMany(labels => labels?.Where(l => l.Key == name).Select(static l => l.Value) ?? []);

    /// <param name="Current">The cluster's images. Older images of their repositories are deleted unless they are needed.</param>
    /// <param name="Retired">Images that the cluster has used. They are deleted unless they are needed.</param>
    [AgentJob("old-images", "host.images.remove_unused")]
    internal sealed record Request(string[] Needed, string[] Current, string[] Retired) : IAgentRequest<string[]>;
}
