using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Hosts;

/// <summary>A service that <c>stop</c> has left without tasks. It is as deployed but for labels that say how it was.</summary>
internal static class StoppedService
{
    /// <summary>On services: how many tasks each had.</summary>
    private const string Tasks = "hapostgres.stopped";

    /// <summary>On the service of the member that led: nobody else starts before it.</summary>
    private const string Leader = "hapostgres.stopped.leader";

    /// <summary>Of one that has a task on each host with its label. No node has this one.</summary>
    private const string Nowhere = "node.labels.hapostgres.stopped == true";

    public static bool Is(SwarmService service) => service.Spec?.Labels?.ContainsKey(Tasks) == true;

    public static bool Led(SwarmService service) => service.Spec?.Labels?.ContainsKey(Leader) == true;

    public static Task StopAsync(CommandContext context, string service, bool leads, CancellationToken cancel) =>
        context.Swarm.UpdateServiceAsync(service, now => Stopped(now, leads), cancel);

    /// <summary>The member that led keeps its mark, for a start that is cut short.</summary>
    public static Task StartAsync(CommandContext context, SwarmService service, CancellationToken cancel) =>
        context.Swarm.UpdateServiceAsync(service.Spec!.Name!, static now => Start(now) ? now : null, cancel);

    public static Task ForgetLeaderAsync(CommandContext context, SwarmService service, CancellationToken cancel) =>
        context.Swarm.UpdateServiceAsync(service.Spec!.Name!, static now => now.Labels?.Remove(Leader) == true ? now : null, cancel);

    /// <summary>Makes a specification what it was before.</summary>
    public static void Restore(ServiceSpec spec)
    {
        Start(spec);
        spec.Labels?.Remove(Leader);
    }

    private static ServiceSpec? Stopped(ServiceSpec now, bool leads)
    {
        IDictionary<string, string> labels = now.Labels ??= new Dictionary<string, string>();
        if (labels.ContainsKey(Tasks))
            return null;
        if (leads)
            labels[Leader] = "true";
        if (now.Mode?.Replicated is { } replicated)
        {
            labels[Tasks] = (replicated.Replicas ?? 0).ToString(CultureInfo.InvariantCulture);
            replicated.Replicas = 0;
        }
        else
        {
            labels[Tasks] = "";
            now.TaskTemplate!.Placement ??= new();
            now.TaskTemplate.Placement.Constraints = [.. now.TaskTemplate.Placement.Constraints ?? [], Nowhere];
        }
        return now;
    }

    /// <returns>Whether it was stopped.</returns>
    private static bool Start(ServiceSpec spec)
    {
        if (spec.Labels?.TryGetValue(Tasks, out string? tasks) != true)
            return false;
        if (spec.Mode?.Replicated is { } replicated)
            replicated.Replicas = ulong.Parse(tasks!, CultureInfo.InvariantCulture);
        else
            spec.TaskTemplate!.Placement!.Constraints = [.. spec.TaskTemplate.Placement.Constraints!.Where(static c => c != Nowhere)];
        return spec.Labels.Remove(Tasks);
    }
}
