using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Deployments on a cluster that has a fault.</summary>
public class DeployFailureTests
{
    [Fact]
    public void A_member_that_does_not_come_back_ends_the_rollout_before_the_next_one() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            cluster.Swarm.FailureOf = static (spec, _) => spec.Name == "orders_patroni-c" ? "task: non-zero exit (1)" : null;
            DeployException failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.RestartsTasks));
            Assert.Contains("orders_patroni-c failed", failed.Message, StringComparison.Ordinal);
            Assert.Contains("--rollback", failed.Remedy, StringComparison.Ordinal);
            cluster.Settle();
            Assert.Equal(["patroni-a", "patroni-b"], cluster.Patroni.Running);
            Assert.Equal("patroni-a", cluster.Patroni.Leader);
            Assert.Equal(3, cluster.Patroni.Starts.Count);

            cluster.Swarm.FailureOf = static (_, _) => null;
            await cluster.DeployAsync(InMemoryRun.RestartsTasks, new DeployOptions { Rollback = true });
            Assert.Equal(["patroni-a", "patroni-b", "patroni-c"], cluster.Patroni.Running);
        });

    [Fact]
    public void An_edit_that_restarts_is_refused_with_the_name_of_the_replica_that_is_down() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            cluster.Patroni.Broken.Add("patroni-c");
            DeployException failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Restarts));
            Assert.Contains("No member was restarted", failed.Message, StringComparison.Ordinal);
            Assert.Contains("patroni-c", failed.Message, StringComparison.Ordinal);
            Assert.Equal(ExitCode.TimedOut, failed.ExitCode);
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void A_full_etcd_is_compacted_before_anything_is_changed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            cluster.Etcd!.Full = true;
            await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.False(cluster.Etcd.Full);
        });

    [Fact]
    public void An_etcd_that_stays_full_ends_the_deployment_with_what_fills_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            (cluster.Etcd!.Full, cluster.Etcd.HasRoom) = (true, false);
            DeployException failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Reloads));
            Assert.Contains("etcd.quotaBackend (2GB)", failed.Message, StringComparison.Ordinal);
            Assert.Contains("raise etcd.quotaBackend", failed.Remedy, StringComparison.Ordinal);
        });

    [Fact]
    public void A_job_for_a_drained_host_ends_at_once_with_the_reason() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            NodeListResponse drained = cluster.Swarm.Nodes[2];
            drained.Spec!.Availability = "drain";
            using CommandContext context = cluster.Open(InMemoryRun.Manifest);
            DateTimeOffset begin = clock.GetUtcNow();
            SwarmJob job = new()
            {
                Purpose = "probe",
                Image = "any",
                Script = "",
                NodeId = drained.ID,
            };
            SwarmJobResult result = await context.Jobs.RunAsync(job, TestContext.Current.CancellationToken);
            Assert.False(result.Started);
            Assert.Contains("its availability is \"drain\"", result.Error, StringComparison.Ordinal);
            Assert.True(clock.GetUtcNow() - begin < TimeSpan.FromSeconds(5));
        });

    [Fact]
    public void What_somebody_else_changed_at_the_same_moment_is_read_again() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            HashSet<string> touched = [];
            cluster.Swarm.BeforeChange = (call, name) =>
            {
                if (call == "update" && name.StartsWith("orders_", StringComparison.Ordinal) && touched.Add(name))
                    cluster.Swarm.Touch(name);
            };
            await cluster.DeployAsync(InMemoryRun.RestartsTasks);
            Assert.Contains("orders_patroni-a", touched);
            Assert.Equal(7, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void In_maintenance_mode_nothing_is_changed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            cluster.Patroni.Paused = true;
            string[] before = [.. cluster.Swarm.Names];
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Restarts));
            Assert.Contains("maintenance mode", refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Swarm.Names);
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void An_interrupted_deployment_is_finished_while_its_members_still_start() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.Manifest);
            cluster.Swarm.StartTime = TimeSpan.FromSeconds(40);
            await cluster.InterruptAsync(InMemoryRun.Manifest, after: "create orders_haproxy");
            await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.Equal(["patroni-a", "patroni-b", "patroni-c"], cluster.Patroni.Running);
        });

    [Fact]
    public void Members_that_never_start_are_waited_for_in_vain_and_named() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.Manifest);
            cluster.Swarm.StartTime = TimeSpan.FromDays(1);
            await cluster.InterruptAsync(InMemoryRun.Manifest, after: "create orders_haproxy");
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.Manifest));
            Assert.Equal(ExitCode.TimedOut, refused.ExitCode);
            Assert.Contains("orders_etcd-a: 0 of 1 tasks are running (newest task: starting", refused.Message, StringComparison.Ordinal);
        });
}
