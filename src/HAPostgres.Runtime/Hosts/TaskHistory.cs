namespace HAPostgres.Runtime.Hosts;

/// <summary>Whether the swarm keeps a task that has failed, beside the one that took its place: it is the only one that says why.</summary>
internal static class TaskHistory
{
    private const int Least = 2;

    public static Invocation Command { get; } = Invocation.Docker("swarm update --task-history-limit 5");

    /// <summary>What is wrong with a swarm's limit, and what to do about it; null where nothing is.</summary>
    public static (string What, string Remedy)? Advice(long? limit) =>
        limit is >= 0 and < Least
            ? (
                $"the task history limit is {limit}, so Swarm discards failed tasks. Without them, 'deploy' times out instead of "
                    + "reporting why a service does not start, and cannot detect that an etcd member has lost its data",
                $"Run '{Command}' to restore Docker's default. The setting applies to the whole swarm."
            )
            : null;
}
