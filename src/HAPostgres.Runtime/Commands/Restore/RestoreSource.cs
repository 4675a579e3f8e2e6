using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Commands.Restore;

/// <summary>Where a restore takes backup and WAL from, and with what a one-shot service gets them there.</summary>
/// <param name="Cluster">The cluster that was backed up: the one that is restored, or another one of the same swarm.</param>
/// <param name="Member">What a member of it runs with: pgBackRest's configuration, and the certificate that its repositories take.</param>
internal sealed record RestoreSource(ClusterTopology Cluster, ContainerSpec Member)
{
    private static readonly string[] s_files = ["ca.crt", "backup-client.crt", "backup-client.key"];

    /// <summary>What opens the repository. Of passwords, those of the cluster that is restored count.</summary>
    public IEnumerable<SecretReference> Secrets => (Member.Secrets ?? []).Where(static s => s_files.Contains(s.File?.Name));
}
