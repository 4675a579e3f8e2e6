using System.Net;
using Docker.DotNet;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Swarm;
using Xunit;
using static HAPostgres.Runtime.Tests.OperationCase;

namespace HAPostgres.Runtime.Tests;

public class DrainTests
{
    private const string Delayed =
        """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "parameters": { "recovery_min_apply_delay": "1h" } } }""";

    [Fact]
    public void The_leader_moves_and_no_second_host_or_member_may_stop_until_the_host_is_back() =>
        Run(static async cluster =>
        {
            using SwarmClient swarm = cluster.Swarm.Connect();
            await swarm.CreateServiceAsync(
                new()
                {
                    Name = "web",
                    Mode = new() { Global = new() },
                    TaskTemplate = new() { ContainerSpec = new() { Image = "web" } },
                },
                default
            );
            cluster.Swarm.StopTime = TimeSpan.FromSeconds(20);
            Assert.Matches(
                "(?s)other services: web\n.*a can be rebooted",
                (await RunAsync(cluster, "drain a")).Said.ReplaceLineEndings("\n")
            );
            Assert.False(cluster.Swarm.HasContainer("orders_patroni-a"));
            Assert.NotEmpty(cluster.Poolers.Pauses);
            await Refused(cluster, "drain b", "'drain a --finish'");
            await Refused(cluster, "restart", "'drain a --finish'");
            await Refused(cluster, "drain b --finish", "'verify' fails");
            await Refused(cluster, "drain b", "a drain of a");
            Assert.Contains("drain a --finish", $"{(await RunAsync(cluster, "doctor")).Json}", StringComparison.Ordinal);

            await Refused(cluster, "deploy", "'drain a --finish'");

            cluster.Swarm.SetState("a", "down");
            await Refused(cluster, "drain a --finish", "a: Swarm reports that the node is down");
            cluster.Swarm.SetState("a", "ready");
            await Finish(cluster);
        });

    [Theory]
    [InlineData("drain a", 1)]
    [InlineData("drain a", 2)]
    [InlineData("drain a --finish", 1)]
    [InlineData("drain a --finish", 2)]
    [InlineData("drain a --finish", 3)]
    public void A_killed_command_is_repeated(string line, int step) =>
        Run(async cluster =>
        {
            if (line != "drain a")
                await RunAsync(cluster, "drain a");
            await OperationContractTests.KillAsync(cluster, line, step);
            await Refused(cluster, "drain c", "is unfinished");
            if (line == "drain a")
                await RunAsync(cluster, line);
            await Finish(cluster);
        });

    [Fact]
    public void A_second_host_that_is_down_or_drained_manually_prevents_the_drain() =>
        Run(static async cluster =>
        {
            await Refused(cluster, "drain x", "a, b, c");
            cluster.Swarm.SetState("b", "down");
            await Refused(cluster, "drain c", "b: Swarm reports that the node is down");
            cluster.Swarm.SetState("b", "ready");
            using SwarmClient swarm = cluster.Swarm.Connect();
            await swarm.UpdateNodeAsync(cluster.Swarm.Nodes[1].ID, static spec => spec.Availability = "drain", default);
            await Refused(cluster, "drain c", "'drain b --finish'");
            await Finish(cluster, "b");
        });

    [Fact]
    public void A_failed_member_on_another_host_prevents_the_drain() =>
        Run(static async cluster =>
        {
            cluster.Swarm.FailureOf = static (spec, _) => spec.Name == "orders_patroni-b" ? "it fails" : null;
            cluster.Swarm.Exit("orders_patroni-b", 1);
            await Refused(cluster, "drain c", "orders_patroni-b: 0 of 1 tasks are running");
            Assert.All(cluster.Swarm.Nodes, static n => Assert.Equal("active", n.Spec!.Availability));
        });

