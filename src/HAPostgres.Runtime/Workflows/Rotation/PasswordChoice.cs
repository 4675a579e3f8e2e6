namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Which passwords a command means.</summary>
internal static class PasswordChoice
{
    /// <param name="names">
    /// As the manifest's <c>secrets.names</c> has them, or roles of the manifest; empty for all of the cluster's own.
    /// </param>
    /// <exception cref="DeployException">There is none of a name, or it cannot be changed here.</exception>
    public static IReadOnlyList<SecretFile> Of(ClusterTopology topology, IReadOnlyCollection<string> names)
    {
        List<SecretFile> all = [.. topology.Secrets.Where(static s => IsOwn(s) || IsApplications(s))];
        return names.Count == 0 ? [.. all.Where(IsOwn)] : [.. names.Select(n => Find(topology, all, n)).Distinct()];
    }

    /// <summary>Whether only the cluster's own programs log in with it.</summary>
    private static bool IsOwn(SecretFile secret) =>
        secret is { Kind: SecretKind.Password, Given: false, Target: not "backup_passphrase" } && !IsApplications(secret);

    /// <summary>Whether it is a role's of the manifest, so that nothing of the cluster restarts for it.</summary>
    public static bool IsApplications(SecretFile secret) => secret.Target.StartsWith("role_", StringComparison.Ordinal);

    /// <summary>The CA certificate and the passwords of the manifest's roles.</summary>
    public static IEnumerable<SecretFile> ForApplications(ClusterTopology topology) =>
        topology.Secrets.Where(static s => s.Key == Cluster.ClusterCertificate.Authority || IsApplications(s));

    private static SecretFile Find(ClusterTopology topology, List<SecretFile> all, string name)
    {
        string? target = topology.Postgres.Roles.FirstOrDefault(r => r.Name == name)?.PasswordTarget;
        if (all.Find(s => s.Key == name || s.Target == target) is { } found)
            return found;
        string known = string.Join(", ", all.Select(static s => s.Key));
        throw topology.Secrets.FirstOrDefault(s => s.Key == name) switch
        {
            null => DeployException.BadUsage($"The cluster has no password '{name}'.", $"Passwords: {known}."),
            { Key: "backup_passphrase" } => DeployException.BadUsage(
                "The passphrase of a repository cannot be rotated, because its existing backups would become unreadable.",
                "To use a different passphrase, create a new repository (docs/backup.md)."
            ),
            { Given: true } => DeployException.BadUsage(
                $"'{name}' is issued by the operator of the bucket or server and must be changed there first.",
                "See docs/backup.md for how to update it in the cluster."
            ),
            _ => DeployException.BadUsage($"'{name}' is a certificate or key, not a password.", "Run 'certs renew' to replace it."),
        };
    }
}
