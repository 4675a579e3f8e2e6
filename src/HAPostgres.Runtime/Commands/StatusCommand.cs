using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Status;

namespace HAPostgres.Runtime.Commands;

/// <summary>Looks at everything at once, from any manager. A part that cannot be had is named, and the others are shown.</summary>
internal static class StatusCommand
{
    private const int DefaultPort = 7080;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    private static readonly Option<bool> s_watch = new("--watch", "-w")
    {
        Description = "Refresh every few seconds until you press Ctrl-C.",
    };
    private static readonly Option<bool> s_serve = new("--serve")
    {
        Description = "Serve a live status page on localhost until you press Ctrl-C.",
    };
    private static readonly Option<int?> s_port = new("--port")
    {
        Description = $"Port for --serve. Default: {DefaultPort}.",
        HelpName = "port",
    };

    static StatusCommand() =>
        s_port.Validators.Add(static result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out int port) && port is < 1 or > 65535)
                result.AddError($"--port {port}: expected a port from 1 to 65535.");
        });

    public static CommandDefinition Definition { get; } =
        new(
            "status",
            "Show services, etcd, members, pools, connections, resources and recent failures.",
            static (context, parsed, cancel) => RunAsync(context, parsed, cancel)
        )
        {
            Guard = CommandGuard.Reads,
            Options = [s_watch, s_serve, s_port],
            Examples =
            [
                "status                               show the current status",
                "status --watch                       refresh continuously",
                $"status --serve                       serve a page at http://localhost:{DefaultPort}/",
                "status --host tcp://manager:2376     query a remote swarm",
            ],
        };

    private static Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        (bool watch, bool serve, int? port) = (parsed.GetValue(s_watch), parsed.GetValue(s_serve), parsed.GetValue(s_port));
        if (port is not null && !serve)
            throw new DeployException(ExitCode.BadUsage, "--port requires --serve.", "Add --serve, or omit --port.");
        if (watch && serve)
            throw new DeployException(
                ExitCode.BadUsage,
                "--watch and --serve are mutually exclusive.",
                "Specify only one of these options."
            );
        if ((watch || serve) && context.Options.Json)
            throw new DeployException(
                ExitCode.BadUsage,
                $"{(watch ? "--watch" : "--serve")} cannot be combined with --json.",
                "Specify only one of these options."
            );
        return serve ? ServeCommand.RunAsync(context, port ?? DefaultPort, cancel)
            : watch ? WatchAsync(context, s_pause, cancel)
            : RunAsync(context, cancel);
    }

    /// <returns>Failed where no leader that serves is seen: a script can ask by the exit code.</returns>
    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        StatusReport status = await new StatusCollector(context).CollectAsync(cancel);
        if (context.Options.Json)
            context.Report.Json(status.Json());
        else
            Show(context.Report, status);
        return status.Leads ? ExitCode.Success : ExitCode.Failed;
    }

    /// <summary>Looks again and again until Ctrl-C. A terminal shows the newest look alone.</summary>
    public static Task<ExitCode> WatchAsync(CommandContext context, TimeSpan pause, CancellationToken cancel) =>
        Wait.UntilCancelledAsync(
            async () =>
            {
                while (true)
                {
                    StatusReport status = await new StatusCollector(context).CollectAsync(cancel);
                    if (context.Report.Interactive)
                        context.Report.Console.Clear(home: true);
                    Show(context.Report, status);
                    context.Report.Line(
                        "status",
                        $"updated {Time(DateTime.UtcNow)}, refreshing every {pause.TotalSeconds:0} s. Press Ctrl-C to stop."
                    );
                    await Task.Delay(pause, cancel);
                }
            },
            cancel
        );

    private static void Show(Reporter report, StatusReport status)
    {
        if (status.Stopped)
            report.Warn("stopped", $"{status.Cluster} is stopped; run 'start' to start it");
        foreach (OperationStatus operation in status.Unfinished.IsSeen(out IReadOnlyList<OperationStatus>? all, out _) ? all : [])
            report.Bad(operation.Operation, $"{operation.Description}. {operation.Remedy}");
        report.Table(
            "Nodes",
            ["node", "address", "state", "role", "engine", "cpus", "memory", "labels"],
            status.Nodes.Select(static n =>
                new[]
                {
                    n.Node,
                    n.Address,
                    n.State,
                    n.Role,
                    n.Engine,
                    n.Cpus.ToString("0.#", CultureInfo.InvariantCulture),
                    n.Memory,
                    n.Labels,
                }
            )
        );
        report.Table(
            "Services",
            ["service", "node", "state", "since", "image"],
            status.Tasks.Select(static t => new[] { t.Service, t.Node, t.State, Time(t.Since), t.Image })
        );
        Table(
            report,
            "etcd",
            ["member", "host", "healthy", "leader", "database size", "version"],
            status.Etcd,
            static e =>
                new[]
                {
                    e.Name,
                    e.Host,
                    e.Alarms.Count > 0 ? string.Join("; ", e.Alarms) : YesNo(e.Healthy),
                    YesNo(e.Leader),
                    e.DatabaseSize?.ToString() ?? "",
                    e.Version,
                }
        );
        Table(
            report,
            "Patroni",
            ["member", "host", "role", "state", "timeline", "lag", "pending restart"],
            status.Members,
            static m =>
                new[]
                {
                    m.Name,
                    m.Host,
                    m.Role,
                    m.State,
                    Text(m.Timeline),
                    m.LagBytes is null ? "" : $"{m.LagBytes} B",
                    YesNo(m.PendingRestart),
                }
        );
        if (status.Standby.IsSeen(out IReadOnlyList<StandbyStatus>? standby, out _) && standby.Count > 0)
            report.Table(
                "Standby",
                ["primary cluster", "same history", "details"],
                standby.Select(static s => new[] { s.Follows, s.OnItsHistory ? "yes" : "NO (run 'doctor')", s.Detail })
            );
        Table(
            report,
            "Pools",
            ["host", "database", "user", "clients", "waiting", "active servers", "idle servers", "longest wait", "mode"],
            status.Pools,
            static p => new[] { p.Host, p.Database, p.User, p.Active, p.Waiting, p.ServersActive, p.ServersIdle, p.MaxWait + " s", p.Mode }
        );
        Table(
            report,
            "Connections",
            ["endpoint", "ok", "latency", "details"],
            status.Connections,
            static c =>
                new[]
                {
                    c.Endpoint,
                    YesNo(c.Works),
                    c.Milliseconds is { } ms ? ms.ToString("0", CultureInfo.InvariantCulture) + " ms" : "",
                    c.Detail,
                }
        );
        Table(
            report,
            "Backups",
            ["repository", "restorable since", "latest backup", "finished", "latest WAL", "WAL gaps", "verified", "error"],
            status.Backups,
            static b =>
                new[]
                {
                    b.Repository,
                    Time(b.RestorableSince?.UtcDateTime),
                    b.NewestBackup ?? "none",
                    Time(b.NewestEnded?.UtcDateTime),
                    b.NewestWal ?? "none",
                    Text(b.MissingWal),
                    b.Verified is { } last ? $"{last.Outcome}, {Time(last.Ended.UtcDateTime)}" : "",
                    b.Fault ?? "",
                }
        );
        if (status.Drills.IsSeen(out IReadOnlyList<DrillStatus>? drills, out _) && drills.Count > 0)
        {
            report.Table(
                "Drills",
                ["scenario", "last run", "runs", "downtime", "objective", "lost rows", "result"],
                drills.Select(static d =>
                    new[]
                    {
                        d.Fault,
                        Time(d.When),
                        Text(d.Runs),
                        Reporter.Seconds(TimeSpan.FromSeconds(d.GapSeconds)),
                        d.ObjectiveSeconds is { } objective ? Reporter.Seconds(TimeSpan.FromSeconds(objective)) : "",
                        Text(d.LostRows),
                        d.Passed ? "pass" : "MISSED",
                    }
                )
            );
        }
        Table(
            report,
            "Resource usage",
            ["node", "service", "cpu", "memory", "limit"],
            status.Use,
            static u =>
                new[]
                {
                    u.Node,
                    u.Service,
                    u.CpuPercent is { } cpu ? cpu.ToString("0.0", CultureInfo.InvariantCulture) + " %" : "",
                    u.Memory,
                    u.MemoryLimit,
                }
        );
        report.Table(
            "Recent task failures",
            ["time", "service", "node", "error"],
            status.Failures.Select(static f => new[] { Time(f.When), f.Service, f.Node, f.Error })
        );
        if (status.Certificates.IsSeen(out IReadOnlyList<CertificateStatus>? certificates, out _))
        {
            foreach (CertificateStatus due in certificates.Where(static c => c.Due is not null))
                report.Warn(due.File, due.Due!);
        }
        foreach (string unseen in status.Gaps)
            report.Warn("could not read", unseen);
    }

    // A part that was not seen has no table: an empty one would say that there is nothing.
    private static void Table<T>(
        Reporter report,
        string title,
        IReadOnlyList<string> columns,
        Observation<IReadOnlyList<T>> part,
        Func<T, string[]> row
    )
    {
        if (part.IsSeen(out IReadOnlyList<T>? rows, out _))
            report.Table(title, columns, rows.Select(row));
    }

    private static string Time(DateTime? time) => time?.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? "";

    private static string Text(long? value) => value?.ToString(CultureInfo.InvariantCulture) ?? "";

    private static string YesNo(bool value) => value ? "yes" : "no";
}
