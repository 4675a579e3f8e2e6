using System.CommandLine;

namespace HAPostgres.Runtime.Cli;

/// <summary>The options that a guard gives to its command.</summary>
internal static class GuardOptions
{
    private static readonly Option<bool> s_breakLock = new("--break-lock")
    {
        Description =
            "Take the cluster lock immediately, which interrupts the command that holds it. The lock of a dead process is taken "
            + "over without this option.",
    };

    private static readonly Option<bool> s_maintenanceUnseen = new("--maintenance-unseen")
    {
        Description = "Continue even if the maintenance mode could not be read. A cluster that is known to be down does not need it.",
    };

    public static Option<bool> DryRun { get; } = new("--dry-run") { Description = "List the steps without changing anything." };

    /// <summary>For the commands that can change the leader and have no other typed confirmation.</summary>
    public static Option<string?> ConfirmLosses { get; } =
        new("--confirm")
        {
            Description =
                "If a leader change would lose unlogged rows or undeclared slots, confirm that with the cluster name instead of a prompt.",
            HelpName = "cluster",
        };

    public static IEnumerable<Option> Of(CommandGuard guard)
    {
        if (guard.Locks)
            yield return s_breakLock;
        if (guard.Maintenance == InMaintenance.RefusedWhenSeen)
            yield return s_maintenanceUnseen;
    }

    public static GuardRequest Read(CommandGuard guard, string command, ParseResult parsed) =>
        new(
            command,
            guard,
            guard.Locks && parsed.GetValue(s_breakLock),
            guard.Maintenance == InMaintenance.RefusedWhenSeen && parsed.GetValue(s_maintenanceUnseen)
        );
}

/// <param name="BreakLock">Whether to take the lock of another command at once.</param>
/// <param name="MaintenanceUnseen">Whether to go on where maintenance mode could not be read.</param>
internal sealed record GuardRequest(string Command, CommandGuard Guard, bool BreakLock, bool MaintenanceUnseen);
