using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Workflows;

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

    private static readonly Option<bool> s_notify = new("--notify")
    {
        Description =
            "Instead of the diagnosis, send a test alert and a heartbeat through the bundled Prometheus, and wait until their "
            + "receivers accept them.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "doctor",
            "Diagnose the swarm, the hosts and the cluster, and print each cause with its repair. Also resumes poolers that an "
                + "interrupted switchover left paused.",
            static (context, parsed, cancel) =>
                parsed.GetValue(s_notify) ? NotifyAsync(context, cancel) : RunAsync(context, parsed.GetValue(s_updates), cancel)
        )
        {
            Guard = CommandGuard.Reads with { Why = "it is read-only, except that it resumes paused poolers if the lock is free" },
            LesserGuard = static parsed => parsed.GetValue(s_notify) ? CommandGuard.Reads with { Needs = CurrentImage.OfPrometheus } : null,
            Options = [s_updates, s_notify],
            ReportUnreachable = static (run, report, failure) =>
                new DoctorOutput(report, run).Write([
                    Finding
                        .Problem("swarm-locked", "swarm", failure.Message.TrimEnd('.'))
                        .First(failure.Remedy)
                        .Advise("", failure.Command),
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
        Examination examination = new(context, Examination.ForDoctor) { Hurries = true };
        ClusterState state = await context.Report.StepAsync("examine", () => examination.RunAsync(cancel));
        // Without a leader, the poolers are paused so that clients wait for the next one.
        if (state is { Members.Known.Leader: not null, Poolers.Known: { } poolers } && poolers.Any(static p => p.State == "paused"))
            state = state with { Poolers = await Observation.OfAsync(() => ResumeAsync(context, poolers, cancel), cancel) };
        List<Finding> findings = [.. Findings.Of(context.Topology, state), .. ReadRules.Unread(unseen)];
        Finding partial = Finding.Advice("partial", "doctor", "etcd, poolers and backups were not checked");
        if (!state.Poolers.IsAsked)
            findings.Add(partial.Advise("After the repair, run 'doctor' again."));
        new DoctorOutput(context.Report, context.Options).Write(findings);
        return findings.Any(static f => f.Severity == Severity.Problem) ? ExitCode.Failed : ExitCode.Success;
    }

    private static async Task<ExitCode> NotifyAsync(CommandContext context, CancellationToken cancel)
    {
        (string[] receivers, bool heartbeat) = await new TestNotification(context).SendAsync(cancel);
        context.Report.Json(
            new
            {
                cluster = context.Topology.Name,
                receivers,
                heartbeat,
            }
        );
        return ExitCode.Success;
    }

    private static async Task<IReadOnlyList<PoolerState>> ResumeAsync(
        CommandContext context,
        IReadOnlyList<PoolerState> all,
        CancellationToken cancel
    )
    {
        // A command that holds the lock may have paused them itself.
        await using ClusterLock? held = await ClusterLock.TryTakeAsync(context, "doctor", cancel);
        bool resumed = held is not null && await Poolers.ResumeAsync(context, held.Held) > 0;
        return [.. all.Select(p => resumed && p.State == "paused" ? p with { State = "resumed" } : p)];
    }
}
