using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>Too much to write, too little room, and failovers meanwhile.</summary>
internal static class BurdenFaults
{
    private static readonly TimeSpan s_load = TimeSpan.FromSeconds(10);

    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "disk-full",
            What = "the data disk of the leader's host is full, 40 s, under a bulk load",
            Explanation =
                "PostgreSQL refuses what needs room with an error (53100), and stops when it cannot write its log (WAL). Patroni then "
                + "hands over to a replica, whose disk has room. As long as PostgreSQL can write WAL, it stays the leader.",
            Inject = static async scene =>
            {
                await scene.RemoveLoad(scene.Leader);
                await scene.FillDisk(scene.Leader);
                await scene.BeginLoad(scene.Leader);
            },
            Heal = static scene => scene.EmptyDisk(scene.Leader),
            Hold = TimeSpan.FromSeconds(40),
            Lasts = true,
        },
        new()
        {
            Name = "disk-hangs",
            What = "the data disk of the leader's host writes nothing more, 60 s",
            Explanation =
                "Every commit waits, and Patroni sees nothing of it: it reads from memory, and renews its lock in etcd. A watch in the "
                + "container writes a page each second. After 15 to 19 s without one it ends the leader's container; the lock expires "
                + "after `ttl`, and a replica takes over. Its processes wait for the disk, and are dead when it goes on.",
            Inject = static scene => scene.FreezeDisk(scene.Leader),
            Heal = static scene => scene.ThawDisk(scene.Leader),
            Hold = TimeSpan.FromSeconds(60),
            Lasts = true,
            Estimate = "the leader's disk hangs",
        },
        new()
        {
            Name = "load-beyond-link",
            What = "a bulk load faster than the link to the replicas, and after 10 s the leader's host without power, 40 s",
            Explanation =
                "The replicas lack the end of the load, which was acknowledged to nobody. Other commits wait behind it: the gap begins "
                + "with the load. The replica with the most is promoted, however far it lags behind the lost leader.",
            Inject = static async scene =>
            {
                await scene.LimitLink(scene.Leader);
                await scene.BeginLoad(scene.Leader);
                await Task.Delay(s_load);
                await scene.Lab.KillEngine(scene.Leader);
            },
            Heal = static scene => scene.Lab.StartEngine(scene.Leader),
            Hold = TimeSpan.FromSeconds(50),
            Lasts = true,
        },
        new()
        {
            Name = "replay-behind",
            What = "the leader's host without power, 40 s, while both replicas have 10 s of a bulk load still to replay",
            Explanation =
                "Commits wait until a replica has their WAL, not until it has replayed it. So the new leader replays first; proxies lead "
                + "nobody to it before it takes writes.",
            Inject = static async scene =>
            {
                string[] replicas = [scene.Synchronous, scene.Other];
                foreach (string host in replicas)
                    await scene.InPatroni(host, $"kill -STOP {Scene.Process("^postgres: .*startup")}");
                await scene.BeginLoad(scene.Leader);
                await Task.Delay(s_load);
                await scene.Lab.KillEngine(scene.Leader);
                foreach (string host in replicas)
                    await scene.InPatroni(host, $"kill -CONT {Scene.Process("^postgres: .*startup")}");
            },
            Heal = static scene => scene.Lab.StartEngine(scene.Leader),
            Hold = TimeSpan.FromSeconds(50),
            Lasts = true,
        },
        new()
        {
            Name = "silent-clients",
            What = "the leader's container is killed beside 1,350 connections that never log in",
            Explanation =
                "Proxies and poolers drop clients that say nothing, and give each address and each port a share of its own, so that the "
                + "others get through while they all connect again.",
            Inject = static async scene =>
            {
                scene.Begun.Add(await scene.FloodAsync());
                await Task.Delay(TimeSpan.FromSeconds(4));
                await scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.Patroni(scene.Leader));
            },
            Hold = TimeSpan.FromSeconds(25),
            Estimate = ContainerFaults.Killed,
        },
    ];
}
