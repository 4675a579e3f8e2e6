using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>
/// The whole of <c>doctor</c>, from the command line to the engine's calls, on a swarm in memory. Only what it asks PostgreSQL itself, at a
/// published port, is a gap in each of its answers.
/// </summary>
public class DoctorCommandTests
{
    private const string Database = "the database: ";

    [Fact]
    public void A_healthy_cluster_has_no_problem_but_what_this_machine_does_not_reach() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string before = cluster.Picture();
            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);
            Assert.Equal(ExitCode.Failed, answer.ExitCode);
            var problems = Of(answer).Where(static f => f.Severity == "problem").Select(static f => f.What);
            Assert.Equal(Enumerable.Repeat("logins from this machine fail: Connection refused", 3), problems);
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_member_whose_PostgreSQL_does_not_start_is_found() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Broken.UnionWith(["patroni-b", "patroni-c"]);
            List<Found> found = Of(await cluster.RunAsync(DoctorCommand.Definition));
            Assert.Contains(found, new Found("problem", "patroni-b", "not streaming (state starting)").Matches);
            Assert.Contains(found, new Found("problem", "patroni-c", "not streaming (state starting)").Matches);
            Assert.Contains(found, static f =>
                f is { Severity: "warning", Where: "patroni" } && f.What.StartsWith("0 of 1 replicas", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void A_leader_whose_PostgreSQL_does_not_start_is_found() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Broken.UnionWith(CommandRun.Members);
            Assert.Contains(
                Of(await cluster.RunAsync(DoctorCommand.Definition)),
                new Found("problem", "patroni-a", "not running on the leader (state starting)").Matches
            );
        });

    [Fact]
    public void A_host_that_is_down_is_found_at_every_layer() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.SetState("c", "down");
            List<Found> found = Of(await cluster.RunAsync(DoctorCommand.Definition));
            Assert.Contains(found, new Found("problem", "c", "node is down").Matches);
            Assert.Contains(found, new Found("problem", "patroni-c", "is down").Matches);
            Assert.Contains(found, new Found("problem", "etcd-c", "quorum reads").Matches);
        });

    [Fact]
    public void A_missing_leader_and_maintenance_mode_are_both_reported() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.LeaderlessAsync(clock);
            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);
            Assert.Contains(Of(answer), new Found("problem", "patroni", "no leader").Matches);
            Assert.Contains("Run 'resume' to leave", answer.Said, StringComparison.Ordinal);
            Assert.Contains(Of(answer), static f =>
                f.Severity == "problem" && f.What.StartsWith("maintenance mode", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void A_failed_read_is_reported_as_one_and_not_as_a_fault_of_the_cluster() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Silent.UnionWith(CommandRun.Members);
            cluster.Refuse("facts", host: "b");
            cluster.Poolers.Silent.Add(cluster.Poolers.Addresses[0]);
            List<Found> found = Of(await cluster.RunAsync(DoctorCommand.Definition));
            Assert.All((string[])[Database, "Patroni members: ", "b: "], part =>
                Assert.Contains(found, f =>
                    f is { Severity: "problem", Where: "doctor" } && f.What.Contains($"could not read {part}", StringComparison.Ordinal)
                )
            );
            Assert.Contains(found, static f =>
                f.Severity == "problem"
                && f.What.StartsWith("could not read the pooler state: connection to server", StringComparison.Ordinal)
            );
            Assert.DoesNotContain(found, static f =>
                f.What.Contains("no leader", StringComparison.Ordinal) || f.What.Contains("is down", StringComparison.Ordinal)
            );
        });

    [Fact]
    public void A_pooler_that_was_left_paused_is_resumed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string pooler = cluster.Poolers.Addresses[2];
            cluster.Poolers.Pause(pooler);
            List<Found> found = Of(await cluster.RunAsync(DoctorCommand.Definition));
            Assert.Contains(found, f =>
                f.Severity == "warning" && f.Where == $"pooler at {pooler}" && f.What.Contains("has been resumed", StringComparison.Ordinal)
            );
            Assert.Empty(cluster.Poolers.Paused);
            Assert.DoesNotContain("service orders-deploy-lock", cluster.Swarm.Names);
        });

    [Fact]
    public void A_pooler_that_a_command_at_work_has_paused_stays_so() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.StartTime = TimeSpan.FromMinutes(5);
            Task deploy = cluster.DeployAsync(InMemoryRun.RestartsTasks);
            await clock.PassAsync(TimeSpan.FromMinutes(1));
            string pooler = cluster.Poolers.Addresses[0];
            cluster.Poolers.Pause(pooler);
            List<Found> found = Of(await cluster.RunAsync(DoctorCommand.Definition));
            Assert.Contains(found, new Found("problem", $"pooler at {pooler}", "queries are waiting").Matches);
            Assert.Contains(pooler, cluster.Poolers.Paused);
            await deploy;
        });

    [Fact]
    public void A_disk_that_fills_up_is_found_on_its_host() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Hosts.DiskUse["b"] = 95;
            List<Found> found = Of(await cluster.RunAsync(DoctorCommand.Definition));
            string directory = Example.Topology.Patroni.Members.Single(static m => m.Host == "b").DataDirectory;
            Assert.Equal(
                ["the disk that holds /var/lib/docker is 95% full", $"the disk that holds {directory} is 95% full"],
                found.Where(static f => f is { Severity: "problem", Where: "b" }).Select(static f => f.What)
            );
        });

    [Fact]
    public void A_one_shot_service_that_nobody_waits_for_any_more_is_advice() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string left = await cluster.LeaveJobAsync("api");
            Found expected = new("advice", left, "leftover job");
            Assert.DoesNotContain(Of(await cluster.RunAsync(DoctorCommand.Definition)), expected.Matches);
            await clock.PassAsync(TimeSpan.FromMinutes(10));
            Assert.Contains(Of(await cluster.RunAsync(DoctorCommand.Definition)), expected.Matches);
            Assert.Contains($"service {left}", cluster.Swarm.Names);
        });

    private static List<Found> Of(CommandAnswer answer) =>
        answer.Json.Deserialize<List<Found>>(JsonSerializerOptions.Web) ?? throw new InvalidOperationException("no findings");

    private sealed record Found(string Severity, string Where, string What)
    {
        public bool Matches(Found actual) =>
            (actual.Severity, actual.Where) == (Severity, Where) && actual.What.Contains(What, StringComparison.Ordinal);
    }
}
