using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Swarm secrets with passwords that have changed since.</summary>
internal static class EarlierSecrets
{
    /// <summary>Removes those that nothing mounts.</summary>
    /// <returns>The others, each with a service that mounts it.</returns>
    public static async Task<IReadOnlyList<(string Name, string User)>> RemoveAsync(CommandContext context, CancellationToken cancel)
    {
        SwarmSecrets secrets = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        List<Secret> earlier = [.. context.Topology.Secrets.SelectMany(s => secrets.Earlier(s.Name))];
        if (earlier.Count == 0)
            return [];
        IReadOnlyList<SwarmService> services = await context.Swarm.AllServicesAsync(cancel);
        List<(string, string)> left = [];
        foreach (Secret secret in earlier)
        {
            SwarmService? user = services.FirstOrDefault(s =>
                s.Spec?.TaskTemplate?.ContainerSpec?.Secrets?.Any(m => m.SecretID == secret.ID) == true
            );
            if (user is null)
                await context.Swarm.Api.Secrets.DeleteAsync(secret.ID!, cancel);
            else
                left.Add((secret.Spec!.Name!, user.Spec!.Name!));
        }
        return left;
    }
}
