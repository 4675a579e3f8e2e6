using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows.Drill;

namespace HAPostgres.Runtime.Commands;

/// <summary>Causes faults on the running cluster, under writes through the pool, and compares the outage with the objectives.</summary>
internal static class DrillCommand
{
    private static readonly Option<string[]> s_only = new("--only")
    {
        Description =
            "Run only this scenario. switchover is a planned switchover. replica, pooler and proxy kill that container. postgres "
            + "kills PostgreSQL on the leader, and container kills the leader's container. Repeatable.",
        HelpName = "scenario",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<int> s_runs = new("--runs")
    {
        Description = "Number of runs per scenario, from 1 to 100.",
        HelpName = "number",
        DefaultValueFactory = static _ => 1,
    };

    static DrillCommand()
    {
        s_only.AcceptOnlyFromAmong([.. FaultDrill.Faults]);
        s_runs.Validators.Add(static result =>
        {
            if (
                result.Tokens is [var token]
                && !(int.TryParse(token.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int runs) && runs is >= 1 and <= 100)
            )
                result.AddError($"--runs must be an integer from 1 to 100, not '{token.Value}'.");
        });
    }

    public static CommandDefinition Definition { get; } =
        new(
            "drill",
            "Inject real failures into the running cluster while writing through PgBouncer, and compare the downtime with the "
                + "objectives. Prompts for confirmation. 'status' shows the saved results.",
            RunAsync
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "it injects failures, and automatic failover is disabled")
            {
                WhileUnfinished = WhileUnfinished.Refused,
            },
            Options = [s_only, s_runs, GuardOptions.ConfirmLosses],
            ExitCodes = "drill: 1 if an objective is missed or an acknowledged row is lost.",
            Examples =
            [
                "drill                                run every scenario once",
                "drill --only replica --runs 5        kill a replica's container five times",
                "drill --only switchover --yes        measure only a planned switchover",
            ],
        };

    private static async Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        IReadOnlyList<DrillResult> results = await new FaultDrill(context).RunAsync(
            parsed.GetValue(s_only) ?? [],
            parsed.GetValue(s_runs),
            done => Show(context, done),
            cancel
        );
        int failed = results.Count(static r => !r.Passed);
        if (failed == 0)
            context.Report.Good("drill", $"{Plural.Of(results.Count, "run")} passed");
        else
            context.Report.Bad("drill", $"{failed} of {Plural.Of(results.Count, "run")} missed an objective or lost rows");
        return failed == 0 ? ExitCode.Success : ExitCode.Failed;
    }

    private static void Show(CommandContext context, IReadOnlyList<DrillResult> results)
    {
        context.Report.Json(
            results.Select(static r => new
            {
                r.Run.Fault,
                r.From,
                r.To,
                GapSeconds = Math.Round(r.Run.Gap.TotalSeconds, 2),
                ObjectiveSeconds = r.Objective?.TotalSeconds,
                WorstCaseSeconds = r.WorstCase?.TotalSeconds,
                r.Run.FailedStatements,
                r.Run.LostRows,
                r.Passed,
            })
        );
        if (!context.Options.Json)
            context.Report.Table(
                "Drill results",
                results,
                ("scenario", r => r.Run.Fault),
                ("leader before", r => r.From),
                ("leader after", r => r.To),
                ("downtime", r => Text(r.Run.Gap)),
                ("objective", r => Text(r.Objective)),
                ("worst case", r => Text(r.WorstCase)),
                ("failed statements", r => r.Run.FailedStatements),
                ("lost rows", r => r.Run.LostRows),
                ("result", r => r.Passed ? "pass" : "MISSED")
            );
    }

    private static string Text(TimeSpan? time) => time is { } t ? Reporter.Seconds(t) : "";
}
