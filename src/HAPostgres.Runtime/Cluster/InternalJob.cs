using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>A job in the cluster's networks, with its secrets and the image that the members run.</summary>
internal sealed class InternalJob(CommandContext context)
{
    /// <summary>What a one-shot service needs to show that it belongs to the cluster: at etcd, Patroni's REST API and PostgreSQL.</summary>
    public static IReadOnlyList<string> ClientCertificate { get; } = ["ca.crt", "internal-client.crt", "internal-client.key"];

    /// <summary>What it needs besides to change something by Patroni's REST API.</summary>
    public const string RestApi = "restapi_password";

    /// <summary>What it needs to log in at a member's PostgreSQL as the superuser.</summary>
    public static IReadOnlyList<string> Superuser { get; } = [.. ClientCertificate, "superuser_password"];

    /// <summary>The names of files in /run/secrets.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = ClientCertificate;

    public IReadOnlyList<string> Networks { get; init; } = [$"{context.Topology.Name}_{context.Topology.Networks.Internal}"];

    /// <summary>The job's other settings.</summary>
    public SwarmJob Settings { get; init; } = new();

    public static InternalJob AsSuperuser(CommandContext context, params IEnumerable<string> more) =>
        new(context) { Secrets = [.. Superuser.Union(more)] };

    /// <param name="acceptLocal">
    /// Allows a read in a member's container. It must reject a result with an unreachable server, because that container may be at fault.
    /// </param>
    public async Task<AgentResult<T>> RunAsync<T>(IAgentRequest<T> request, CancellationToken cancel, Predicate<T>? acceptLocal = null)
    {
        if (
            acceptLocal is not null
            && await context.Local.TryAsync(request, cancel) is { Succeeded: true } local
            && acceptLocal(local.Value)
        )
            return local;
        SwarmJob job = Settings with
        {
            Secrets = References(context.Credentials, Secrets, await SwarmSecrets.ReadAsync(context.Swarm, cancel)),
            Image = await RunningImage.OfAsync(context, ServiceKind.Patroni, cancel) ?? "",
            Networks = Networks,
        };
        return await new AgentClient(context).RunAsync(request, job, cancel);
    }

    /// <param name="files">Which secret has a target; of several the first that the swarm has.</param>
    /// <param name="targets">The files that a script reads.</param>
    internal static IReadOnlyList<SecretReference> References(
        IReadOnlyList<SecretFile> files,
        IReadOnlyList<string> targets,
        SwarmSecrets there
    ) =>
        [
            .. targets
                .Select(t =>
                    (Target: t, Secret: files.Where(f => f.Target == t).Select(f => there.Find(f.Name)).FirstOrDefault(s => s is not null))
                )
                .Where(static f => f.Secret is not null)
                .Select(static f => Reference(f.Target, f.Secret!.ID!, f.Secret.Spec!.Name!)),
            // Members have the earlier one until they restart.
            .. files
                .Where(f => f.Target == RestApi && targets.Contains(f.Target))
                .SelectMany(f => there.Earlier(f.Name))
                .TakeLast(1)
                .Select(static s => Reference($"{RestApi}.earlier", s.ID!, s.Spec!.Name!)),
        ];

    /// <param name="target">The file below /run/secrets.</param>
    public static SecretReference Reference(string target, string id, string name) =>
        new()
        {
            SecretID = id,
            SecretName = name,
            File = new SecretReferenceFileTarget
            {
                Name = target,
                UID = "999",
                GID = "999",
                Mode = 0b100_000_000,
            },
        };
}
