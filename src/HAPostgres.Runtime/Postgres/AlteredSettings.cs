using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <summary>
/// Takes back what ALTER SYSTEM set on one member: it outranks the configuration of all members, and only a superuser can.
/// </summary>
internal static class AlteredSettings
{
    public static async Task ResetAsync(CommandContext context, string member, IReadOnlyList<string> names, CancellationToken cancel)
    {
        var result = await InternalJob.AsSuperuser(context).RunAsync(new Request(member, names), cancel);
        result.Need(
            $"Could not reset the ALTER SYSTEM settings on {member}",
            $"Reset them manually on that member: ALTER SYSTEM RESET {names[0]}; SELECT pg_reload_conf();"
        );
    }

    [AgentJob("alter-system", "postgres.settings.reset")]
    internal sealed record Request(string Member, IReadOnlyList<string> Names) : IAgentRequest<Done>;
}
