using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Postgres;

/// <summary>
/// Takes back what ALTER SYSTEM set on one member: it outranks the configuration of all members, and only a superuser can.
/// </summary>
internal static class AlteredSettings
{
    public static async Task ResetAsync(CommandContext context, string member, IReadOnlyList<string> names, CancellationToken cancel)
    {
        Dictionary<string, string> environment = new()
        {
            ["HAPG_HOST"] = $"{member}.{context.Topology.Domain}",
            ["HAPG_NAMES"] = string.Join(' ', names),
        };
        SwarmJobResult result = await InternalJob.AsSuperuserAsync(context, "alter-system", "reset-altered.sh", environment, [], cancel);
        result.ThrowIfFailed(
            $"Could not reset the ALTER SYSTEM settings on {member}",
            $"Reset them manually on that member: ALTER SYSTEM RESET {names[0]}; SELECT pg_reload_conf();"
        );
    }
}
