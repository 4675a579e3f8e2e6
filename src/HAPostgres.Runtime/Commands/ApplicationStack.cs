using HAPostgres.Artifacts;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Commands;

/// <summary>Prints the part of an application's stack file that maps stable keys to the cluster's current Swarm names.</summary>
internal static class ApplicationStack
{
    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        SwarmSecrets swarm = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        Dictionary<string, Reference> secrets = [];
        foreach (SecretFile secret in PasswordChoice.ForApplications(topology))
        {
            if (swarm.Find(secret.Name) is { } current)
                secrets[secret.Key] = new(current.Spec!.Name!);
            else if (PasswordChoice.IsApplications(secret))
                context.Report.Warn(secret.Key, "omitted, because the swarm does not have it. Run 'deploy' to create it.");
            else
                throw DeployException.PreconditionMissing($"{topology.Name} is not set up in this swarm.", "Run 'up'.");
        }

        // There is no "version", because Docker merges only files of the same version.
        var fragment = new
        {
            Networks = new Dictionary<string, Reference> { ["database"] = new(topology.Networks.Application) },
            Secrets = secrets,
        };
        if (context.Options.Json)
            context.Report.Json(fragment);
        else
            await Console.Out.WriteAsync(YamlText.Of(fragment), cancel);
        return ExitCode.Success;
    }

    private sealed record Reference(string Name, bool External = true);
}
