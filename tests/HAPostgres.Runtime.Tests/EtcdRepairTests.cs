using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Following <c>doctor</c> restores etcd after its members have lost their volumes.</summary>
public class EtcdRepairTests
{
    private const string Lost = "has lost its data or its membership";
    internal const string FiveMembers = """
        { "name": "orders", "hosts": ["a", "b", "c", "d", "e"],
          "etcd": { "members": [{ "host": "a" }, { "host": "b" }, { "host": "c" }, { "host": "d" }, { "host": "e" }] } }
        """;

    [Theory, InlineData("c"), InlineData("bc"), InlineData("abc")]
    public void The_first_deployment_of_a_removed_stack_replaces_pruned_volumes(string pruned) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.RemoveStack("orders");
            Prune(cluster, pruned);

            await RepairTests.FollowAdviceAsync(cluster, "has no services", "deploy");

            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void The_total_of_the_steps_does_not_drop_while_members_rejoin() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Prune(cluster, "bc");

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            int[] totals = [.. answer.StepNumbers.Select(static s => int.Parse(s.Split(' ')[^1], null))];
            Assert.Contains("recorded as a learner", answer.Said, StringComparison.Ordinal);
            Assert.Equal(totals.Order(), totals);
        });

    [Fact]
    public void A_quorum_is_forced_during_an_unfinished_deployment() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.InterruptAsync(InMemoryRun.RestartsTasks, "update orders_patroni-c");
            Prune(cluster, "bc");

            await RepairTests.FollowAdviceAsync(cluster, Lost, "deploy");

            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void Five_members_survive_the_loss_of_three_volumes() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, FiveMembers, "a", "b", "c", "d", "e");
            Prune(cluster, "ace");

            await RepairTests.FollowAdviceAsync(cluster, Lost, "deploy");

            await AssertHealthyAsync(cluster, 5);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_stopped_voter_is_started_before_a_member_is_added_again(bool removed) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, FiveMembers, "a", "b", "c", "d", "e");
            using CommandContext context = cluster.Open(cluster.Manifest);
            await ServiceScale.SetAsync(context, "orders_etcd-e", 0, CancellationToken.None);
            if (removed)
                cluster.Swarm.RemoveService("orders_etcd-e");
            Prune(cluster, "c");

            await RepairTests.RunAsync(cluster, "deploy");

            await AssertHealthyAsync(cluster, 5);
        });

    [Fact]
    public void No_quorum_is_forced_while_another_member_may_return() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.SetState("c", "down");
            Prune(cluster, "b");

            JsonElement lost = (await cluster.RunAsync(DoctorCommand.Definition))
                .Json.EnumerateArray()
                .Single(static f => f.GetProperty("id").GetString() == "etcd-volume-lost");
            await Assert.ThrowsAsync<DeployException>(() => RepairTests.RunAsync(cluster, "deploy"));

            Assert.True(lost.GetProperty("needsPerson").GetBoolean());
            Assert.Equal(3, cluster.Etcd!.Members.Count);
            cluster.Swarm.SetState("c", "ready");
            await RepairTests.FollowAdviceAsync(cluster, Lost, "deploy");
            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void A_removed_service_is_created_while_empty_members_wait_for_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.RemoveService("orders_etcd-c");
            Prune(cluster, "abc");

            await RepairTests.FollowAdviceAsync(cluster, "was removed", "deploy");

            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void The_repair_waits_for_a_member_that_is_starting() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.HeldUntil["orders_etcd-c"] = cluster.Swarm.Now().AddSeconds(120);
            cluster.Swarm.Exit("orders_etcd-c", 1);
            Prune(cluster, "b");

            await RepairTests.FollowAdviceAsync(cluster, Lost, "deploy");

            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void A_member_that_panics_with_an_earlier_volume_is_added_again() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            EtcdVolume earlier = cluster.Raft.Volumes[("a", "etcd-a")];
            cluster.Swarm.SetState("a", "down");
            cluster.Settle();
            cluster.Swarm.SetState("a", "ready");
            cluster.Settle();
            cluster.Swarm.SetState("a", "down");
            cluster.Settle();
            cluster.Raft.Volumes[("a", "etcd-a")] = earlier;
            cluster.Swarm.SetState("a", "ready");
            cluster.Settle();
            cluster.Swarm.ListTasks(new());

            await RepairTests.FollowAdviceAsync(cluster, Lost, "deploy");

            await AssertHealthyAsync(cluster, 3);
            Assert.DoesNotContain(cluster.Etcd!.Members, m => m.Id == earlier.Id);
        });

    /// <summary>Otherwise, a restart of the forced member would split the members that were added in the meantime.</summary>
    [Fact]
    public void An_interrupted_forced_quorum_ends_before_members_are_added() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Prune(cluster, "bc");
            int updates = 0;
            cluster.Swarm.BeforeChange = (_, name) =>
            {
                if (name == "orders_etcd-a" && ++updates == 2)
                    throw new OperationCanceledException();
            };
            await Assert.ThrowsAsync<OperationCanceledException>(() => RepairTests.RunAsync(cluster, "deploy"));
            int? members = null;
            cluster.Swarm.BeforeChange = (_, name) => members = name == "orders_etcd-a" ? cluster.Etcd!.Members.Count : members;

            await RepairTests.FollowAdviceAsync(cluster, "a repair was interrupted", "deploy");

            Assert.Equal(1, members);
            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void A_stopped_cluster_starts_after_two_volumes_were_pruned() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.StopUntilAsync(CancellationToken.None);
            Prune(cluster, "bc");

            await RepairTests.FollowAdviceAsync(cluster, "is stopped", "start");
            await RepairTests.FollowAdviceAsync(cluster, Lost, "deploy");

            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void A_stopped_cluster_starts_after_two_etcd_services_were_removed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.StopUntilAsync(CancellationToken.None);
            cluster.Swarm.RemoveService("orders_etcd-a");
            cluster.Swarm.RemoveService("orders_etcd-b");

            await RepairTests.FollowAdviceAsync(cluster, "was removed", "start");

            await AssertHealthyAsync(cluster, 3);
        });

    [Fact]
    public void A_host_that_is_down_precedes_the_deployment_of_a_removed_stack() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.SetState("a", "down");
            cluster.Swarm.RemoveStack("orders");

            JsonElement first = (await cluster.RunAsync(DoctorCommand.Definition)).Json[0];

            Assert.Equal(("node-down", true), (first.GetProperty("id").GetString(), first.GetProperty("needsPerson").GetBoolean()));
        });

    internal static void Prune(InMemoryCluster cluster, string hosts)
    {
        foreach (char host in hosts.Where(h => cluster.Swarm.HasContainer($"orders_etcd-{h}")))
            cluster.Swarm.Exit($"orders_etcd-{host}", 1);
        foreach (char host in hosts)
            cluster.Raft.Volumes.Remove(($"{host}", $"etcd-{host}"));
        cluster.Settle();
    }

    internal static async Task AssertHealthyAsync(InMemoryCluster cluster, int members)
    {
        CommandAnswer doctor = await cluster.RunAsync(DoctorCommand.Definition);
        Assert.Empty(doctor.Problems());
        Assert.Equal(members, cluster.Etcd!.Members.Count(m => m.Votes && cluster.Raft.Runs(m)));
    }
}
