using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Commands.Rotation;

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
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{string.Join(", ", shared.Select(static s => s.Key))} are one Swarm secret, {shared.Key}, by the manifest's "
                    + "secrets.names. Nothing was changed.",
                "Take those names out of it, run 'setup', which signs a certificate for each, and 'deploy' (docs/certificates.md)."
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
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"The environment gives {given.Key} ({GivenSecrets.TlsVariable(given.Key)}), and new certificates are made in the secrets "
                    + "directory. Nothing was changed.",
                "Run this with the secrets directory and without such variables; then give the pipeline the new files."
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
            { Key: ClusterCertificate.Authority } => new DeployException(
                ExitCode.BadUsage,
                "'ca' is the authority, which signs the others.",
                "'certs rotate-ca' replaces it, and all certificates with it."
            ),
            { Given: true, Kind: not SecretKind.Password } => new DeployException(
                ExitCode.BadUsage,
                $"'{name}' is of whoever runs that server, and is renewed there.",
                "Name a new Swarm secret for it in secrets.names (docs/certificates.md)."
            ),
            _ => new DeployException(ExitCode.BadUsage, $"The cluster has no certificate '{name}'.", $"It has {known}."),
        };
    }
}
