using System.Text.Json.Nodes;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Patroni;

namespace HAPostgres.Runtime.Postgres;

/// <summary>
/// Drops the slots that left the manifest, on every member. Patroni no longer makes them anew, and leaves them alone like every slot that
/// is not its own.
/// </summary>
internal static class DroppedSlots
{
    /// <summary>Seconds for the look at all members in a loop.</summary>
    private const int Margin = 20;

    /// <param name="patch">Of the dynamic configuration.</param>
    /// <returns>The names of the slots that it removes.</returns>
    public static IReadOnlyList<string> Of(JsonObject patch) =>
        patch[DynamicConfiguration.Slots] is JsonObject slots
            ? [.. slots.Where(static s => s.Value is null).Select(static s => s.Key)]
            : [];

    public static async Task DropAsync(CommandContext context, IReadOnlyList<string> slots, CancellationToken cancel)
    {
        // A member that has not read the new configuration yet makes them anew: gone is what stays away for a loop.
        long settle = context.Topology.Patroni.LoopWait.Seconds + 2;
        var result = await InternalJob.AsSuperuser(context).RunAsync(new Request(slots, settle, (2 * settle) + Margin), cancel);
        if (result.Succeeded)
            context.Report.Good("slots", $"dropped on every member: {string.Join(", ", slots)}");
        else
            context.Report.Warn(
                "slots",
                $"could not be dropped on every member: {result.Error}. Stop the slot's consumer, then run this on the affected member: "
                    + $"SELECT pg_drop_replication_slot('{slots[0]}')"
            );
    }

    [AgentJob("drop-slots", "postgres.slots.drop_slots")]
    internal sealed record Request(IReadOnlyList<string> Slots, double Settle, double Timeout) : IAgentRequest<Done>;
}
