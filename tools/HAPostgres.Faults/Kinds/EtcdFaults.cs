using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>What happens to etcd alone.</summary>
internal static class EtcdFaults
{
    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "etcd-one",
            What = "the etcd leader is frozen for 40 s",
            Explanation = "The other two etcd members elect a leader within seconds. Patroni keeps the leader lock.",
            Inject = static async scene => await scene.FreezeEtcd(await scene.EtcdLeaderNow()),
            Heal = static scene => Task.WhenAll(scene.Hosts.Select(scene.ThawEtcd)),
            Hold = TimeSpan.FromSeconds(40),
            Lasts = true,
        },
        new()
        {
            Name = "etcd-two",
            What = "two of three etcd members are frozen for 30 s",
            Explanation =
                "The lock cannot be renewed without a quorum. In failsafe mode, the leader keeps its role while it can reach all "
                + "other members. No failover is possible until etcd recovers.",
            Inject = static async scene =>
            {
                await scene.FreezeEtcd(scene.Synchronous);
                await scene.FreezeEtcd(scene.Other);
            },
            Heal = static async scene =>
            {
                await scene.ThawEtcd(scene.Synchronous);
                await scene.ThawEtcd(scene.Other);
            },
            Hold = Fault.BeyondLease,
            Lasts = true,
            Estimate = "2 of 3 etcd members fail",
        },
        new()
        {
            Name = "etcd-slow-disk",
            What = "all etcd disks are limited to 10 writes per second for 60 s",
            Explanation =
                "Lock renewals slow down. The leader keeps its role if they finish within `retryTimeout` or, in failsafe mode, if "
                + "it can reach all other members.",
            Inject = static scene => OfAll(scene, slow: true),
            Heal = static scene => OfAll(scene, slow: false),
            Hold = TimeSpan.FromSeconds(60),
            Lasts = true,
        },
    ];

    private static async Task OfAll(Scene scene, bool slow)
    {
        foreach (string host in scene.Hosts)
            await scene.SlowDiskOfEtcd(host, slow);
    }
}
