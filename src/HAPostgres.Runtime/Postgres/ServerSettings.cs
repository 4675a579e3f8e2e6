using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <param name="NeedsRestart">Whether the server takes a new value only when it starts.</param>
/// <param name="Altered">Whether ALTER SYSTEM set it, on this member alone.</param>
internal sealed record ServerSetting(string Type, string? Unit, string Value, bool NeedsRestart, bool PendingRestart, bool Altered);

/// <summary>
/// What every member's PostgreSQL really runs with, by member and name. Each is asked by itself, from inside the internal network: a
/// proxy leads to the replica with the fewest clients, so a busy one would never be met.
/// </summary>
/// <param name="Members">Those that answered.</param>
/// <param name="Unseen">Why each of the others did not.</param>
internal sealed record ServerSettings(
    IReadOnlyDictionary<string, IReadOnlyDictionary<string, ServerSetting>> Members,
    IReadOnlyDictionary<string, string> Unseen
)
{
    /// <summary>The members that are stopped or not deployed. They are not listed in <see cref="Unseen"/>.</summary>
    public IReadOnlyList<string> Inactive { get; init; } = [];

    /// <exception cref="DeployException">Nobody could be asked.</exception>
    public static async Task<ServerSettings> ReadAsync(CommandContext context, CancellationToken cancel)
    {
        InternalJob job = new(context) { Secrets = ["ca.crt", "monitor_password"] };
        var result = await job.RunAsync(new Request(), cancel, static r => r.Errors.Count == 0);
        var (members, errors) = result.Need("Could not read the member settings", "Run 'status' to check the services.");
        return new(
            members.ToDictionary(
                static m => m.Key,
                static IReadOnlyDictionary<string, ServerSetting> (m) => m.Value.ToDictionary(StringComparer.OrdinalIgnoreCase)
            ),
            errors
        );
    }

    [AgentJob("settings", "postgres.settings.read", Reads = true)]
    internal sealed record Request : IAgentRequest<Readings<Dictionary<string, ServerSetting>>>;
}
