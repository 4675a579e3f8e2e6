using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Workflows.Repair;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Finds that this machine lacks the secrets with which commands read the cluster.</summary>
internal static class LostSecrets
{
    public static Fault? Find(CommandContext context, IReadOnlySet<string> inSwarm)
    {
        EnvFile env = context.ReadEnv();
        SecretFile[] missing =
        [
            .. context.Topology.Secrets.Where(s =>
                inSwarm.Contains(s.Name) && (s.Variable.Length > 0 ? env[s.Variable] is null : !File.Exists(context.Secrets.TlsFile(s.Key)))
            ),
        ];
        if (!missing.Any(static s => SecretFetch.Defaults.Contains(s.Key)))
            return null;
        // The servers' own certificates are never read on this machine.
        IEnumerable<string> names = missing
            .Where(static s =>
                s.Kind != SecretKind.Configuration && (s.Variable.Length > 0 || s.Given || InternalJob.ClientCertificate.Contains(s.Key))
            )
            .Select(static s => s.Key);
        return new(context.Secrets.FullPath, "the cluster's secrets are missing on this machine, so the cluster cannot be read")
        {
            Command = $"secrets fetch {string.Join(' ', names)}",
            Note = "The swarm has no copy of ca.key. If no other machine has it, rotate the CA afterward (docs/certificates.md).",
        };
    }
}
