using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A whole cluster that is stopped and started again, and is then what it was.</summary>
public class StopTests
{
    [Fact]
    public void Clients_end_first_and_etcd_last_and_the_leader_starts_before_its_replicas() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.RunAsync(SwitchoverCommand.Definition, "--to", "patroni-b", "--yes");
            string before = Specifications(cluster);
            List<string> changes = Updates(cluster);

            await cluster.RunAsync(StopCommand.Definition, "--confirm", "orders");

            Assert.Equal(
                ["haproxy", "pgbouncer", "patroni-a", "patroni-c", "patroni-b", "etcd-a", "etcd-b", "etcd-c"],
                changes.Where(static c => !c.Contains("lock", StringComparison.Ordinal))
            );
            Assert.DoesNotContain(cluster.Swarm.Services.Select(static s => s.Spec!.Name!), cluster.Swarm.HasContainer);

            changes.Clear();
            int starts = cluster.Patroni.Starts.Count;
            await cluster.RunAsync(StartCommand.Definition);

            Assert.Equal(["patroni-b", "patroni-a", "patroni-c"], cluster.Patroni.Starts.Skip(starts));
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
            Assert.Equal(before, Specifications(cluster));
            await cluster.RunAsync(StartCommand.Definition);
        });

    [Fact]
    public void What_needs_a_running_cluster_says_that_it_is_stopped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string before = cluster.Picture();
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "'start'", StopCommand.Definition, "--yes");
            Assert.Equal(before, cluster.Picture());
            await cluster.RunAsync(StopCommand.Definition, "--confirm", "orders");

            DeployException refused = await cluster.RefusesAsync(
                ExitCode.Failed,
                "orders is stopped, and 'deploy' requires",
                DeployCommand.Definition,
                "--yes"
            );
            Assert.Contains("'start'", refused.Remedy, StringComparison.Ordinal);
            using CommandContext context = cluster.Open(cluster.Manifest);
            Plan plan = await PlanCommand.MakeAsync(context, CancellationToken.None);
            Assert.Empty(plan.Changes);
            Assert.StartsWith("orders is stopped. Run 'start'", Assert.Single(plan.Blockers).Text, StringComparison.Ordinal);
            Assert.True((await cluster.RunAsync(StatusCommand.Definition)).Json.GetProperty("stopped").GetBoolean());
            Assert.Contains("is stopped", (await cluster.RunAsync(DoctorCommand.Definition)).Json.ToString(), StringComparison.Ordinal);
            await cluster.SetupAsync(cluster.Manifest);
        });

    /// <summary>Patroni would end and leave its PostgreSQL running, which then ends with its container.</summary>
    [Fact]
    public void In_maintenance_mode_nothing_is_stopped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Paused = true;
            string before = cluster.Picture();
            await cluster.RefusesAsync(ExitCode.Failed, "maintenance mode", StopCommand.Definition, "--confirm", "orders");
            Assert.Equal(before, cluster.Picture());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public void Cut_short_after_any_change_each_goes_on_where_it_ended(bool killed)
    {
        List<string> stop = [],
            start = [];
        Run(null, null, stop, start);
        Assert.True(stop.Count >= 8 && start.Count >= 8, string.Join('\n', stop.Concat(start)));
        foreach (int step in Changes(stop))
            Run(new Interruption(step, killed), null, [], []);
        foreach (int step in Changes(start))
            Run(null, new Interruption(step, killed), [], []);

        static IEnumerable<int> Changes(List<string> all) => LongTests.Sample(Interruption.Points(all), few: 1);
    }

    private static void Run(Interruption? inStop, Interruption? inStart, List<string> stop, List<string> start) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.RunAsync(SwitchoverCommand.Definition, "--to", "patroni-b", "--yes");
            string before = Specifications(cluster);
            List<string> changes = cluster.Record();
            if (inStop is not null)
                await inStop.RunAsync(cluster, cluster.StopUntilAsync);
            await cluster.StopUntilAsync(CancellationToken.None);
            stop.AddRange(changes);
            Assert.DoesNotContain(cluster.Swarm.Services.Select(static s => s.Spec!.Name!), cluster.Swarm.HasContainer);
            changes.Clear();
            if (inStart is not null)
                await inStart.RunAsync(cluster, cluster.StartUntilAsync);
            // It may as well be stopped again.
            if (inStart?.Step % 2 == 1)
                await cluster.StopUntilAsync(CancellationToken.None);
            await cluster.StartUntilAsync(CancellationToken.None);
            start.AddRange(changes);
            cluster.Settle();
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            Assert.Equal(before, Specifications(cluster));
        });

    private static List<string> Updates(InMemoryCluster cluster)
    {
        List<string> changes = [];
        Action<string, string> others = cluster.Swarm.AfterChange;
        cluster.Swarm.AfterChange = (call, name) =>
        {
            others(call, name);
            if (call == "update")
                changes.Add(name.Replace("orders_", "", StringComparison.Ordinal));
        };
        return changes;
    }

    private static string Specifications(InMemoryCluster cluster) =>
        string.Join('\n', cluster.Swarm.Services.Select(static s => JsonSerializer.Serialize(s.Spec)).Order(StringComparer.Ordinal));
}
