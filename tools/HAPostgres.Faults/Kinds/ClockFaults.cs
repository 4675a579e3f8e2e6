using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>What happens to the clock of one host.</summary>
internal static class ClockFaults
{
    private const string Explanation =
        "The lock is unaffected, because etcd and the patched Patroni use a monotonic clock. If the clock jumps forward, "
        + "`wal_sender_timeout` expires and the replicas reconnect.";

    public static IEnumerable<Fault> All { get; } =
    [
        Set("clock-ahead", "the leader's clock is 60 s ahead for 40 s", 60),
        Set("clock-back", "the leader's clock is 60 s behind for 40 s", -60),
    ];

    private static Fault Set(string name, string what, int ahead) =>
        new()
        {
            Name = name,
            What = what,
            Explanation = Explanation,
            Prepare = static async scene => await MemberClock.OfNextLeaderAsync(scene),
            Inject = scene => MemberClock.SetAsync(scene, scene.Leader, ahead),
            Heal = static scene => MemberClock.SetAsync(scene, scene.Leader, 0),
            // Twice as long as the lock lives.
            Hold = TimeSpan.FromSeconds(40),
            Lasts = true,
        };
}
