using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Which certificates a command means, each with its key.</summary>
internal static class CertificateChoice
{
    /// <param name="names">Such as "pgbouncer" or "pgbouncer.crt"; empty for all.</param>
    /// <exception cref="DeployException">There is none of a name, or it cannot be renewed here.</exception>
    public static IReadOnlyList<SecretFile> Of(CommandContext context, IReadOnlyCollection<string> names)
    {
        List<SecretFile> all = [.. Own(context.Topology)];
        HashSet<string> pairs = [.. all.Select(SecretStore.PairOf)];
        HashSet<string> wanted = names.Count == 0 ? pairs : [.. names.Select(n => Find(context.Topology, pairs, n))];
        List<SecretFile> chosen = [.. all.Where(s => wanted.Contains(SecretStore.PairOf(s)))];
        RefuseGiven(context, chosen);
        if (all.GroupBy(static s => s.Name).FirstOrDefault(g => g.Count() > 1 && g.Any(chosen.Contains)) is { } shared)
            throw DeployException.PreconditionMissing(
                $"secrets.names maps {string.Join(", ", shared.Select(static s => s.Key))} to the same Swarm secret, {shared.Key}. "
                    + "Nothing was changed.",
                "Remove these entries from secrets.names and build. Run 'setup' to issue separate certificates, then 'deploy' "
                    + "(docs/certificates.md)."
            );
        return chosen;
    }

    /// <summary>Those that the cluster's authority signs, and their keys.</summary>
    public static IEnumerable<SecretFile> Own(ClusterTopology topology) =>
        topology.Secrets.Where(static s => s is { Kind: not SecretKind.Password, Given: false, Key: not ClusterCertificate.Authority });

    /// <exception cref="DeployException">A pipeline gives them, and would go on giving the earlier ones.</exception>
    public static void RefuseGiven(CommandContext context, IEnumerable<SecretFile> files)
    {
        if (files.FirstOrDefault(f => context.Secrets.Given.TlsFile(f.Key) is not null) is { } given)
            throw DeployException.PreconditionMissing(
                $"{given.Key} comes from the environment ({GivenSecrets.TlsVariable(given.Key)}), but new certificates are created "
                    + "in the secrets directory. Nothing was changed.",
                "Unset the certificate variables and rerun the command with the secrets directory. Then copy the new files to the pipeline."
            );
    }

    private static string Find(ClusterTopology topology, HashSet<string> pairs, string name)
    {
        string pair = name.EndsWith(".crt", StringComparison.Ordinal) ? name[..^4] : name;
        if (pairs.Contains(pair))
            return pair;
        string known = string.Join(", ", pairs);
        throw topology.Secrets.FirstOrDefault(s => s.Key == name || SecretStore.PairOf(s) == pair) switch
        {
            { Key: ClusterCertificate.Authority } => DeployException.BadUsage(
                "'ca' is the CA certificate, which 'certs renew' cannot renew.",
                "Run 'certs rotate-ca' to replace the CA and all certificates."
            ),
            { Given: true, Kind: not SecretKind.Password } => DeployException.BadUsage(
                $"'{name}' belongs to an external server and must be renewed by that server's operator.",
                "Create a Swarm secret with the renewed file and specify it in secrets.names (docs/certificates.md)."
            ),
            _ => DeployException.BadUsage($"The cluster has no certificate '{name}'.", $"Certificates: {known}."),
        };
    }
}
