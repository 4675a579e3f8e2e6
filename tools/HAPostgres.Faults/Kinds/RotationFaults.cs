using HAPostgres.Cluster;
using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>
/// Faults at the worst moment of a change of passwords: PostgreSQL has the new ones, and every member still the old ones.
/// </summary>
internal static class RotationFaults
{
    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "rotation-container-kill",
            What = "the leader's container is killed during a password rotation",
            Explanation =
                "Members authenticate with certificates until all of them have the new passwords, so failover and rejoining work. "
                + "If `secrets rotate` fails, it is rerun. The run includes its restarts and its switchover.",
            HitsClientHost = true,
            Inject = static scene =>
                During(scene, () => scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.Patroni(scene.Leader))),
        },
        new()
        {
            Name = "rotation-host-cut",
            What = "the leader's host is partitioned for 40 s during a password rotation",
            Explanation =
                "Recovery is the same as for `rotation-container-kill`. `secrets rotate` can fail while the Swarm managers elect a "
                + "leader.",
            HitsClientHost = true,
            Inject = static scene => During(scene, async () =>
                {
                    await scene.Lab.Cut(scene.Leader);
                    await Task.Delay(TimeSpan.FromSeconds(40));
                    await scene.Lab.Heal(scene.Leader);
                }),
            Heal = static scene => scene.Lab.Heal(scene.Leader),
        },
    ];

    private static async Task During(Scene scene, Func<Task> fault)
    {
        Task<ShellResult> first = scene.Try(HalfRotation.Command);
        await LabCluster.Until(
            async () => first.IsCompleted || (await scene.Specification("pgbouncer")).Contains(HalfRotation.Mark, StringComparison.Ordinal),
            "the poolers did not get the temporary lookup role"
        );
        if (first.IsCompleted)
            throw new InvalidOperationException($"the password rotation exited before the fault: {(await first).Output}");
        await fault();
        if ((await first).ExitCode == 0)
            return;
        Console.WriteLine($"rerunning secrets rotate after it failed: {(await first).Output.Trim().Split('\n').TakeLast(2).First()}");
        await scene.UntilHealthy();
        await scene.Command(HalfRotation.Command);
    }
}
