using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>
/// What a standby cluster has from the one that it follows: the roles come with the data, and so do their passwords; and each of the two
/// trusts the certificates of the other.
/// </summary>
internal sealed class InheritedSecrets
{
    private static readonly string[] s_files =
    [
        $"{SecretsDirectory.TlsName}/ca.key",
        $"{SecretsDirectory.TlsName}/ca.crt",
        SecretsDirectory.EnvFileName,
    ];

    /// <summary>Without it nothing can be copied.</summary>
    private const string Password = "POSTGRES_REPLICATION_PASSWORD";

    private readonly SecretsDirectory _from;
    private readonly string[] _files;

    private InheritedSecrets(SecretsDirectory from, string[] files) => (_from, _files) = (from, files);

    /// <returns>Null where the cluster follows none, or has them.</returns>
    /// <exception cref="DeployException">They are not on this machine.</exception>
    public static InheritedSecrets? Missing(CommandContext context)
    {
        if (context.Topology.StandbyOf is not { } other || (File.Exists(context.Secrets.CaPath) && context.ReadEnv()[Password] is not null))
            return null;
        SecretsDirectory from = SecretsDirectory.OfOther(null, other.Cluster, context.Artifacts.FullPath);
        string[] there = [.. s_files.Where(f => File.Exists(Path.Combine(from.FullPath, f)))];
        return there.Contains(SecretsDirectory.EnvFileName) && File.Exists(from.CaPath)
            ? new(from, there)
            : throw DeployException.PreconditionMissing(
                $"{context.Topology.Name} is a standby of {other.Cluster} and needs its passwords and CA, which are missing from "
                    + $"{from.FullPath}.",
                $"Copy {string.Join(", ", s_files)} from the machine on which 'setup' ran for {other.Cluster} to {context.Secrets.Chosen}."
            );
    }

    public string Describe() => $"copy {string.Join(", ", _files)} from {_from.FullPath}, because roles are replicated from that cluster";

    public void Apply(SecretsDirectory secrets, SecretsOwner owner, Reporter report)
    {
        secrets.Open(owner);
        PrivateFile.CreateDirectory(Path.Combine(secrets.Chosen, SecretsDirectory.TlsName));
        foreach (string file in _files)
        {
            string target = Path.Combine(secrets.Chosen, file);
            string source = Path.Combine(_from.FullPath, file);
            // The target may already contain a repository's credentials. Its lines come last, so they take precedence.
            if (file == SecretsDirectory.EnvFileName)
                PrivateFile.Write(target, [.. EnvFile.Load(source).Content, .. File.Exists(target) ? EnvFile.Load(target).Content : []]);
            else
                PrivateFile.Write(target, File.ReadAllText(source));
        }
        report.Detail("copied", $"{string.Join(", ", _files)} to {secrets.Chosen}");
    }
}
