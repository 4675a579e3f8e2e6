using System.Diagnostics;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Cli;

/// <summary>Failures as a person reads them: what, and what to do.</summary>
internal static class FailureReport
{
    /// <summary>The one place where failures become messages and exit codes, and commands traces.</summary>
    /// <param name="command">Its name.</param>
    public static async Task<int> GuardAsync(
        string command,
        Reporter report,
        bool verbose,
        Func<Task<ExitCode>> work,
        CancellationToken cancel
    )
    {
        // After Ctrl-C, System.CommandLine waits for a command's cleanup only if the command has already returned its task.
        await Task.Yield();
        using Activity? span = Traces.Source.StartActivity(command);
        try
        {
            ExitCode code = await work();
            span?.Result(passed: code is ExitCode.Success or ExitCode.ChangesPending, failure: null);
            return (int)code;
        }
#pragma warning disable CA1031 // Every other exception: a stack trace helps no operator, and the process must end with a documented code.
        catch (Exception e)
#pragma warning restore CA1031
        {
            DeployException failure = Failure.OfCommand(e, cancel.IsCancellationRequested);
            report.Error(failure.ExitCode, failure.Message, failure.Remedy);
            if (verbose && !ReferenceEquals(failure, e) && failure.ExitCode != ExitCode.Cancelled)
                report.Line("details", e.ToString());
            span?.Result(passed: false, failure.Message);
            return (int)failure.ExitCode;
        }
    }
}
