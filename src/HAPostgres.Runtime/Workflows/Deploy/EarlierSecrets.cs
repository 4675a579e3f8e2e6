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
        (Secret Secret, string? User)[] all = await ListAsync(context, cancel);
        foreach ((Secret secret, _) in all.Where(static s => s.User is null))
            await context.Swarm.Api.Secrets.DeleteAsync(secret.ID!, cancel);
        return [.. all.Where(static s => s.User is not null).Select(static s => (s.Secret.Spec!.Name!, s.User!))];
    }

    public static async Task<(Secret Secret, string? User)[]> ListAsync(CommandContext context, CancellationToken cancel)
    {
        SwarmSecrets secrets = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        List<Secret> earlier = [.. context.Topology.Secrets.SelectMany(s => secrets.Earlier(s.Name))];
        IReadOnlyList<SwarmService> services = earlier.Count == 0 ? [] : await context.Swarm.AllServicesAsync(cancel);
        return [.. earlier.Select(secret => (secret, services.FirstOrDefault(s => Mounts(s, secret))?.Spec!.Name))];

        static bool Mounts(SwarmService service, Secret secret) =>
            service.Spec?.TaskTemplate?.ContainerSpec?.Secrets?.Any(m => m.SecretID == secret.ID) == true;
    }
}
