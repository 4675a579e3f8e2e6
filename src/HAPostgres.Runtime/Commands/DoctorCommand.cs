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
            "Ask Debian's package servers, from the hosts, which running images lack security updates. doctor, plan and setup name them "
            + "from then on.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "doctor",
            "Examine the swarm, the hosts and the cluster, and report each problem with its remedy. Resumes poolers that a killed "
                + "switchover left paused.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_updates), cancel)
        )
        {
            Guard = CommandGuard.Reads with
            {
                Why = "it only looks; to resume paused poolers it takes the lock itself, where that is free",
            },
            Options = [s_updates],
            ExitCodes = "doctor: 1 where something does not work; warnings and advice alone end with 0.",
            Examples = ["doctor                               examine everything", "doctor --json                        for a monitor"],
        };

    /// <returns>Failed where something does not work; warnings and advice alone are a success.</returns>
    public static async Task<ExitCode> RunAsync(CommandContext context, bool updates, CancellationToken cancel)
    {
        IReadOnlyList<string> unseen = updates
            ? await context.Report.StepAsync("security updates", () => SecurityUpdates.AskAsync(context, cancel))
            : [];
        Snapshot snapshot = await context.Report.StepAsync("examine", () => new Examination(context).TakeAsync(cancel));
        IReadOnlyList<Finding> findings = Diagnosis.Of(context.Topology, snapshot with { UnseenUpdates = unseen });
        if (context.Options.Json)
            context.Report.Json(
                findings.Select(static f => new
                {
                    Severity = f.Severity.ToString().ToLowerInvariant(),
                    f.Where,
                    f.What,
                    f.Remedy,
                })
            );
        foreach (Finding finding in findings)
        {
            string text = $"{finding.What}. What to do: {finding.Remedy}";
            if (finding.Severity == Severity.Problem)
                context.Report.Bad(finding.Where, text);
            else if (finding.Severity == Severity.Warning)
                context.Report.Warn(finding.Where, text);
            else
                context.Report.Line(finding.Where, text);
        }
        int problems = findings.Count(static f => f.Severity == Severity.Problem);
        if (problems == 0)
            context.Report.Good("doctor", findings.Count == 0 ? "nothing is wrong" : $"no problem; {findings.Count} things to know");
        else
            context.Report.Bad("doctor", $"{problems} problems, {findings.Count - problems} other things to know");
        return problems == 0 ? ExitCode.Success : ExitCode.Failed;
    }
}
