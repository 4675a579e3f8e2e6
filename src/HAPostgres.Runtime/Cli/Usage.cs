namespace HAPostgres.Runtime.Cli;

/// <summary>Checks of option combinations.</summary>
internal static class Usage
{
    /// <exception cref="DeployException">The options conflict.</exception>
    public static void RejectConflict(bool conflicts, string message)
    {
        if (conflicts)
            throw DeployException.BadUsage(message, "Specify only one of these options.");
    }
}
