using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cli;

/// <summary>Finds the rendered files and the secrets, and connects to a manager.</summary>
internal static class ClusterSession
{
    /// <param name="compiled">Null for the cluster of the rendered files.</param>
    /// <param name="ofThisSwarm">Whether secrets of another swarm are refused.</param>
    /// <param name="needsStack">Whether the rendered stack must fit before the swarm is even asked.</param>
    public static async Task<CommandContext> OpenAsync(
        ClusterTopology? compiled,
        RunOptions run,
        Reporter report,
        bool ofThisSwarm,
        bool needsStack,
        CancellationToken cancel
    )
    {
        ArtifactsDirectory artifacts = compiled is null
            ? ArtifactsDirectory.FindAny(run.Artifacts)
            : ArtifactsDirectory.Find(run.Artifacts, compiled.Name);
        ClusterTopology topology = compiled ?? artifacts.ReadTopology();
        if (topology.IsDevelopment)
            throw DeployException.BadUsage(
                $"{artifacts.FullPath} belongs to the development cluster {topology.Name}.",
                "Use the 'dev' commands in the manifest's directory."
            );
        if (needsStack)
            artifacts.Check(topology, report);
        if (needsStack && compiled is null && ManifestEdits.Find(artifacts.FullPath, topology) is { } manifest)
            report.Warn("artifacts", $"{manifest} has changed since the artifacts were rendered; run 'hapg build' to update them");
        SecretsDirectory secrets = SecretsDirectory.Find(
            run.Secrets,
            topology.Name,
            artifacts.FullPath,
            Environment.GetEnvironmentVariable
        );
        SwarmClient swarm = await SwarmClient.ConnectAsync(run.Host, cancel, run.ScaleFor(topology));
        try
        {
            if (ofThisSwarm)
                new SecretsOwner(topology.Name, swarm.SwarmId).Check(secrets.FullPath);
            return new CommandContext(topology, artifacts, secrets, swarm, report, run)
            {
                Engines = new(new LocalPrograms(swarm.Scale), swarm.Endpoint, swarm.NodeId, swarm.Scale),
            };
        }
        catch
        {
            swarm.Dispose();
            throw;
        }
    }
}
