using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows;

namespace HAPostgres.Runtime.Commands;

/// <summary>Checks that the cluster works and is what the manifest says. Every check runs, whatever the others find.</summary>
internal static class VerifyCommand
{
    public static CommandDefinition Definition { get; } =
        new("verify", "Check that the cluster works and runs with the manifest's settings.", static (context, _, cancel) =>
            RunAsync(context, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            Examples =
            [
                "verify                               run all checks",
                "verify --json                        print the results as JSON",
            ],
        };

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<Check> checks = await context.Report.StepAsync("verify", () => CheckAsync(context, cancel), Passed);
        bool passed = Passed(checks);
        if (context.Options.Json)
            context.Report.Json(
                new
                {
                    cluster = context.Topology.Name,
                    passed,
                    checks,
                }
            );
        else
            context.Report.Table(
                $"Checks for {context.Topology.Name}",
                ["check", "result", "details"],
                Checklist.Grouped(checks).Select(static c => new[] { c.Name, c.Passed ? "pass" : "FAIL", c.Detail })
            );
        if (passed)
            context.Report.Good("verify", $"all {checks.Count} checks passed");
        else
            context.Report.Bad(
                "verify",
                $"{checks.Count(static c => !c.Passed)} of {checks.Count} checks failed: "
                    + $"{string.Join(", ", checks.Where(static c => !c.Passed).Select(static c => c.Name))}"
            );
        return passed ? ExitCode.Success : ExitCode.Failed;
    }

    public static async Task<IReadOnlyList<Check>> CheckAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterState state = await new Examination(context, Examination.ForVerify).RunAsync(cancel);
        CertificateProbe.Warn(context.Report, context.Topology, state.Certificates.Known ?? []);
        return Checklist.Of(context.Topology, state);
    }

    private static bool Passed(IReadOnlyList<Check> checks) => checks.All(static c => c.Passed);
}
