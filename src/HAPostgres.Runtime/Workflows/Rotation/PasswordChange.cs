using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>A change of roles in PostgreSQL. Done twice it is the same as once.</summary>
internal sealed record PasswordChange
{
    /// <summary>Roles that get the password of their Swarm secret.</summary>
    public IReadOnlyList<RolePassword> Roles { get; init; } = [];

    /// <summary>Whether to wait until all members let the superuser in by its certificate.</summary>
    public bool Waits { get; init; }

    /// <summary>The only member to connect to; null for all members.</summary>
    public string? Leader { get; init; }

    /// <summary>A role that may do what the poolers' own may, and is made where it is missing.</summary>
    public string Second { get; init; } = "";

    /// <summary>A role that goes.</summary>
    public string Dropped { get; init; } = "";

    public static IReadOnlyList<RolePassword> RolesOf(ClusterTopology topology, IReadOnlyList<SecretFile> chosen) =>
        [.. RolePassword.All(topology).Where(r => chosen.Any(s => s.Target == r.Target))];

    public static async Task RunAsync(CommandContext context, PasswordChange change, CancellationToken cancel)
    {
        Request request = new(change.Leader, RolePassword.ByRole(change.Roles), change.Waits, change.Second, change.Dropped);
        InternalJob job = new(context)
        {
            Secrets = [.. InternalJob.Superuser.Union(request.Roles.Values)],
            Settings = new() { Limit = TimeSpan.FromMinutes(3) },
        };
        var result = await job.RunAsync(request, cancel);
        result.Need("Could not change the passwords in PostgreSQL", "Fix the cause, then run the command again to resume.");
        if (change.Roles.Count > 0)
            context.Report.Detail("roles", $"new passwords for {string.Join(", ", change.Roles.Select(static r => r.Role))}");
    }

    [AgentJob("passwords", "postgres.passwords.change")]
    internal sealed record Request(string? Leader, Dictionary<string, string> Roles, bool Waits, string Second, string Dropped)
        : IAgentRequest<Done>;
}
