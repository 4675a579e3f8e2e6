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
            What = "the leader's container is killed while the cluster's passwords change",
            Explanation =
                "Members log in at each other by their certificates until all have the new passwords, so a replica takes over and the "
                + "former leader follows it. Where `secrets rotate` ends at the fault, it is run again. Its restarts and its switchover "
                + "are part of the run.",
            Inject = static scene =>
                During(scene, () => scene.DockerOn(scene.Leader, "kill", "--signal", "KILL", scene.Patroni(scene.Leader))),
        },
        new()
        {
            Name = "rotation-host-cut",
            What = "the leader's host is cut off for 40 s while the cluster's passwords change",
            Explanation = "As the fault before. `secrets rotate` may end while the swarm elects a manager.",
            Inject = static scene =>
                During(
                    scene,
                    async () =>
                    {
                        await scene.Lab.Cut(scene.Leader);
                        await Task.Delay(TimeSpan.FromSeconds(40));
                        await scene.Lab.Heal(scene.Leader);
                    }
                ),
            Heal = static scene => scene.Lab.Heal(scene.Leader),
        },
    ];

    private static async Task During(Scene scene, Func<Task> fault)
    {
        Task<ShellResult> first = scene.Try(HalfRotation.Command);
        await LabCluster.Until(
            async () => first.IsCompleted || (await scene.Specification("pgbouncer")).Contains(HalfRotation.Mark, StringComparison.Ordinal),
            "the poolers get no second role"
        );
        if (first.IsCompleted)
            throw new InvalidOperationException($"the change ended before the fault: {(await first).Output}");
        await fault();
        if ((await first).ExitCode == 0)
            return;
        Console.WriteLine($"secrets rotate ended, and is run again: {(await first).Output.Trim().Split('\n').TakeLast(2).First()}");
        await scene.UntilHealthy();
        await scene.Command(HalfRotation.Command);
    }
}
