using HAPostgres.Cluster.Work.Web;
using Xunit;

namespace HAPostgres.Cluster.Work;

[Collection(OnDeployedCluster.Name)]
public sealed class OrdinaryWorkTests(DeployedCluster cluster)
{
    /// <summary>
    /// This is one test so that all waits overlap. Each proxy limits its connections, so the short work uses the first host, and the
    /// clients that wait use the second.
    /// </summary>
    [Fact]
    public async Task Each_port_has_the_outcomes_of_a_plain_server_and_lost_clients_leave_no_lock_or_query()
    {
        Target[] ports = Target.PortsOf(cluster);
        DeadClients dead = new(cluster, [.. ports.Select(static p => p.StartingAt(1))]);

        // The idle clients take the longest. They have no snapshot, so they can start before the report.
        Exception?[] failures = await Task.WhenAll(Failed(dead.IdleInTransaction), Failed(() => Compare(ports, dead)));

        Assert.True(failures.All(static f => f is null), string.Join('\n', failures.OfType<Exception>()));
    }

    private async Task Compare(Target[] ports, DeadClients dead)
    {
        Lab lab = cluster.Swarm.Lab;
        await using PlainServer plain = await PlainServer.Start(
            lab.EngineOf("node3"),
            lab.AddressOf("node3"),
            cluster.Topology.Patroni.Image
        );
        Target[] targets = [plain.Target, .. ports];
        Kind[] shortKinds =
        [
            .. SessionKinds.All,
            .. DriverKinds.All(plain),
            DumpKind.Create(plain),
            .. WebKinds.OfClient(cluster.Topology),
        ];
        Comparison comparison = new(plain.Target);
        await plain.Target.Run($"CREATE SCHEMA work; {NotesApplication.Schema}");
        await ports[0].Run($"CREATE SCHEMA work; {NotesApplication.Schema}");
        try
        {
            foreach (Target target in targets)
                await comparison.Run(target, ReportKind.Kind);
            Exception?[] failures = await Task.WhenAll([
                Failed(dead.Receiving),
                Failed(dead.Paused),
                .. from port in ports select Failed(() => DisconnectedClients.LeaveNoQuery(port.StartingAt(2))),
                .. from target in targets from kind in WaitingKinds.All select Failed(() => comparison.Run(target.StartingAt(1), kind)),
                Failed(RunShortKinds),
            ]);

            string[] problems = [.. comparison.Differences(), .. failures.OfType<Exception>().Select(static f => f.Message)];
            Assert.True(problems is [], string.Join('\n', problems));
        }
        finally
        {
            await ports[0].Run("DROP SCHEMA work CASCADE; DROP TABLE notes");
        }

        async Task RunShortKinds()
        {
            await Task.WhenAll(targets.Select(target => comparison.Run(target, shortKinds)));
            // This kind needs most connections of the plain server, and its logins need both CPUs.
            foreach (Target target in targets)
                await comparison.Run(target, WebKinds.TwoInstances);
        }
    }

    private static Task<Exception?> Failed(Func<Task> work) => Record.ExceptionAsync(work).AsTask();
}
