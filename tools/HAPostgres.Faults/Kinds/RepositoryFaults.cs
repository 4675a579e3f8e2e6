using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>The repository of backups does not answer: no stop of a leader may wait for it.</summary>
internal static class RepositoryFaults
{
    private static readonly (string Name, string What, string[] Rule)[] s_outages =
    [
        ("refuses", "refuses connections", ["-j", "REJECT", "--reject-with", "tcp-reset"]),
        ("cut", "is unreachable", ["-j", "DROP"]),
    ];

    public static IEnumerable<Fault> All { get; } =
    [
        .. from stop in (Fault[])[PlannedFaults.Switchover, PlannedFaults.Restart, PlannedFaults.Deploy, ContainerFaults.Stop]
        from outage in s_outages
        select stop with
        {
            Name = $"{stop.Name}-repository-{outage.Name}",
            What = $"{stop.What} while the backup repository {outage.What}",
            Explanation =
                "A stopping member waits only briefly for pending WAL to be archived. It keeps the file and archives it after its "
                + "next start.",
            Inject = async scene =>
            {
                await scene.BlockRepository(outage.Rule);
                await scene.LeaveWalToArchive(scene.Leader);
                await stop.Inject(scene);
            },
            Heal = static scene => scene.RemoveRules(),
        },
        new()
        {
            Name = "repository-cut-600",
            What = "the backup repository is unreachable for 10 minutes",
            Explanation =
                "Writes continue. The members retain up to `backup.archiveQueue` of WAL, and archive it automatically when the "
                + "repository is reachable again.",
            Inject = async scene =>
            {
                await scene.BlockRepository(["-j", "DROP"]);
                await scene.LeaveWalToArchive(scene.Leader);
            },
            Heal = static scene => scene.RemoveRules(),
            Hold = TimeSpan.FromMinutes(10),
            Lasts = true,
        },
    ];
}
