using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;

namespace HAPostgres.Runtime.Workflows.Members;

/// <summary>
/// Keeps members from running while their data or role changes, with a placement constraint that no node satisfies. Swarm enforces it for
/// any image, for hosts that are down, and for any number of replicas.
/// </summary>
internal static class MemberFence
{
    /// <summary>The deployed Patroni members. The manifest on this machine may list different ones.</summary>
    public static async Task<IReadOnlyList<DeployedMember>> MembersAsync(CommandContext context, CancellationToken cancel) =>
        [
            .. MemberServices
                .Of(context.Topology, await context.Swarm.ServicesAsync(context.Topology.Name, cancel))
                .Where(static m => m.Kind == MemberKind.Patroni)
                .OrderBy(static m => m.Name, StringComparer.Ordinal),
        ];

    public static async Task FenceAsync(CommandContext context, string service, CancellationToken cancel)
    {
        // A separate update, so that 'docker service rollback' returns to a service without tasks.
        await ServiceScale.SetAsync(context, service, 0, cancel);
        await context.Swarm.UpdateServiceAsync(service, static now => Change(now, fenced: true), cancel);
    }

    /// <summary>Removes the constraint and starts each member in one update.</summary>
    public static async Task ReleaseAsync(CommandContext context, IEnumerable<DeployedMember> members, CancellationToken cancel)
    {
        foreach (DeployedMember member in members)
            await context.Swarm.UpdateServiceAsync(member.Service.Spec!.Name!, static now => Change(now, fenced: false), cancel);
    }

    private static ServiceSpec? Change(ServiceSpec spec, bool fenced)
    {
        ulong replicas = fenced ? 0UL : 1UL;
        if (Constraints(spec).Contains(DeployedMember.Fence) == fenced && spec.Mode!.Replicated!.Replicas == replicas)
            return null;
        List<string> constraints = [.. Constraints(spec).Where(static c => c != DeployedMember.Fence)];
        if (fenced)
            constraints.Add(DeployedMember.Fence);
        (spec.TaskTemplate!.Placement ??= new()).Constraints = constraints;
        spec.Mode!.Replicated!.Replicas = replicas;
        return spec;
    }

    private static IList<string> Constraints(ServiceSpec spec) => spec.TaskTemplate?.Placement?.Constraints ?? [];
}
