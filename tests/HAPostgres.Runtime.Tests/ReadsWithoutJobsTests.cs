using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ReadsWithoutJobsTests
{
    [Theory]
    [InlineData("")]
    [InlineData("certs renew")]
    [InlineData("secrets rotate app")]
    public void Status_and_plan_use_one_process_and_no_job(string earlier) =>
        Run(async cluster =>
        {
            if (earlier.Length > 0)
                await cluster.RunAsync(earlier);
            InMemoryExec exec = cluster.Swarm.Exec = new(cluster.Swarm.RunJob);
            List<string> changes = cluster.Record(),
                requests = [];
            cluster.Swarm.BeforeRequest = requests.Add;

            CommandAnswer status = await cluster.RunAsync(StatusCommand.Definition);
            using CommandContext context = cluster.Open(cluster.Manifest);
            Assert.True(await PlanCommand.MakeAsync(context, CancellationToken.None) is { IsEmpty: true, Unseen: [] });

            Assert.Empty(changes);
            Assert.Equal(2, exec.Containers.Count);
            Assert.Equal(2, requests.Count(static r => r == "ListNodesAsync"));
            Assert.Empty(status.Strings("gaps"));
            Assert.Equal(status.Json.GetProperty("tasks").GetArrayLength(), status.Json.GetProperty("use").GetArrayLength());
        });

    [Fact]
    public void Jobs_replace_missing_records_and_their_failure_is_a_gap() =>
        Run(static async cluster =>
        {
            cluster.Swarm.Exec = new(job =>
                job.Request switch
                {
                    ResourceProbe.ReadRecords => JobAnswer.Of(
                        new Readings<ResourceProbe.UsageRecord[]>(new() { ["patroni-b"] = [new("patroni-b", 1, 1)] }, [])
                    ),
                    BackupProbe.ReadRecordedFacts => JobAnswer.Failure("the record has expired"),
                    _ => cluster.Swarm.RunJob(job),
                }
            );
            cluster.Refuse("stats", "b");
            List<string> changes = cluster.Record();

            CommandAnswer status = await cluster.RunAsync(StatusCommand.Definition);

            Assert.StartsWith("the containers on b", Assert.Single(status.Strings("gaps")), StringComparison.Ordinal);
            Assert.Contains(changes, static c => c.Contains("archive-facts", StringComparison.Ordinal));
        });

    [Fact]
    public void A_deployment_records_the_certificates_of_a_cluster_without_a_record() =>
        Run(static async cluster =>
        {
            cluster.ForgetCertificates();
            string mounted = $"{(await cluster.RunAsync(StatusCommand.Definition)).Json.GetProperty("certificates")}";
            await cluster.RunAsync("deploy");
            cluster.Refuse("certificates");
            Assert.Contains("ca.crt", mounted, StringComparison.Ordinal);
            Assert.Equal(mounted, $"{(await cluster.RunAsync(StatusCommand.Definition)).Json.GetProperty("certificates")}");
        });

    [Fact]
    public void A_terminal_shows_the_leader_while_another_read_hangs() =>
        Run(static async cluster =>
        {
            cluster.Swarm.Exec = new(job => job.Request is PoolProbe.Request ? null : cluster.Swarm.RunJob(job));
            using StringWriter output = new();
            string early = "";
            cluster.Once(before: true, "orders-pools-", () => early = $"{output}");
            using CommandContext context = cluster.Open(cluster.Manifest) with
            {
                Report = new Reporter(json: false, output, output, redirected: true) { Interactive = true },
            };

            await StatusCommand.RunAsync(context, CancellationToken.None);

            Assert.Matches(@"(?s)leader\W+patroni-a.*pending restart", early);
            Assert.Equal(1, $"{output}".AsSpan().Count("pending restart"));
        });

    private static void Run(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            await test(cluster);
        });
}