    [Theory]
    [InlineData(""" "etcd": { "members": ["a"] } """, "etcd would lose its quorum")]
    [InlineData(""" "patroni": { "members": ["a", "b"], "synchronousModeStrict": true } """, "too few synchronous replicas")]
    [InlineData(""" "patroni": { "members": ["a"] } """, "no other member")]
    public void A_host_that_a_quorum_needs_is_refused(string settings, string reason) =>
        Run(cluster => Refused(cluster, "drain a", reason), $$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{settings}} }""");

    [Theory, InlineData(2, false), InlineData(200, true)]
    public void A_lag_prevents_the_drain_only_if_doctor_reports_it(long megabytes, bool reported) =>
        Run(async cluster =>
        {
            cluster.Patroni.Work.Backlog["patroni-b"] = megabytes << 20;
            string finding = $"replication lag is {megabytes << 20} bytes";

            Assert.Equal(reported, (await RunAsync(cluster, "doctor")).Said.Contains(finding, StringComparison.Ordinal));
            if (reported)
                await Refused(cluster, "drain c", $"patroni-b: {finding}");
            else
                Assert.Contains("c can be rebooted", (await RunAsync(cluster, "drain c")).Said, StringComparison.Ordinal);
        });

    [Fact]
    public void A_report_that_delays_replay_does_not_prevent_the_drain() =>
        Run(static async cluster =>
        {
            cluster.Patroni.Work.Block("patroni-b");

            Assert.Matches("patroni-b: warning: WAL replay is blocked .* lag of 167772160 bytes", (await RunAsync(cluster, "doctor")).Said);
            Assert.Contains("c can be rebooted", (await RunAsync(cluster, "drain c")).Said, StringComparison.Ordinal);
        });

    [Fact]
    public void A_configured_delay_of_replay_does_not_prevent_the_drain() =>
        Run(
            static async cluster =>
            {
                cluster.Patroni.Work.Backlog["patroni-b"] = 200 << 20;

                Assert.Contains("c can be rebooted", (await RunAsync(cluster, "drain c")).Said, StringComparison.Ordinal);
            },
            Delayed
        );

    [Fact]
    public void A_switchover_does_not_pause_writes_for_a_delayed_backlog() =>
        Run(
            static async cluster =>
            {
                cluster.Patroni.Work.Backlog["patroni-b"] = cluster.Patroni.Work.Backlog["patroni-c"] = 200 << 20;

                await Refused(cluster, "switchover", "recovery_min_apply_delay holds back, so deploy the value 0 first");
                await cluster.DeployAsync(Delayed.Replace("1h", "0", StringComparison.Ordinal));

                Assert.Contains("is the leader", (await RunAsync(cluster, "switchover")).Said, StringComparison.Ordinal);
            },
            Delayed
        );

    [Fact]
    public void Members_that_are_not_deployed_do_not_count_toward_a_quorum() =>
        Run(
            static cluster =>
            {
                cluster.Open(InMemoryRun.Manifest).Dispose();
                return Refused(cluster, "drain a", "etcd would lose its quorum");
            },
            """{ "name": "orders", "hosts": ["a", "b", "c"], "etcd": { "members": ["a"] } }"""
        );

    [Fact]
    public void An_edit_that_is_not_deployed_does_not_make_a_replica_a_candidate() =>
        Run(static cluster =>
        {
            const string Asynchronous = """ "patroni": { "synchronousMode": "off" }, "objectives": { "dataLoss": "some" } """;
            cluster.Open($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{Asynchronous}} }""").Dispose();
            return Refused(cluster, "switchover --to patroni-c", "it is not synchronous");
        });

    [Fact]
    public void Members_that_are_not_deployed_are_not_waited_for() =>
        Run(static async cluster =>
        {
            cluster.Open(InMemoryRun.Five).Dispose();

            Assert.Contains("patroni-d, patroni-e: problem: the member is not deployed", (await RunAsync(cluster, "doctor")).Said);
            await RunAsync(cluster, "switchover");
            await RunAsync(cluster, "restart");
            Assert.Contains("a can be rebooted", (await RunAsync(cluster, "drain a")).Said, StringComparison.Ordinal);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_repair_during_a_drain_is_reported_as_a_change(bool edited) =>
        Run(async cluster =>
        {
            await RunAsync(cluster, "drain c");
            using SwarmClient swarm = cluster.Swarm.Connect();
            await swarm.UpdateNodeAsync(cluster.Swarm.Nodes[1].ID, static spec => spec.Labels!.Remove("orders.haproxy"), default);
            if (edited)
            {
                cluster.Open(InMemoryRun.Reloads).Dispose();
                var failure = await Assert.ThrowsAsync<DeployException>(() => RunAsync(cluster, "deploy"));
                Assert.Matches("^A repair was applied.*a drain of c", failure.Message);
                Assert.DoesNotContain("Nothing was changed", failure.Message, StringComparison.Ordinal);
            }
            else
                Assert.Contains("was not compared with the manifest", (await RunAsync(cluster, "deploy")).Said, StringComparison.Ordinal);

            Assert.Contains("orders.haproxy", cluster.Swarm.Nodes[1].Spec!.Labels!.Keys);
        });

    [Fact]
    public void A_repair_that_needs_a_deployment_is_advised_after_the_drain() =>
        Run(static async cluster =>
        {
            await RunAsync(cluster, "drain c");
            cluster.Swarm.RemoveService("orders_pgbouncer");

            Assert.Matches("removed. What to do: Run 'drain c --finish' .* then 'deploy'", (await RunAsync(cluster, "doctor")).Said);
            await Refused(cluster, "drain c --finish", "accepts tasks");
            await RunAsync(cluster, "deploy");

            Assert.True(cluster.Swarm.HasContainer("orders_pgbouncer"));
        });

    [Fact]
    public void An_election_of_the_managers_does_not_stop_the_return() =>
        Run(static async cluster =>
        {
            await RunAsync(cluster, "drain a");
            HashSet<string> failing = ["create orders-deploy-lock", "label a"];
            cluster.Swarm.BeforeChange = (call, name) =>
            {
                if (failing.Remove($"{call} {name}"))
                    throw new DockerApiException(HttpStatusCode.InternalServerError, """{"message":"raft: node lost leader status"}""");
            };
            await Finish(cluster);
            Assert.Empty(failing);
        });

    [Fact]
    public void A_host_that_does_not_return_is_replaced() =>
        Run(static async cluster =>
        {
            await RunAsync(cluster, "drain c");
            cluster.Swarm.SetState("c", "down");
            cluster.Swarm.RemoveNode("c");
            cluster.Swarm.Join("spare");
            CommandAnswer setup = await cluster.RunAsync(SetupCommand.Definition, "--map", "c=spare", "--yes");
            Assert.Contains("create /var/lib/patroni/c on spare", setup.Said, StringComparison.Ordinal);
            await RunAsync(cluster, "deploy");
            await Finish(cluster, "c");
        });

    [Fact]
    public void A_deployed_host_returns_although_the_manifest_no_longer_lists_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Five, "a", "b", "c", "d", "e");
            cluster.Open(InMemoryRun.Manifest).Dispose();
            await RunAsync(cluster, "drain e");

            await Refused(cluster, "drain e --finish", "accepts tasks");

            Assert.All(cluster.Swarm.Nodes, static n => Assert.Equal("active", n.Spec!.Availability));
        });

    [Fact]
    public void A_manager_that_the_swarm_needs_is_refused() =>
        Run(static cluster =>
        {
            cluster.Swarm.Nodes[2].ManagerStatus = null;
            return Refused(cluster, "drain b", "1 of 2 managers");
        });

    private static void Run(Func<InMemoryCluster, Task> test, string manifest = InMemoryRun.Manifest) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, manifest);
            await test(cluster);
        });

    /// <summary>The simulator has no published ports, so only the lab's scenarios see 'verify' pass.</summary>
    private static async Task Finish(InMemoryCluster cluster, string host = "a")
    {
        await Refused(cluster, $"drain {host} --finish", "accepts tasks, but 'verify' fails: port");
        Assert.Equal(CommandRun.Members, cluster.Patroni.Running.Order());
        Assert.Empty((await RunAsync(cluster, "status")).Json.GetProperty("unfinished").EnumerateArray());
    }
}
