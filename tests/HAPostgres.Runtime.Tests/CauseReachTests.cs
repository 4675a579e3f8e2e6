using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A symptom gets a cause only if that cause can explain it.</summary>
public class CauseReachTests
{
    private const string Removed = "FATAL:  could not receive data from WAL stream: ERROR:  WAL segment 01 has already been removed";

    [Fact]
    public void A_container_that_was_killed_on_another_host_does_not_get_the_repair_of_a_replica() =>
        Run(static async cluster =>
        {
            cluster.Swarm.Exit("orders_patroni-c", 137);
            Break(cluster, "patroni-b", Removed);

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal("replica-data patroni-b", CauseOf(answer, "patroni-b"));
            var killed = answer.Json.EnumerateArray().Single(static f => f.GetProperty("id").GetString() == "task-killed");
            Assert.DoesNotContain("reinit", $"{killed}", StringComparison.Ordinal);
            Assert.Contains("State.OOMKilled", answer.Said, StringComparison.Ordinal);
        });

    [Fact]
    public void Each_replica_has_its_own_cause() =>
        Run(static async cluster =>
        {
            Break(cluster, "patroni-b", Removed);
            Break(cluster, "patroni-c", "FATAL:  could not connect to the primary server: FATAL:  no pg_hba.conf entry for replication");

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal("replica-data patroni-b", CauseOf(answer, "patroni-b"));
            Assert.Equal("service-error patroni-c", CauseOf(answer, "patroni-c"));
            Assert.Matches("(?s)patroni-b: problem.*related: patroni-b.*patroni-c: problem.*related: patroni-c", answer.Said);
        });

    [Theory]
    [InlineData("a", "disk-space a")] // All replicas depend on the leader's host.
    [InlineData("b", null)]
    [InlineData("c", "disk-space c")]
    public void A_full_disk_explains_a_replica_only_on_its_own_host_or_on_the_leader(string host, string? cause) =>
        Run(async cluster =>
        {
            cluster.Hosts.DiskUse[host] = 100;
            cluster.Patroni.Broken.Add("patroni-c");

            Assert.Equal(cause, CauseOf(await cluster.RunAsync(DoctorCommand.Definition), "patroni-c"));
        });

    [Theory]
    [InlineData("metrics")]
    [InlineData("pgbouncer")]
    [InlineData("etcd-b")] // The other two are a quorum.
    public void A_removed_service_that_replication_does_not_need_explains_no_replica(string service) =>
        Run(async cluster =>
        {
            cluster.Swarm.RemoveService($"orders_{service}");
            cluster.Patroni.Broken.Add("patroni-c");

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Contains("the service was removed", answer.Said, StringComparison.Ordinal);
            Assert.Null(CauseOf(answer, "patroni-c"));
        });

    [Fact]
    public void A_host_that_is_down_explains_its_own_services() =>
        Run(static async cluster =>
        {
            cluster.Swarm.SetState("c", "down");

            Assert.Equal("node-down c", CauseOf(await cluster.RunAsync(DoctorCommand.Definition), "patroni-c"));
        });

    [Theory, InlineData(5, ""), InlineData(60, "the node may be down")]
    public void A_node_is_not_down_because_the_managers_have_just_elected_a_leader(int seconds, string expected) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            DateTimeOffset reports = clock.GetUtcNow().AddSeconds(seconds);
            cluster.Swarm.BeforeRequest = _ => cluster.Swarm.Nodes[2].Status!.State = clock.GetUtcNow() < reports ? "unknown" : "ready";

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            var down = answer.Json.EnumerateArray().Where(static f => f.GetProperty("id").GetString() == "node-down");
            Assert.Equal(expected, string.Concat(down.Select(static f => f.GetProperty("what").GetString()!.Split(',')[0])));
        });

    private static void Run(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Monitored);
            await test(cluster);
        });

    /// <summary>Keeps the member from streaming, and adds the lines to its log.</summary>
    internal static void Break(InMemoryCluster cluster, string member, params string[] lines)
    {
        cluster.Patroni.Broken.Add(member);
        string task = cluster.Swarm.RunningTasks($"orders_{member}")[0];
        cluster.Swarm.Log(
            $"orders_{member}",
            string.Concat(lines.Select(l => $"2027-01-01T00:00:00Z com.docker.swarm.task.id={task} {l}\n"))
        );
    }

    /// <summary>The cause of the finding that the member does not stream.</summary>
    private static string? CauseOf(CommandAnswer answer, string member)
    {
        var symptom = answer
            .Json.EnumerateArray()
            .Single(f =>
                f.GetProperty("id").GetString() is "not-streaming" or "member-down" && f.GetProperty("where").GetString() == member
            );
        var cause = symptom.GetProperty("cause");
        return cause.ValueKind == System.Text.Json.JsonValueKind.Null ? null : $"{cause.GetProperty("id")} {cause.GetProperty("where")}";
    }
}
