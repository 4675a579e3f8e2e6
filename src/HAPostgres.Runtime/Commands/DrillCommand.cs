using System.CommandLine;
using System.Globalization;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Drill;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using Npgsql;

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
        s_only.AcceptOnlyFromAmong([.. Faults]);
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
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_only) ?? [], parsed.GetValue(s_runs), cancel)
        )
        {
            Guard = new(true, InMaintenance.Refused, true, "it injects failures, and automatic failover is disabled")
            {
                WhileUnfinished = WhileUnfinished.Refused,
            },
            Options = [s_only, s_runs],
            ExitCodes = "drill: 1 if an objective is missed or an acknowledged row is lost.",
            Examples =
            [
                "drill                                run every scenario once",
                "drill --only replica --runs 5        kill a replica's container five times",
                "drill --only switchover --yes        measure only a planned switchover",
            ],
        };

    public const string SwitchoverFault = "switchover";
    public const string PostgresFault = "postgres";
    public const string ContainerFault = "container";
    private const string ReplicaFault = "replica";
    private const string PoolerFault = "pooler";
    private const string ProxyFault = "proxy";

    private const int RowsAround = 20;

    public static IReadOnlyList<string> Faults { get; } =
    [SwitchoverFault, ReplicaFault, PoolerFault, ProxyFault, PostgresFault, ContainerFault];

    /// <param name="only">Nothing for every fault.</param>
    /// <param name="runs">How often each is caused.</param>
    public static async Task<ExitCode> RunAsync(
        CommandContext context,
        IReadOnlyCollection<string> only,
        int runs,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        string[] faults = [.. Faults.Where(f => only.Count == 0 || only.Contains(f))];
        ClusterView view = await ClusterObserver.SeeAsync(context, cancel);
        if (view.Paused || ClusterHealth.Missing(topology, view) is not null)
            throw new DeployException(
                ExitCode.Failed,
                "A drill requires a healthy cluster: "
                    + $"{(view.Paused ? "it is in maintenance mode" : ClusterHealth.Missing(topology, view))}.",
                "Run 'doctor' to find the cause."
            );
        context.Report.Confirm(
            $"Run these scenarios on {topology.Name}{(runs == 1 ? "" : $", {runs} times each")}: {string.Join(", ", faults)}? They "
                + "interrupt client connections.",
            context.Options.Yes
        );
        List<SwarmNode> nodes =
        [
            .. (await context.Swarm.NodesAsync(cancel)).Where(n => n.Ready && n.Label($"{topology.LabelPrefix}pgbouncer") == "true"),
        ];
        if (nodes.Count == 0)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"A drill writes through PgBouncer, but no ready node has the label {topology.LabelPrefix}pgbouncer.",
                "Run 'setup' to label the nodes."
            );
        Database database = new(context);
        List<DrillResult> results = [];
        try
        {
            await using DrillWriter writer = await DrillWriter.StartAsync(database, [.. nodes.Select(static n => n.Address)], cancel);
            try
            {
                foreach (string fault in faults.SelectMany(f => Enumerable.Repeat(f, runs)))
                    results.Add(
                        await context.Report.StepAsync(
                            fault,
                            $"Running scenario {fault}",
                            () => FaultAsync(context, writer, nodes, fault, cancel)
                        )
                    );
            }
            finally
            {
                if (!await writer.RemoveTableAsync(CancellationToken.None))
                    context.Report.Warn(
                        "drill",
                        $"could not drop the table {DrillWriter.Table} in database {topology.Postgres.MonitorUser}; the next drill "
                            + "will drop it"
                    );
            }
        }
        catch (NpgsqlException e)
        {
            throw new DeployException(
                ExitCode.Failed,
                $"The drill's connection through PgBouncer failed: {database.Explain(e)}.",
                "Run 'doctor' to find the cause."
            );
        }
        finally
        {
            // What was measured before a fault went wrong counts all the same.
            Show(context, results);
            if (results.Count > 0)
                await Cleanup.TryAsync(
                    context.Report,
                    "'status' will not show this drill because its results could not be saved",
                    () => new DrillHistory(context).WriteAsync([.. results.Select(static r => r.Run)], CancellationToken.None)
                );
        }
        int failed = results.Count(static r => !r.Passed);
        if (failed == 0)
            context.Report.Good("drill", $"{Plural.Of(results.Count, "run")} passed");
        else
            context.Report.Bad("drill", $"{failed} of {Plural.Of(results.Count, "run")} missed an objective or lost rows");
        return failed == 0 ? ExitCode.Success : ExitCode.Failed;
    }

    private static async Task<DrillResult> FaultAsync(
        CommandContext context,
        DrillWriter writer,
        IReadOnlyList<SwarmNode> poolers,
        string fault,
        CancellationToken cancel
    )
    {
        if (!await writer.WaitForRowsAsync(RowsAround, context.Options.Timeout, cancel))
            throw new DeployException(ExitCode.TimedOut, "Writes through PgBouncer are failing.", "Run 'doctor' to find the cause.");
        ClusterView before = await QuorumReplicas.WaitAsync(context, cancel);
        TimeSpan begin = writer.Now;
        int failures = writer.Failures;
        DateTimeOffset at = context.Clock.GetUtcNow();
        string leader =
            before.Leader?.Name
            ?? throw new DeployException(
                ExitCode.Failed,
                "The drill cannot continue because there is no leader.",
                "Run 'doctor' to find the cause."
            );
        await CauseAsync(context, before, poolers.First(n => n.Address == writer.Host), fault, cancel);
        bool writes = await writer.WaitForRowsAsync(RowsAround, context.Options.Timeout, cancel);
        ClusterView view = await ClusterHealth.WaitAsync(context, cancel);
        DrillRun run = new(
            fault,
            at,
            writes ? writer.LongestGapAfter(begin) : context.Options.Timeout,
            writer.Failures - failures,
            await writer.LostAsync(cancel)
        );
        return DrillResult.Of(context.Topology, run, leader, view.Leader?.Name ?? "");
    }

    /// <param name="pooler">The node whose pooler the writer is connected to: what it uses is what is killed.</param>
    private static async Task CauseAsync(CommandContext context, ClusterView view, SwarmNode pooler, string fault, CancellationToken cancel)
    {
        switch (fault)
        {
            case SwitchoverFault:
                await Switchover.RunAsync(context, to: null, cancel);
                break;
            case PoolerFault:
                await KillAsync(context, pooler, ServiceNames.PgBouncer, fault, cancel);
                break;
            case ProxyFault:
                await KillAsync(context, pooler, ServiceNames.HAProxy, fault, cancel);
                break;
            case ReplicaFault:
                // The one that commits wait for, where there is one.
                MemberView replica =
                    view.Replicas.OrderByDescending(static m => m.IsSynchronous).FirstOrDefault()
                    ?? throw new DeployException(
                        ExitCode.Failed,
                        "The replica scenario cannot run because there is no replica.",
                        "Select other scenarios with --only."
                    );
                await KillMemberAsync(context, replica, fault, cancel);
                break;
            default:
                await KillMemberAsync(context, view.Leader!, fault, cancel);
                break;
        }
    }

    private static async Task KillMemberAsync(CommandContext context, MemberView member, string fault, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string host = topology.Patroni.Members.First(m => m.Name == member.Name).Host;
        SwarmNode node =
            (await context.Swarm.NodesAsync(cancel)).FirstOrDefault(n => n.Label($"{topology.LabelPrefix}patroni") == host)
            ?? throw new DeployException(
                ExitCode.PreconditionMissing,
                $"No node is labeled as host {host}.",
                "Run 'setup' to label the nodes."
            );
        await KillAsync(context, node, member.Name, fault, cancel);
    }

    private static async Task KillAsync(CommandContext context, SwarmNode node, string service, string fault, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        SwarmJobResult result = await context.Jobs.RunAsync(
            new SwarmJob
            {
                Purpose = "kill",
                Image = topology.Patroni.Image,
                Script = SwarmJobScripts.ReadForHost("kill.sh"),
                NodeId = node.Id,
                User = "0:0",
                Mounts = [HostProbe.Root(readOnly: true)],
                Environment = new Dictionary<string, string> { ["HAPG_SERVICE"] = $"{topology.Name}_{service}", ["HAPG_WHAT"] = fault },
            },
            cancel
        );
        if (!result.Succeeded)
            throw new DeployException(
                ExitCode.Failed,
                $"Scenario {fault} could not kill {service} on {node.Hostname}: {result.Error}.",
                "The service was not affected."
            );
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
        {
            context.Report.Table(
                "Drill results",
                [
                    "scenario",
                    "leader before",
                    "leader after",
                    "downtime",
                    "objective",
                    "worst case",
                    "failed statements",
                    "lost rows",
                    "result",
                ],
                results.Select(static r =>
                    new[]
                    {
                        r.Run.Fault,
                        r.From,
                        r.To,
                        Reporter.Seconds(r.Run.Gap),
                        Text(r.Objective),
                        Text(r.WorstCase),
                        $"{r.Run.FailedStatements}",
                        $"{r.Run.LostRows}",
                        r.Passed ? "pass" : "MISSED",
                    }
                )
            );
        }
    }

    private static string Text(TimeSpan? time) => time is { } t ? Reporter.Seconds(t) : "";
}
