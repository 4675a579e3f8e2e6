using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <summary>Patroni copies each permanent logical slot to the replicas that can be promoted, and restarts them to load it.</summary>
internal static class LogicalSlotCopies
{
    public const string Lost = "the logical slot is invalidated or missing on the leader, so its consumer cannot continue";

    public const string Replacement =
        "Stop the consumer, remove the slot from patroni.slots, and build. "
        + "Run 'deploy'. Then declare the slot again, build, run 'deploy', and let the consumer take a new snapshot.";

    /// <summary>Patroni cycles in which the leader creates and publishes a slot and a replica copies it, with one to spare.</summary>
    private const int Cycles = 4;

    private const int RestartSeconds = 30;

    public static bool AreExpected(ClusterTopology topology) =>
        topology.StandbyOf is null && topology.Patroni.Members.Count > 1 && SlotsOf(topology).Count > 0;

    /// <summary>Warns instead of failing, because a long transaction can delay the creation of a slot indefinitely.</summary>
    public static async Task WaitAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string[] members = [.. topology.Patroni.Members.Where(static m => !m.NoFailover).Select(static m => m.Name)];
        Request request = new(members, SlotsOf(topology), (Cycles * topology.Patroni.LoopWait.Seconds) + RestartSeconds);
        var result = await InternalJob.AsSuperuser(context).RunAsync(request, cancel);
        if (result.Succeeded)
            foreach (string slot in result.Value)
                context.Report.Warn("slots", $"slot {slot}: {Lost}. {Replacement}");
        else
            context.Report.Warn(
                "slots",
                $"could not confirm that the members have the logical slots: {result.Error}. A failover to a member without a slot "
                    + "loses the consumer's position. Check the member with 'logs', then run 'deploy' again."
            );
    }

    private static Dictionary<string, string> SlotsOf(ClusterTopology topology) =>
        topology.Patroni.Slots.Where(static s => s.Database is not null).ToDictionary(static s => s.Name, static s => s.Database!);

    /// <summary>Returns the lost slots, which are not awaited.</summary>
    [AgentJob("await-slots", "postgres.slots.await_slots", Reads = true)]
    internal sealed record Request(string[] Members, Dictionary<string, string> Slots, double Timeout) : IAgentRequest<string[]>;
}
