using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>A service that is not yet as it should be.</summary>
/// <param name="Restarts">Whether Swarm has to replace its tasks.</param>
/// <param name="Reason">What of it is different.</param>
internal sealed record DueService(ServiceSpec Wanted, bool Restarts, string Reason);

internal static class DueServices
{
    /// <summary>The others are among the plan's changes.</summary>
    private const int Shown = 3;

    /// <param name="there">The stack's services in the swarm.</param>
    /// <returns>By the service's name inside the stack; those that are missing are not among them.</returns>
    public static IReadOnlyDictionary<string, DueService> Of(
        ClusterTopology topology,
        DesiredState desired,
        IReadOnlyList<ServiceSpec> there
    )
    {
        Dictionary<string, ServiceSpec> now = there.ToDictionary(static s => s.Name!);
        Dictionary<string, DueService> due = [];
        foreach (ServiceSpec wanted in desired.Services.Where(s => now.ContainsKey(s.Name!)))
        {
            if (ServiceChanges.Differences(now[wanted.Name!], wanted, desired.Bootstraps) is { Count: > 0 } differences)
                due[ServiceKinds.KeyOf(topology, wanted.Name!)] = new DueService(
                    wanted,
                    differences.Any(static d => ServiceChanges.RestartsTasks(d.Path)),
                    Some([.. differences.Select(static d => SpecPath.Describe(d.Path))])
                );
        }
        return due;
    }

    private static string Some(IReadOnlyList<string> parts) =>
        parts.Count <= Shown + 1 ? string.Join(", ", parts) : $"{string.Join(", ", parts.Take(Shown))} and {parts.Count - Shown} more";

    /// <summary>Predicts how the services are read after new versions of these secrets have been published.</summary>
    public static IReadOnlyList<ServiceSpec> WithReplaced(IEnumerable<ServiceSpec> services, IReadOnlyList<SecretFile> secrets)
    {
        ServiceSpec[] copies = JsonSerializer.Deserialize<ServiceSpec[]>(JsonSerializer.Serialize(services))!;
        foreach (SecretReference mount in copies.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Secrets ?? []))
            mount.SecretName += secrets.Any(s => s.Name == mount.SecretName) ? " (replaced)" : "";
        return copies;
    }
}
