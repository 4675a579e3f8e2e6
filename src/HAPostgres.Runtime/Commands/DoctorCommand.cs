using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Status.Doctor;

namespace HAPostgres.Runtime.Commands;

/// <summary>Says what is wrong with the swarm, its hosts and the cluster, and what to do about each.</summary>
internal static class DoctorCommand
{
    private static readonly Option<bool> s_updates = new("--updates")
    {
        Description =
            "Check the running images for missing security updates. The hosts query Debian's package servers. Later runs of "
            + "doctor, plan and setup repeat the result.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "doctor",
            "Diagnose the swarm, the hosts and the cluster, and print each cause with its repair. Also resumes poolers that an "
                + "interrupted switchover left paused.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_updates), cancel)
        )
        {
            Guard = CommandGuard.Reads with { Why = "it is read-only, except that it resumes paused poolers if the lock is free" },
            Options = [s_updates],
            ReportUnreachable = static (run, report, failure) =>
                new DoctorOutput(report, run).Write([
                    Finding.Problem("swarm", failure.Message.TrimEnd('.'), failure.Remedy) with
                    {
                        Command = failure.Command,
                        NeedsPerson = true,
                    },
                ]),
            ExitCodes = "doctor: 1 if there are problems; 0 if there are only warnings or advice.",
            Examples =
            [
                "doctor                               run all diagnostics",
                "doctor --json                        print the findings as JSON",
            ],
        };

    /// <returns>Failed where something does not work; warnings and advice alone are a success.</returns>
    public static async Task<ExitCode> RunAsync(CommandContext context, bool updates, CancellationToken cancel)
    {
        IReadOnlyList<string> unseen = updates
            ? await context.Report.StepAsync("security updates", () => SecurityUpdates.AskAsync(context, cancel))
            : [];
        var (state, facts) = await context.Report.StepAsync("examine", () => new Examination(context).TakeAsync(cancel));
        IReadOnlyList<Finding> findings = Diagnosis.Of(context.Topology, state, facts with { UnseenUpdates = unseen });
        new DoctorOutput(context.Report, context.Options).Write(findings);
        return findings.Any(static f => f.Severity == Severity.Problem) ? ExitCode.Failed : ExitCode.Success;
    }
}
