using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Secrets that change together. This is the checkpoint of a rotation, and it contains no value.</summary>
/// <param name="Names">The name of each new Swarm secret, by the secret's key in the manifest.</param>
/// <param name="Rollback">Whether passwords return to their previous values.</param>
internal sealed record SecretChange(IReadOnlyDictionary<string, string> Names, bool Rollback)
{
    public IReadOnlyList<SecretFile> Secrets(ClusterTopology topology) => [.. topology.Secrets.Where(s => Names.ContainsKey(s.Key))];

    /// <summary>The secrets whose new version is not in effect and has not been superseded by a later rotation.</summary>
    public IReadOnlyList<SecretFile> Unpublished(ClusterTopology topology, SwarmSecrets swarm) =>
        [.. Secrets(topology).Where(s => swarm.NextName(s.Name) == Names[s.Key])];
}
