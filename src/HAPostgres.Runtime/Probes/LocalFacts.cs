using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Probes;

/// <summary>What this machine can contribute to a repair.</summary>
/// <param name="Missing">The secrets to fetch, if this machine lacks one that is needed to read the cluster.</param>
/// <param name="Renewable">The deployed certificates that the cluster's CA signs, and their keys.</param>
/// <param name="Rotates">Whether this machine has started a rotation.</param>
/// <param name="MayReplaceCa">Whether the operator has asked for a new CA, so that a missing ca.key is no obstacle.</param>
internal sealed record LocalFacts(
    SecretsDirectory Directory,
    IReadOnlyList<string> Missing,
    IReadOnlyList<SecretFile> Renewable,
    bool CanSign,
    bool Rotates,
    bool UsesSsh,
    bool MayReplaceCa
)
{
    /// <summary>The source address of its connections to published ports; null if it is unknown.</summary>
    public string? Address { get; init; }
}
