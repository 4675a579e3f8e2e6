namespace HAPostgres.Runtime.Secrets;

/// <summary>
/// For which cluster of which swarm a secrets directory is: two swarms with a cluster of one name must not share passwords without
/// anybody knowing, nor one overwrite those of the other.
/// </summary>
/// <param name="Swarm">The id of the swarm, which 'docker info' shows as ClusterID.</param>
internal sealed record SecretsOwner(string Cluster, string Swarm)
{
    public const string FileName = "owner";

    /// <returns>Null where nothing is recorded yet.</returns>
    public static SecretsOwner? Read(string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!File.Exists(path))
            return null;
        Dictionary<string, string> values = EnvFile.Load(path).Values();
        return new SecretsOwner(values.GetValueOrDefault("cluster", ""), values.GetValueOrDefault("swarm", ""));
    }

    public void Write(string directory) =>
        PrivateFile.Write(
            Path.Combine(directory, FileName),
            $"# The cluster and swarm that these secrets belong to. Written by setup.\ncluster={Cluster}\nswarm={Swarm}\n"
        );

    /// <exception cref="DeployException">The directory is another cluster's, or another swarm's.</exception>
    public void Check(string directory)
    {
        if (Read(directory) is not { } recorded || recorded == this)
            return;
        if (recorded.Cluster != Cluster)
        {
            throw DeployException.PreconditionMissing(
                $"{directory} contains the secrets of cluster '{recorded.Cluster}', not '{Cluster}'.",
                "Each cluster requires a separate secrets directory. Specify another directory, or omit --secrets and unset "
                    + "HAPOSTGRES_SECRETS to use the default."
            );
        }
        throw DeployException.PreconditionMissing(
            $"{directory} contains the secrets of '{Cluster}' in another swarm ({recorded.Swarm}). The Docker Engine is in swarm {Swarm}.",
            "Check that --host or DOCKER_HOST selects the intended swarm. For a second environment, specify a separate directory with "
                + "--secrets DIR or HAPOSTGRES_SECRETS. If this swarm permanently replaces the other swarm, run 'setup --new-swarm', "
                + "which keeps the secrets."
        );
    }
}
