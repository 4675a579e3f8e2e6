using System.Text.Json.Serialization;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Postgres;

/// <summary>Whether a member's PostgreSQL accepts logins and writes, as read by access.py without Patroni or a proxy.</summary>
internal sealed record ServerAccess(string Name)
{
    /// <summary>Why the server could not be read; null if it was.</summary>
    public string? Error { get; init; }

    public bool Primary { get; init; }

    /// <summary>Parameters in the configuration files that make writes or nearly all statements fail.</summary>
    public IReadOnlyList<string> Blocking { get; init; } = [];

    /// <summary>The internal objects of a primary.</summary>
    public DeclaredObjects.Item[] Objects { get; init; } = [];

    /// <summary>Whether commits require a synchronous replica and none is connected.</summary>
    public bool CommitsWait { get; init; }

    /// <summary>Parameters of ALTER SYSTEM that are invalid or wait for a restart.</summary>
    public IReadOnlyList<string> Unapplied { get; init; } = [];

    /// <summary>Roles whose password differs from their Swarm secret.</summary>
    public IReadOnlyList<string> WrongPasswords { get; init; } = [];

    public IReadOnlyList<AccessBarrier> Barriers { get; init; } = [];

    /// <returns>A blocking parameter that the manifest does not set, or null.</returns>
    public string? Blocks(ClusterTopology deployed) => Blocking.FirstOrDefault(name => deployed.Postgres.FindParameter(name) is null);

    public bool IsImpaired(ClusterTopology deployed) =>
        this is { Error: not null, WrongPasswords: [] } || CommitsWait || Blocks(deployed) is not null;

    /// <param name="deployed">Supplies the databases, which the manifest may be about to change.</param>
    public static async Task<ServerAccess[]> ReadAsync(
        CommandContext context,
        ClusterTopology deployed,
        IEnumerable<RolePassword> passwords,
        CancellationToken cancel
    )
    {
        SwarmSecrets secrets = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        HashSet<string> mountable = [.. context.Credentials.Where(s => secrets.Find(s.Name) is not null).Select(static s => s.Target)];
        var roles = RolePassword.ByRole(passwords.Where(r => mountable.Contains(r.Target)));
        Request request = new(roles, [.. deployed.Postgres.Databases.Select(static d => d.Name)]);
        var job = InternalJob.AsSuperuser(context, roles.Values);
        // A member keeps an application's previous password until it restarts.
        return (await job.RunAsync(request, cancel, static r => r.All(static s => s is { Error: null, WrongPasswords: [] }))).Value;
    }

    /// <summary>A response of the leader suffices, so members that are down cause no Swarm job.</summary>
    public static async Task<ServerAccess[]> FindLeaderAsync(CommandContext context, CancellationToken cancel) =>
        (await InternalJob.AsSuperuser(context).RunAsync(new Request([], []), cancel, static r => r.Any(static s => s.Primary))).Value;

    [AgentJob("access", "postgres.access.read", Reads = true)]
    internal sealed record Request(Dictionary<string, string> Roles, string[] Databases) : IAgentRequest<ServerAccess[]>;
}

/// <summary>An attribute of a role or database that prevents logins or writes.</summary>
internal sealed record AccessBarrier(BarrierKind Kind, string? Role, string? Database, string? Setting = null)
{
    public static string Rejected(string setting) => setting == "default_transaction_read_only" ? "writes" : "statements";
}

[JsonConverter(typeof(JsonStringEnumConverter<BarrierKind>))]
internal enum BarrierKind
{
    Missing,
    Disabled,
    Expired,
    Limit,
    Setting,
}
