using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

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
        ClusterTopology topology = context.Topology;
        SwarmJob job = new()
        {
            Purpose = "passwords",
            Image = topology.Patroni.Image,
            Script = SwarmJobScripts.ReadForSuperuser("change-passwords.sh"),
            Networks = [$"{topology.Name}_{topology.Networks.Internal}"],
            Limit = TimeSpan.FromMinutes(3),
            Environment = new Dictionary<string, string>
            {
                ["HAPG_MEMBERS"] = change.Leader ?? string.Join(' ', await MemberServices.PatroniNamesAsync(context, cancel)),
                ["HAPG_DOMAIN"] = topology.Domain,
                ["HAPG_PORT"] = $"{topology.Postgres.Port}",
                ["HAPG_SUPERUSER"] = topology.Postgres.Superuser,
                ["HAPG_ROLES"] = string.Join(' ', change.Roles),
                ["HAPG_WAIT"] = change.Waits ? "1" : "0",
                ["HAPG_LOOKUP"] = topology.PgBouncer.AuthUser,
                ["HAPG_SECOND"] = change.Second,
                ["HAPG_DROP"] = change.Dropped,
            },
        };
        SwarmJobResult result = await InternalJob.RunAsync(
            context,
            job,
            [.. InternalJob.Superuser.Union(change.Roles.Select(static r => r.Target))],
            cancel
        );
        if (!result.Succeeded)
            throw DeployException.Failed(
                $"Could not change the passwords in PostgreSQL: {result.Error}",
                "Fix the cause, then run the command again to resume."
            );
        if (change.Roles.Count > 0)
            context.Report.Detail("roles", $"new passwords for {string.Join(", ", change.Roles.Select(static r => r.Role))}");
    }
}
