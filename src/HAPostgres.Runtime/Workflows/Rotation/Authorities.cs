using System.Security.Cryptography.X509Certificates;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Whom this machine trusts: one authority, or while it is replaced two, of which the new one is the first.</summary>
/// <param name="Keys">Their keys' identifiers.</param>
internal sealed record Authorities(string Path, IReadOnlyList<string> Keys)
{
    public int Count => Keys.Count;

    /// <exception cref="DeployException">The file is missing, or holds none.</exception>
    public static Authorities ReadLocal(CommandContext context)
    {
        string path = context.Secrets.CaPath;
        X509Certificate2Collection all = [];
        if (File.Exists(path))
            all.ImportFromPemFile(path);
        return all.Count > 0
            ? new(path, [.. all.Select(ClusterCertificate.KeyOf)])
            : throw DeployException.PreconditionMissing(
                $"{path} is missing or contains no PEM certificate.",
                "Run 'secrets fetch' to retrieve it."
            );
    }

    /// <summary>What an authority signs that the cluster does not trust would keep members apart.</summary>
    /// <exception cref="DeployException">Containers trust others than this machine does.</exception>
    public void CheckDeployed(IEnumerable<ClusterCertificate> deployed)
    {
        if (!deployed.Where(static c => c.File == ClusterCertificate.Authority).Select(static c => c.Key).ToHashSet().SetEquals(Keys))
            throw DeployException.PreconditionMissing(
                $"{Path} does not match the cluster's ca.crt. The CA was rotated from another machine. Nothing was changed.",
                "Copy the secrets directory from that machine first."
            );
    }
}
