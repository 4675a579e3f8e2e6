using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Postgres;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class LogicalSlotCopiesTests
{
    private const string Manifest = """
        {
          "name": "orders",
          "hosts": ["a", "b", "c"],
          "postgres": { "parameters": { "wal_level": "logical" } },
          "patroni": { "slots": ["archive", { "name": "changes", "database": "postgres" }] }
        }
        """;

    [Fact]
    public void A_deployment_fails_if_a_replica_does_not_return_after_the_copy() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            cluster.Once(before: false, "orders-await-slots-", () => cluster.Patroni.Broken.Add("patroni-c"));

            DeployException failure = await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(DeployCommand.Definition, "--yes"));

            Assert.Contains("patroni-c: the replica is not streaming", failure.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_deployment_completes_with_a_lost_slot_and_reports_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Func<JobRequest, JobAnswer> run = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job => job.Request is LogicalSlotCopies.Request request ? JobAnswer.Of(request.Slots.Keys) : run(job);

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Contains("slot changes: the logical slot is invalidated or missing", answer.Said, StringComparison.Ordinal);
        });

    [Fact]
    public void A_deployment_warns_about_a_missing_logical_slot() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Func<JobRequest, JobAnswer> run = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
                job.Request is LogicalSlotCopies.Request request ? JobAnswer.Failure($"missing {request.Slots.Single()}") : run(job);

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Contains("missing [changes, postgres]", answer.Said, StringComparison.Ordinal);
        });
}
