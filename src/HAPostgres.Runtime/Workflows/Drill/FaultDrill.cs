using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Leaders;
using Npgsql;

namespace HAPostgres.Runtime.Workflows.Drill;

/// <summary>Injects faults while writing through PgBouncer, and measures the downtime.</summary>
internal sealed class FaultDrill(CommandContext context)
{
    public const string SwitchoverFault = "switchover";
    public const string PostgresFault = "postgres";
    public const string ContainerFault = "container";
    private const string ReplicaFault = "replica";
    private const string PoolerFault = "pooler";
    private const string ProxyFault = "proxy";

    private const int RowsAround = 20;

    public static IReadOnlyList<string> Faults { get; } =
    [SwitchoverFault, ReplicaFault, PoolerFault, ProxyFault, PostgresFault, ContainerFault];

    /// <param name="only">The faults to inject; empty for all.</param>
    /// <param name="show">Receives the completed runs, even if a later run throws.</param>
    public async Task<IReadOnlyList<DrillResult>> RunAsync(
        string[] only,
        int runs,
        Action<List<DrillResult>> show,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        string[] faults = [.. Faults.Where(f => only.Length == 0 || only.Contains(f))];
        if ((await new GateWait(context, Gate.Failover.And(Gate.Members)).SettleAsync(cancel)).Reason is { } problem)
            throw Unhealthy($"A drill requires a healthy cluster: {problem}.");
        bool killsMember = faults.Intersect([ReplicaFault, PostgresFault, ContainerFault]).Any();
        if (killsMember || faults.Contains(SwitchoverFault))
            await WorkInProgress.AnnounceAsync(
                context,
                killsMember ? topology.Patroni.Members.Select(static m => m.Name) : [],
                switchesOver: !killsMember,
                cancel
            );
        if (faults.Intersect([SwitchoverFault, PostgresFault, ContainerFault]).Any())
            await LeaderLosses.RequireAsync(context, (await ClusterObserver.SeeAsync(context, cancel)).Leader!.Name, cancel);
        context.Report.Confirm(
            $"Run these scenarios on {topology.Name}{(runs == 1 ? "" : $", {runs} times each")}: {string.Join(", ", faults)}? They "
                + "interrupt client connections.",
            context.Options.Yes
        );
        IReadOnlyList<SwarmNode> nodes = await context.ReadyNodesAsync(ServiceNames.PgBouncer, cancel);
        if (nodes.Count == 0)
            throw DeployException.PreconditionMissing(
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
                {
                    if (results.LastOrDefault() is { NeedsEarlyRelease: true })
                        await WaitForEarlyReleaseAsync(cancel);
                    results.Add(
                        await context.Report.StepAsync(fault, $"Running scenario {fault}", () => FaultAsync(writer, nodes, fault, cancel))
                    );
                }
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
            throw Unhealthy($"The drill's connection through PgBouncer failed: {database.Explain(e)}.");
        }
        finally
        {
            // What was measured before a fault went wrong counts all the same.
            show(results);
            if (results.Count > 0)
                await Cleanup.TryAsync(context.Report, "'status' will not show this drill because its results could not be saved", () =>
                    new DrillHistory(context).WriteAsync([.. results.Select(static r => r.Run)], CancellationToken.None)
                );
        }
        return results;
    }

    /// <summary>An early release prevents another one for twice the ttl. The objective applies only to a single failure.</summary>
    private Task WaitForEarlyReleaseAsync(CancellationToken cancel)
    {
        Duration pause = 2 * context.Topology.Patroni.Ttl;
        return context.Report.StepAsync("drill", $"Waiting {pause} until the leader lock can be released early again", () =>
            Task.Delay(pause.TimeSpan, context.Clock, cancel)
        );
    }

    private async Task<DrillResult> FaultAsync(DrillWriter writer, IReadOnlyList<SwarmNode> poolers, string fault, CancellationToken cancel)
    {
        if (!await writer.WaitForRowsAsync(RowsAround, context.Options.Timeout, cancel))
            throw new DeployException(ExitCode.TimedOut, "Writes through PgBouncer are failing.", "Run 'doctor' to find the cause.");
        ClusterView before = await GateWait.ForQuorumAsync(context, cancel);
        TimeSpan begin = writer.Now;
        int failures = writer.Failures;
        DateTimeOffset at = context.Clock.GetUtcNow();
        string leader = before.Leader?.Name ?? throw Unhealthy("The drill cannot continue because there is no leader.");
        context.Report.Line("before", $"{leader} is the leader, and a client is writing through PgBouncer");
        await CauseAsync(before, poolers.First(n => n.Address == writer.Host), fault, cancel);
        bool writes = await writer.WaitForRowsAsync(RowsAround, context.Options.Timeout, cancel);
        if (writes)
            context.Report.Good("after", "the client's writes succeed; waiting until all members are healthy");
        ClusterView view = await GateWait.ForMembersAsync(context, Gate.Members, cancel);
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
    private Task CauseAsync(ClusterView view, SwarmNode pooler, string fault, CancellationToken cancel) =>
        fault switch
        {
            SwitchoverFault => Switchover.RunAsync(context, to: null, cancel),
            PoolerFault => KillAsync(pooler, ServiceNames.PgBouncer, fault, cancel),
            ProxyFault => KillAsync(pooler, ServiceNames.HAProxy, fault, cancel),
            // Prefer a replica that commits wait for.
            ReplicaFault when view.Replicas.MaxBy(static m => m.IsSynchronous) is { } replica => KillMemberAsync(replica, fault, cancel),
            ReplicaFault => throw DeployException.Failed(
                "The replica scenario cannot run because there is no replica.",
                "Select other scenarios with --only."
            ),
            _ => KillMemberAsync(view.Leader!, fault, cancel),
        };

    public async Task KillMemberAsync(MemberView member, string fault, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string host = topology.Patroni.Members.First(m => m.Name == member.Name).Host;
        SwarmNode node = (await context.Swarm.NodesAsync(cancel)).FirstOrDefault(n => n.Label($"{topology.LabelPrefix}patroni") == host)
            ?? throw DeployException.PreconditionMissing($"No node is labeled as host {host}.", "Run 'setup' to label the nodes.");
        await KillAsync(node, member.Name, fault, cancel);
    }

    private async Task KillAsync(SwarmNode node, string service, string fault, CancellationToken cancel)
    {
        Kill request = new($"{context.Topology.Name}_{service}", fault == PostgresFault);
        var result = await new AgentClient(context).RunAsync(request, HostJob.On(node), cancel);
        result.Need($"Scenario {fault} could not kill {service} on {node.Hostname}", "The service was not affected.");
        context.Report.Line("fault", $"killed {(fault == PostgresFault ? "PostgreSQL in" : "the container of")} {service}");
    }

    private static DeployException Unhealthy(string message) => new(ExitCode.Failed, message, "Run 'doctor' to find the cause.");

    [AgentJob("kill", "host.engine.kill")]
    internal sealed record Kill(string Service, bool OnlyPostgres) : IAgentRequest<Done>;
}
