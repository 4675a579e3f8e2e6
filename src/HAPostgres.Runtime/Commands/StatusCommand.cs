using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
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

    private static readonly Option<bool> s_queries = new("--queries")
    {
        Description = "Show the leader's most expensive statements, its blocked sessions and its oldest transaction instead.",
    };

    static StatusCommand() =>
        s_port.Validators.Add(static result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out int port) && port is < 1 or > 65535)
                result.AddError($"--port {port}: expected a port from 1 to 65535.");
        });

    public static CommandDefinition Definition { get; } =
        new("status", "Show services, etcd, members, pools, connections, resources and recent failures.", RunAsync)
        {
            Guard = CommandGuard.Reads,
            Options = [s_watch, s_serve, s_port, s_queries],
            Examples =
            [
                "status                               show the current status",
                "status --watch                       refresh continuously",
                "status --queries                     find slow statements and blocking sessions",
                $"status --serve                       serve a page at http://localhost:{DefaultPort}/",
                "status --host tcp://manager:2376     query a remote swarm",
            ],
        };

    private static Task<ExitCode> RunAsync(CommandContext context, ParseResult parsed, CancellationToken cancel)
    {
        (bool watch, bool serve, int? port) = (parsed.GetValue(s_watch), parsed.GetValue(s_serve), parsed.GetValue(s_port));
        if (port is not null && !serve)
            throw DeployException.BadUsage("--port requires --serve.", "Add --serve, or omit --port.");
        Usage.RejectConflict(watch && serve, "--watch and --serve are mutually exclusive.");
        Usage.RejectConflict(
            (watch || serve) && context.Options.Json,
            $"{(watch ? "--watch" : "--serve")} cannot be combined with --json."
        );
        bool queries = parsed.GetValue(s_queries);
        Usage.RejectConflict(queries && (watch || serve), "--queries cannot be combined with --watch or --serve.");
        return queries ? QueriesOutput.RunAsync(context, cancel)
            : serve ? ServeCommand.RunAsync(context, port ?? DefaultPort, cancel)
            : watch ? WatchAsync(context, s_pause, cancel)
            : RunAsync(context, cancel);
    }

    /// <returns>Failed where no leader that serves is seen: a script can ask by the exit code.</returns>
    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        bool early = context.Report.Interactive && !context.Options.Json;
        StateReader reader = new(context)
        {
            MembersRead = early ? first => ShowLeader(context.Report, StatusReport.Of(context.Topology, first)) : null,
        };
        StatusReport status = StatusReport.Of(context.Topology, await reader.ForStatusAsync(cancel));
        if (context.Options.Json)
            context.Report.Json(status.Json());
        else
            Show(context.Report, status, withMembers: !early);
        return status.Leads ? ExitCode.Success : ExitCode.Failed;
    }

    /// <summary>Looks again and again until Ctrl-C. A terminal shows the newest look alone.</summary>
    public static Task<ExitCode> WatchAsync(CommandContext context, TimeSpan pause, CancellationToken cancel) =>
        Wait.UntilCancelledAsync(
            async () =>
            {
                while (true)
                {
                    StatusReport status = await StatusReport.ReadAsync(context, cancel);
                    if (context.Report.Interactive)
                        context.Report.Console.Clear(home: true);
                    Show(context.Report, status, withMembers: true);
                    context.Report.Line(
                        "status",
                        $"updated {DateTime.UtcNow:u}, refreshing every {pause.TotalSeconds:0} s. Press Ctrl-C to stop."
                    );
                    await Task.Delay(pause, cancel);
                }
            },
            cancel
        );

    private static void ShowLeader(Reporter report, StatusReport status)
    {
        if (!status.Members.IsSeen(out var members, out _))
            report.Warn("leader", "unknown");
        else if (members.FirstOrDefault(static m => MemberView.Serves(m.Role, m.State)) is { } leader)
            report.Good("leader", leader.Name);
        else
            report.Bad("leader", "none is running");
        ShowMembers(report, status);
    }

    private static void ShowMembers(Reporter report, StatusReport status)
    {
        if (status.Members.IsSeen(out var members, out _))
            report.Table(
                "Patroni",
                members,
                ("member", m => m.Name),
                ("host", m => m.Host),
                ("role", m => m.Role),
                ("state", m => m.State),
                ("timeline", m => m.Timeline),
                ("lag", m => m.LagBytes is null ? "" : $"{m.LagBytes} B"),
                ("not received", m => m.ReceiveLagBytes is null ? "" : $"{m.ReceiveLagBytes} B"),
                ("pending restart", m => m.PendingRestart)
            );
    }

    private static void Show(Reporter report, StatusReport status, bool withMembers)
    {
        if (status.Stopped)
            report.Warn("stopped", $"{status.Cluster} is stopped; run 'start' to start it");
        foreach (OperationStatus operation in status.Unfinished.IsSeen(out IReadOnlyList<OperationStatus>? all, out _) ? all : [])
            report.Bad(operation.Operation, $"{operation.Description}. {operation.Remedy}");
        foreach ((string member, string reason) in status.Diverged)
            report.Bad(member, $"has diverged and stays stopped: {reason}. Run 'doctor' to see how to keep its data.");
        foreach ((string member, string crash) in status.Crashes)
            report.Warn(member, crash);
        if (status.Import is { } import)
        {
            if (import is { RelayWorks: false } or { Failure: not null })
                report.Bad("import", $"{import}");
            else
                report.Line("import", $"{import}");
            foreach (string notice in import.Notices)
                report.Warn("import", notice);
        }
        report.Table(
            "Nodes",
            status.Nodes,
            ("node", n => n.Node),
            ("address", n => n.Address),
            ("state", n => n.State),
            ("role", n => n.Role),
            ("engine", n => n.Engine),
            ("cpus", n => n.Cpus.ToString("0.#", CultureInfo.InvariantCulture)),
            ("memory", n => n.Memory),
            ("labels", n => n.Labels)
        );
        report.Table(
            "Services",
            status.Tasks,
            ("service", t => t.Service),
            ("node", t => t.Node),
            ("state", t => t.State),
            ("since", t => t.Since),
            ("image", t => t.Image)
        );
        // A part that could not be read has no table: an empty table would claim that there is nothing.
        if (status.Etcd.IsSeen(out var etcd, out _))
            report.Table(
                "etcd",
                etcd,
                ("member", e => e.Name),
                ("host", e => e.Host),
                ("healthy", e => e.Alarms.Count > 0 ? string.Join("; ", e.Alarms) : e.Healthy),
                ("leader", e => e.Leader),
                ("database size", e => e.DatabaseSize),
                ("version", e => e.Version)
            );
        if (withMembers)
            ShowMembers(report, status);
        if (status.Standby.IsSeen(out var standby, out _) && standby.Count > 0)
            report.Table(
                "Standby",
                standby,
                ("primary cluster", s => s.Follows),
                ("same history", s => s.OnItsHistory ? "yes" : "NO (run 'doctor')"),
                ("details", s => s.Detail)
            );
        if (status.Pools.IsSeen(out var pools, out _))
            report.Table(
                "Pools",
                pools,
                ("host", p => p.Host),
                ("database", p => p.Database),
                ("user", p => p.User),
                ("clients", p => p.Active),
                ("waiting", p => p.Waiting),
                ("active servers", p => p.ServersActive),
                ("idle servers", p => p.ServersIdle),
                ("longest wait", p => p.MaxWait + " s"),
                ("mode", p => p.Mode)
            );
        if (status.Connections.IsSeen(out var connections, out _))
            report.Table(
                "Connections",
                connections,
                ("endpoint", c => c.Endpoint),
                ("ok", c => c.Works),
                ("latency", c => c.Milliseconds?.ToString("0' ms'", CultureInfo.InvariantCulture)),
                ("details", c => c.Detail)
            );
        if (status.Backups.IsSeen(out var backups, out _))
            report.Table(
                "Backups",
                backups,
                ("repository", b => b.Repository),
                ("restorable since", b => b.RestorableSince),
                ("latest backup", b => b.NewestBackup ?? "none"),
                ("finished", b => b.NewestEnded),
                ("latest WAL", b => b.NewestWal ?? "none"),
                ("WAL gaps", b => b.MissingWal),
                ("verified", b => b.Verified is { } last ? $"{last.Outcome}, {last.Ended:u}" : ""),
                ("error", b => b.Fault)
            );
        if (status.Drills.IsSeen(out var drills, out _) && drills.Count > 0)
            report.Table(
                "Drills",
                drills,
                ("scenario", d => d.Fault),
                ("last run", d => d.When),
                ("runs", d => d.Runs),
                ("downtime", d => Reporter.Seconds(TimeSpan.FromSeconds(d.GapSeconds))),
                ("objective", d => d.ObjectiveSeconds is { } objective ? Reporter.Seconds(TimeSpan.FromSeconds(objective)) : ""),
                ("lost rows", d => d.LostRows),
                ("result", d => d.Passed ? "pass" : "MISSED")
            );
        if (status.Use.IsSeen(out var use, out _))
            report.Table(
                "Resource usage",
                use,
                ("node", u => u.Node),
                ("service", u => u.Service),
                ("cpu", u => u.CpuPercent?.ToString("0.0' %'", CultureInfo.InvariantCulture)),
                ("memory", u => u.Memory),
                ("limit", u => u.MemoryLimit)
            );
        report.Table(
            "Recent task failures",
            status.Failures,
            ("time", f => f.When),
            ("service", f => f.Service),
            ("node", f => f.Node),
            ("error", f => f.Error)
        );
        if (status.Certificates.IsSeen(out IReadOnlyList<CertificateStatus>? certificates, out _))
        {
            foreach (CertificateStatus due in certificates.Where(static c => c.Due is not null))
                report.Warn(due.File, due.Due!);
        }
        foreach (string unseen in status.Gaps)
            report.Warn("could not read", unseen);
    }
}
