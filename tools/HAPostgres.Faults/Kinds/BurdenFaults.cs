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
            Name = "cpu-saturated",
            What = $"{Saturation.Sessions} busy sessions on the leader and busy processes on every host saturate the CPUs for 10 minutes",
            Explanation = "All processes slow down, but the leader still responds within `leaderSilenceTimeout`.",
            Inject = Saturation.BeginAsync,
            Heal = Saturation.EndAsync,
            Hold = TimeSpan.FromMinutes(10),
            Lasts = true,
            KeepsLeader = true,
        },
        new()
        {
            Name = "bulk-load",
            What = "one statement writes 600 MB on the leader",
            Explanation = "Other commits wait until a replica has received the WAL that precedes them.",
            Inject = static scene => scene.Load(scene.Leader),
            Lasts = true,
            KeepsLeader = true,
        },
        new()
        {
            Name = "disk-full",
            What = "the leader's data disk is full for 40 s during a bulk load",
            Explanation =
                "PostgreSQL rejects statements that need disk space (53100), but remains the leader while it can write WAL. If it "
                + "cannot, it stops and Patroni fails over.",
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
            What = "the leader's data disk hangs for up to 60 s",
            Explanation =
                "Commits block, but Patroni keeps renewing the leader lock. `watch-postmaster` stops the container after 15 to 19 s "
                + "without a completed write. The replicas then release the lock.",
            Inject = static scene => scene.FreezeDisk(scene.Leader),
            Heal = static scene => scene.ThawDisk(scene.Leader),
            Hold = TimeSpan.FromSeconds(60),
            Lasts = true,
            EndsAfterFailover = true,
            Estimate = "the leader's disk hangs",
        },
        new()
        {
            Name = "load-beyond-link",
            What = "a bulk load saturates the replication link, and 10 s later the leader's host loses power for 40 s",
            Explanation =
                "The replicas miss the end of the load, which was never acknowledged. Other commits queue behind it, so the "
                + "downtime starts with the load. The most advanced replica is promoted, regardless of its lag.",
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
            What = "the leader's host loses power for 40 s while both replicas have 10 s of a bulk load to replay",
            Explanation =
                "Commits wait for a replica to flush their WAL, not to replay it. The new leader must finish replay before the "
                + "proxies route clients to it.",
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
            What = "the leader's container is killed while 1,350 connections never authenticate",
            Explanation =
                "Proxies and poolers disconnect silent clients and limit the connections per address and port, so other clients can "
                + "reconnect.",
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
