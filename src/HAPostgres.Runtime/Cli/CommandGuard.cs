using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Runtime.Cli;

/// <summary>What has to hold before a command may change anything.</summary>
/// <param name="Locks">Whether it runs under the cluster's lock, so that no other command changes the cluster meanwhile.</param>
/// <param name="Maintenance">What it does while Patroni is in maintenance mode.</param>
/// <param name="RefusedInRollout">Whether it is refused while Swarm updates a member's service.</param>
/// <param name="Why">The reason.</param>
internal sealed record CommandGuard(bool Locks, InMaintenance Maintenance, bool RefusedInRollout, string Why)
{
    /// <summary>Whether it works on a cluster that 'stop' has stopped.</summary>
    public bool WorksStopped { get; init; }

    /// <summary>The operation that the command runs. <see cref="Conflicts"/> decides whether it may start.</summary>
    public OperationKind? Operation { get; init; }

    /// <summary>Whether the command waits for a manager that is starting or has no leader, from its first request on.</summary>
    public bool AwaitsManager { get; init; }

    public WhileUnfinished WhileUnfinished { get; init; }

    /// <summary>Null if the command also works with the images of earlier releases.</summary>
    public CurrentImage? Needs { get; init; }

    /// <summary>What the command repairs first. A command that resumes an operation always repairs the infrastructure.</summary>
    public RepairScope Repairs { get; init; }

    /// <summary>Whether the command repairs the cluster, or resumes an operation.</summary>
    public async Task<bool> RepairsAsync(CommandContext context, CancellationToken cancel) =>
        Locks
        // The diagnosis would only report the drained host.
        && Operation is { } kind and not OperationKind.Drain
        && (Repairs != RepairScope.None || await UnfinishedOperation.FindAsync(context, kind, cancel) is not null);

    /// <summary>Puts the repair before a command's work. A deployment has the complete repair in its own plan.</summary>
    public Func<CancellationToken, Task<T>> AfterRepair<T>(CommandContext context, Func<CancellationToken, Task<T>> work) =>
        async cancel =>
        {
            context.Repairs = [];
            try
            {
                if (Repairs != RepairScope.All && await RepairsAsync(context, cancel))
                    await new ClusterRepair(context, Repairs).RunAsync(new(context), [], cancel);
                return await work(cancel);
            }
            catch (DeployException e) when (context.Repairs.Count > 0)
            {
                throw new DeployException(e.ExitCode, $"A repair was applied. In the remaining steps: {e.Message}", e.Remedy, e);
            }
        };

    /// <summary>Of whatever only looks.</summary>
    public static CommandGuard Reads { get; } =
        new(false, InMaintenance.Allowed, false, "it is read-only") { WhileUnfinished = WhileUnfinished.Allowed };
}

/// <summary>Whether a command runs while an operation is unfinished.</summary>
internal enum WhileUnfinished
{
    /// <summary>Allowed unless the operation takes the members offline. The command may be the repair that the operation needs.</summary>
    IfOnline,
    Allowed,
    Refused,

    /// <summary>As <see cref="IfOnline"/>, and also allowed if a member's host is down and must be replaced.</summary>
    IfHostIsDown,

    /// <summary>As <see cref="IfOnline"/>, and also allowed in maintenance mode, in which Patroni starts no member.</summary>
    IfInMaintenance,
}

internal enum InMaintenance
{
    Allowed,

    /// <summary>Refused, also where maintenance mode could not be read.</summary>
    Refused,

    /// <summary>
    /// As <see cref="Refused"/>; but it may be what repairs a cluster that does not answer, so an option permits it where nothing is seen.
    /// </summary>
    RefusedWhenSeen,
}
