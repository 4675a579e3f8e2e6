using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Rotation;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>
/// The setup that a deployment performs for what an edit adds. A new cluster, and anything that a deployed cluster has lost, is left to
/// <c>setup</c>: a replacement could differ from the password or the data that is in use.
/// </summary>
internal static class EditSetup
{
    /// <returns>Null if nothing is missing, which is determined without a job, or if <c>setup</c> is required.</returns>
    public static async Task<SetupPlan?> PlanAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        ClusterState swarm = await new StateReader(context).StackAsync(cancel);
        IReadOnlyList<ClusterTopology> deployed = swarm.DeployedTopologies;
        SecretFile[] missing = [.. topology.Secrets.Where(s => !swarm.Secrets.Contains(s.Name))];
        SecretFile[] secrets = [.. missing.Where(static s => !SecretFiles.IsCreatedByDeploy(s))];
        KeyValuePair<string, string>[] labels = [.. MissingLabels(topology)];
        // A second repository on a host needs a directory but no label.
        bool hosts = labels.Length > 0 || (deployed.Count > 0 && Repositories(topology).Except(deployed.SelectMany(Repositories)).Any());
        if (!hosts && missing.Length == 0)
            return null;
        if (deployed.Count == 0 ? hosts || secrets.Length > 0 : deployed.Any(HasLost))
            return null;
        await CheckAsync(context, secrets, cancel);
        return hosts
            ? await ClusterSetup.InspectAsync(context, await ClusterSetup.HostsAsync(context, ask: false, cancel), [], cancel)
            : await SetupPlan.MakeAsync(context, new Dictionary<string, SwarmNode>(), new Dictionary<string, HostState>(), cancel);

        bool HasLost(ClusterTopology before) =>
            MissingLabels(before).Intersect(labels).Any() || before.Secrets.Any(old => secrets.Any(s => s.Key == old.Key));

        IEnumerable<KeyValuePair<string, string>> MissingLabels(ClusterTopology of) =>
            from label in of.Hosts.SelectMany(h => NodeLabels.Of(of, h.Name)).CountBy(static l => l)
            where swarm.Nodes.Count(n => n.Label(label.Key.Key) == label.Key.Value) < label.Value
            select label.Key;
    }

    private static IEnumerable<string> Repositories(ClusterTopology topology) =>
        (topology.Backup?.Repositories ?? []).Where(static r => r.Host is not null).Select(static r => r.Name);

    private static async Task CheckAsync(CommandContext context, SecretFile[] secrets, CancellationToken cancel)
    {
        EnvFile env = context.ReadEnv();
        foreach (SecretFile secret in secrets.Where(s => s is { Given: false, Variable.Length: > 0 } && env[s.Variable] is null))
        {
            string? obstacle =
                !File.Exists(env.Path) ? $"{env.Path} does not exist, so the cluster's passwords are kept elsewhere"
                : FollowedPasswords.IsRole(context.Topology, secret) && await FollowedPasswords.AreAsync(context, cancel)
                    ? "a standby cluster uses the passwords of its primary cluster"
                : null;
            if (obstacle is not null)
                throw DeployException.PreconditionMissing(
                    $"The secret {secret.Name} is missing and was not generated: {obstacle}.",
                    $"Set {secret.Variable} and run 'deploy' again, or run 'setup' to generate a password on this machine."
                );
        }
        if (secrets.Any(static s => s is { Given: false, Variable.Length: 0 }))
            Authorities.ReadLocal(context).CheckDeployed(await CertificateProbe.ReadAsync(context, cancel));
    }
}
