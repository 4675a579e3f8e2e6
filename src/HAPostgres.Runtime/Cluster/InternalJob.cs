using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>One-shot services on the cluster's networks, with its secrets, in an image that a member of the cluster runs with.</summary>
internal static class InternalJob
{
    /// <summary>What a one-shot service needs to show that it belongs to the cluster: at etcd, Patroni's REST API and PostgreSQL.</summary>
    public static IReadOnlyList<string> ClientCertificate { get; } = ["ca.crt", "internal-client.crt", "internal-client.key"];

    /// <summary>What it needs besides to change something by Patroni's REST API.</summary>
    public const string RestApi = "restapi_password";

    /// <summary>What it needs to log in at a member's PostgreSQL as the superuser.</summary>
    public static IReadOnlyList<string> Superuser { get; } = [.. ClientCertificate, "superuser_password"];

    /// <param name="kind">Whose members' image: etcd's or Patroni's.</param>
    public static Task<SwarmJobResult> RunAsync(
        CommandContext context,
        string purpose,
        ServiceKind kind,
        string network,
        string script,
        IReadOnlyDictionary<string, string> environment,
        IReadOnlyList<string> secrets,
        CancellationToken cancel,
        Predicate<SwarmJobResult>? acceptLocal = null
    ) =>
        RunAsync(
            context,
            kind,
            new SwarmJob
            {
                Purpose = purpose,
                Image = Stated(context.Topology, kind),
                Script = script,
                Environment = environment,
                Networks = [network],
                AcceptLocal = acceptLocal,
            },
            secrets,
            cancel
        );

    /// <param name="job">In an image of Patroni's members.</param>
    /// <param name="secrets">Their targets; each is a file below /run/secrets.</param>
    public static Task<SwarmJobResult> RunAsync(
        CommandContext context,
        SwarmJob job,
        IReadOnlyList<string> secrets,
        CancellationToken cancel
    ) => RunAsync(context, ServiceKind.Patroni, job, secrets, cancel);

    /// <param name="kind">Whose members' image: etcd's or Patroni's.</param>
    public static async Task<SwarmJobResult> RunAsync(
        CommandContext context,
        ServiceKind kind,
        SwarmJob job,
        IReadOnlyList<string> secrets,
        CancellationToken cancel
    )
    {
        if (await LocalRead.TryAsync(context, kind, job, cancel) is { } result)
            return result;
        SwarmSecrets there = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        return await context.Jobs.RunAsync(
            job with
            {
                Image = await RunningImage.OfAsync(context, kind, cancel) ?? job.Image,
                Secrets = References(context.Credentials, secrets, there),
            },
            cancel
        );
    }

    /// <summary>A script that asks PostgreSQL as the superuser. It is given all members, and finds out which one leads.</summary>
    /// <param name="secrets">What it reads besides what it logs in with.</param>
    public static async Task<SwarmJobResult> AsSuperuserAsync(
        CommandContext context,
        string purpose,
        string script,
        IEnumerable<KeyValuePair<string, string>> environment,
        IEnumerable<string> secrets,
        CancellationToken cancel,
        Predicate<SwarmJobResult>? acceptLocal = null
    )
    {
        ClusterTopology topology = context.Topology;
        IReadOnlyList<string> members = await MemberServices.PatroniNamesAsync(context, cancel);
        return await RunAsync(
            context,
            purpose,
            ServiceKind.Patroni,
            $"{topology.Name}_{topology.Networks.Internal}",
            SwarmJobScripts.ReadForSuperuser(script),
            new Dictionary<string, string>(environment)
            {
                ["HAPG_HOSTS"] = string.Join(',', members.Select(m => $"{m}.{topology.Domain}")),
                ["HAPG_PORT"] = $"{topology.Postgres.Port}",
                ["HAPG_SUPERUSER"] = topology.Postgres.Superuser,
            },
            [.. Superuser, .. secrets],
            cancel,
            acceptLocal
        );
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

    private static string Stated(ClusterTopology topology, ServiceKind kind) =>
        kind == ServiceKind.Etcd ? topology.Etcd.Image : topology.Patroni.Image;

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
