namespace HAPostgres.Runtime;

/// <summary>A failure that was foreseen: shown as one message with its way out, never as a stack trace.</summary>
/// <param name="exitCode">What the process ends with.</param>
/// <param name="message">What is wrong, and where.</param>
/// <param name="remedy">What to do next; empty where the message says it all.</param>
/// <param name="cause">What was caught, where the failure began as another exception.</param>
public sealed class DeployException(ExitCode exitCode, string message, string remedy = "", Exception? cause = null)
    : Exception(message, cause)
{
    public ExitCode ExitCode { get; } = exitCode;

    public string Remedy { get; } = remedy;

    /// <summary>Whether nothing has changed and the cause often passes by itself, so that another try is worth it.</summary>
    internal bool IsTransient { get; init; }

    /// <summary>The docker command line that repairs the swarm; null if there is none.</summary>
    internal Invocation? Command { get; init; }

    /// <summary>The images whose absence on a host is the cause.</summary>
    internal IReadOnlyList<string> MissingImages { get; init; } = [];

    /// <summary>All lines that a failed program has printed.</summary>
    internal IReadOnlyList<string> Output { get; init; } = [];

    internal static DeployException Failed(string message, string remedy = "", Exception? cause = null) =>
        new(ExitCode.Failed, message, remedy, cause);

    internal static DeployException BadUsage(string message, string remedy = "") => new(ExitCode.BadUsage, message, remedy);

    internal static DeployException PreconditionMissing(string message, string remedy = "", Exception? cause = null) =>
        new(ExitCode.PreconditionMissing, message, remedy, cause);
}
