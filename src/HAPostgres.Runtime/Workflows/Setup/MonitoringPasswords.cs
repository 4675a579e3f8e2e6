using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>Creates the monitoring passwords during a deployment, so that a running cluster needs no <c>setup</c> for them.</summary>
internal static class MonitoringPasswords
{
    public static async Task CreateMissingAsync(CommandContext context, CancellationToken cancel)
    {
        SecretStore store = new(context.Swarm, context.Topology, context.Secrets);
        SecretFile[] missing = [.. store.Missing(await store.InSwarmAsync(cancel)).Where(SecretFiles.IsCreatedByDeploy)];
        if (missing.Length == 0)
            return;
        EnvFile env = context.Secrets.ReadEnv();
        // A pipeline that passes its passwords in the environment has no .env file, and its directory may be read-only.
        if (File.Exists(env.Path))
            env.Complete(missing.Select(static s => s.Variable));
        foreach (SecretFile secret in missing)
        {
            bool known = env[secret.Variable] is not null;
            await (known ? store.CreateAsync([secret], cancel) : store.CreateRandomAsync(secret, cancel));
            context.Report.Good(
                "secret",
                known
                    ? $"{secret.Name} created from {secret.Variable}"
                    : $"{secret.Name} created with a random password, which 'secrets fetch {secret.Key}' retrieves"
            );
        }
    }
}
