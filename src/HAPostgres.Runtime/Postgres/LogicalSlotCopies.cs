using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Postgres;

/// <summary>Patroni copies each permanent logical slot to the replicas that can be promoted, and restarts them to load it.</summary>
internal static class LogicalSlotCopies
{
    /// <summary>Patroni cycles in which the leader creates and publishes a slot and a replica copies it, with one to spare.</summary>
    private const int Cycles = 4;

    private const int RestartSeconds = 30;

    public static bool AreExpected(ClusterTopology topology) =>
        topology.StandbyOf is null && topology.Patroni.Members.Count > 1 && SlotsOf(topology).Any();

    /// <summary>Warns instead of failing, because a long transaction can delay the creation of a slot indefinitely.</summary>
    public static async Task WaitAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        IEnumerable<string> hosts = topology.Patroni.Members.Where(static m => !m.NoFailover).Select(m => $"{m.Name}.{topology.Domain}");
        SwarmJobResult result = await InternalJob.RunAsync(
            context,
            "await-slots",
            ServiceKind.Patroni,
            $"{topology.Name}_{topology.Networks.Internal}",
            SwarmJobScripts.ReadForSuperuser("await-slots.sh"),
            new Dictionary<string, string>
            {
                ["HAPG_HOSTS"] = string.Join(' ', hosts),
                ["HAPG_PORT"] = $"{topology.Postgres.Port}",
                ["HAPG_SUPERUSER"] = topology.Postgres.Superuser,
                ["HAPG_SLOTS"] = string.Join(' ', SlotsOf(topology)),
                ["HAPG_LIMIT"] = $"{(Cycles * topology.Patroni.LoopWait.Seconds) + RestartSeconds}",
            },
            InternalJob.Superuser,
            cancel
        );
        if (!result.Succeeded)
            context.Report.Warn(
                "slots",
                $"could not confirm that the members have the logical slots: {result.Error}. A failover to a member without a slot "
                    + "loses the consumer's position. Check the member with 'logs', then run 'deploy' again."
            );
    }

    private static IEnumerable<string> SlotsOf(ClusterTopology topology) =>
        topology.Patroni.Slots.Where(static s => s.Database is not null).Select(static s => $"{s.Name}:{s.Database}");
}
