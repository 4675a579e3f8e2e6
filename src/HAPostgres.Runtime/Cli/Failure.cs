using Docker.DotNet;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cli;

/// <summary>What a failure of any kind means to a person: what, and what to do.</summary>
internal static class Failure
{
    private static readonly Words s_command = new(
        "command",
        "--verbose shows",
        "--host",
        "Rerun the command with --verbose and include the output in a bug report."
    );

    private static readonly Words s_operation = new(
        "operation",
        "The inner exception shows",
        $"{nameof(ClusterOptions)}.{nameof(ClusterOptions.Host)}",
        "Include the inner exception and its stack trace in a bug report."
    );

    /// <summary>Whether a canceled command can end with this error. After a cancellation, probes do not handle connection errors.</summary>
    public static bool FollowsCancellation(Exception failure) =>
        failure is not DeployException && (EngineFailure.IsConnection(failure) || EngineFailure.IsConnection(failure.GetBaseException()));

    public static DeployException OfCommand(Exception failure, bool cancelled) =>
        cancelled && FollowsCancellation(failure)
            ? new DeployException(
                ExitCode.Cancelled,
                "Canceled. Completed steps are kept, and the command does not continue in the background.",
                "Rerun the command to finish the remaining steps."
            )
            : Explain(failure, s_command);

    /// <summary>For code that called the library.</summary>
    public static DeployException OfOperation(Exception failure) => Explain(failure, s_operation);

    private static DeployException Explain(Exception failure, Words words) =>
        failure switch
        {
            DeployException known => known,
            DockerApiException refused => DeployException.Failed(
                $"Docker rejected the request: {EngineRefusal.Explain(refused)}",
                $"Completed steps are kept. Rerun the {words.Work} to continue. {words.Details} which request failed.",
                failure
            ),
            _ when EngineFailure.IsFile(failure) => DeployException.PreconditionMissing(
                $"Could not access a local file: {failure.Message}",
                $"Check the file's permissions and the free disk space, then rerun the {words.Work}. Completed steps are kept.",
                failure
            ),
            _ when EngineFailure.IsConnection(failure) => new DeployException(
                ExitCode.EngineUnreachable,
                $"The connection to Docker was lost: {failure.GetBaseException().Message}",
                $"Rerun the {words.Work}. If this manager is unavailable, select another manager with {words.Manager}. Completed "
                    + "steps are kept.",
                failure
            ),
            _ => DeployException.Failed(
                $"{failure.GetType().Name}: {failure.Message}",
                $"This is a bug in HAPostgres. {words.Bug}",
                failure
            ),
        };

    /// <summary>What differs between the program and the library.</summary>
    /// <param name="Work">What is run again.</param>
    /// <param name="Details">What shows them, with its verb.</param>
    /// <param name="Manager">Where another manager is named.</param>
    /// <param name="Bug">What to do about one.</param>
    private sealed record Words(string Work, string Details, string Manager, string Bug);
}
