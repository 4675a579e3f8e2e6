using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Kinds;

/// <summary>What happens to one process in the leader's container.</summary>
internal static class ProcessFaults
{
    private const string Postmaster = "$(head -n 1 /var/lib/postgresql/data/postmaster.pid)";

    private static readonly string Patroni = Scene.Process("^/etc/patroni$");

    public static IEnumerable<Fault> All { get; } =
    [
        new()
        {
            Name = "postmaster-kill",
            What = "the leader's postmaster is killed",
            Explanation =
                "Patroni detects the crash at the next proxy health check or in its next loop. If `primaryStartTimeout` is 0, it "
                + "fails over immediately. Otherwise, it first restarts PostgreSQL in place.",
            Inject = static scene => scene.InPatroni(scene.Leader, $"kill -KILL {Postmaster}"),
            HasTimeline = true,
            Estimate = "the leader's PostgreSQL crashes",
        },
        new()
        {
            Name = "postmaster-stop",
            What = "the leader's postmaster hangs (SIGSTOP)",
            Explanation =
                "Open sessions, including Patroni's, keep working, but new connections get no response. `watch-postmaster` kills "
                + "the server after 18 to 20 s, and Patroni handles that as a crash.",
            Inject = static scene => scene.InPatroni(scene.Leader, $"kill -STOP {Postmaster}"),
            Hold = TimeSpan.FromSeconds(45),
            Estimate = "the leader's PostgreSQL hangs and accepts no connections",
            Compared = Port.NewPrimary,
        },
        new()
        {
            Name = "patroni-kill",
            What = "the leader's Patroni is killed",
            Explanation =
                "PostgreSQL keeps running. Patroni restarts within a second and still holds the lock. Proxies whose health checks "
                + "failed in the meantime close their connections.",
            Inject = static scene => scene.InPatroni(scene.Leader, $"kill -KILL {Patroni}"),
            Estimate = ContainerFaults.Killed,
        },
        new()
        {
            Name = "patroni-stop",
            What = "the leader's Patroni hangs for 50 s (SIGSTOP)",
            Explanation =
                "PostgreSQL keeps running, but the proxies stop routing to it because Patroni does not respond. The replicas still "
                + "reach the member, so one is promoted only when the lock expires. No replica then confirms the former leader's commits.",
            Inject = static scene => scene.InPatroni(scene.Leader, $"kill -STOP {Patroni}"),
            Heal = static scene => scene.InPatroniIfRunning(scene.Leader, $"kill -CONT {Patroni}"),
            Hold = TimeSpan.FromSeconds(50),
            Lasts = true,
            LeaseEstimate = static estimate => estimate.ContainerLost,
        },
    ];
}
