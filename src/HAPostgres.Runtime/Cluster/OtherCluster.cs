using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>A second cluster of the same swarm, which a command works on beside its own.</summary>
internal static class OtherCluster
{
    /// <param name="context">Of the command's own cluster.</param>
    /// <param name="named">A cluster whose rendered files lie beside those of this one, or the directory of its rendered files.</param>
    /// <param name="secrets">The directory of its secrets; null for the default one of its name.</param>
    /// <exception cref="DeployException">There are no such files, they are of this cluster, or the secrets are of another one.</exception>
    public static CommandContext Open(CommandContext context, string named, string? secrets)
    {
        string beside = Path.Combine(context.Artifacts.FullPath, "..", named);
        var artifacts = ArtifactsDirectory.Find(Directory.Exists(beside) ? beside : named, named);
        ClusterTopology topology = artifacts.ReadTopology();
        if (topology.Name == context.Topology.Name)
            throw DeployException.BadUsage(
                $"{artifacts.FullPath} contains the artifacts of {topology.Name} itself.",
                "Specify a different cluster or its artifacts directory."
            );
        var directory = SecretsDirectory.OfOther(secrets, topology.Name, artifacts.FullPath);
        new SecretsOwner(topology.Name, context.Swarm.SwarmId).Check(directory.FullPath);
        // Its hosts may have the names of this one's.
        RunOptions options = context.Options with { Map = new Dictionary<string, string>() };
        return new CommandContext(topology, artifacts, directory, context.Swarm, context.Report, options);
    }
}
