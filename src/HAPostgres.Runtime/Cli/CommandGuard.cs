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

    public DuringRestore DuringRestore { get; init; }

    /// <summary>Of whatever only looks.</summary>
    public static CommandGuard Reads { get; } =
        new(false, InMaintenance.Allowed, false, "it is read-only") { DuringRestore = DuringRestore.Allowed };
}

/// <summary>Whether a command runs while a restore is unfinished.</summary>
internal enum DuringRestore
{
    /// <summary>Refused, also if the record of the restore could not be read.</summary>
    Refused,

    Allowed,

    /// <summary>Allowed only if a member's host is down: the restore cannot end until that host is back or replaced.</summary>
    IfHostIsDown,

    /// <summary>Allowed only in maintenance mode, in which Patroni does not start the restored member.</summary>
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
