using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A restore with backups that are known to be bad, or turn out to be corrupt.</summary>
public class RestoreFallbackTests
{
    private static readonly string[] s_backups = ["F3", "F2", "F1"];

    [Fact]
    public void A_restore_falls_back_to_an_older_backup_that_must_reach_the_same_wal() =>
        Run(
            ["F3", "F2"],
            static async (cluster, attempts) =>
            {
                CommandAnswer answer = await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");
                Assert.Equal("F1", answer.Text("backup"));
                Assert.Equal(s_backups, attempts.Select(static a => a["HAPG_SET"]));
                Assert.All(attempts, static a => Assert.Equal("000000010000000000000009", a["HAPG_NEWEST"]));
                Assert.Matches(
                    "(?s)skipping the backup F4: checksum.*backup F3 in backup-c.*F3 is corrupt.*F2 is corrupt.*backup F1",
                    answer.Said
                );
            }
        );

    [Theory]
    [InlineData(ExitCode.Failed, "the backup F3 is corrupt", 1, "--backup", "F3")]
    [InlineData(ExitCode.PreconditionMissing, "every backup is bad", 3, "--name", "P")]
    public void Without_a_fallback_the_members_start_with_their_previous_data(
        ExitCode code,
        string words,
        int count,
        params string[] target
    ) =>
        Run(
            s_backups,
            async (cluster, attempts) =>
            {
                await cluster.RefusesAsync(code, words, RestoreCommand.Definition, [.. target, "--confirm", "orders"]);
                Assert.Equal(count, attempts.Count);
                cluster.Settle();
                Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            }
        );

    [Fact]
    public void The_confirmation_warns_of_a_backup_that_failed_its_verification() =>
        Run(
            [],
            static (cluster, _) =>
                cluster.RefusesAsync(
                    ExitCode.NotConfirmed,
                    "F4 in backup-c, which FAILED VERIFICATION (checksum)",
                    RestoreCommand.Definition,
                    "--backup",
                    "F4"
                )
        );

    /// <param name="corrupt">The backups whose restore fails. F4 is known to be bad.</param>
    private static void Run(string[] corrupt, Func<InMemoryCluster, List<JobRequest>, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await RestoreCommandTests.UpAsync(clock);
            List<JobRequest> attempts = [];
            Func<JobRequest, JobAnswer> others = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                if (job.Purpose == "recovery-path")
                    return new JobAnswer(PathFor(job));
                if (job.Purpose != "restore")
                    return others(job);
                attempts.Add(job);
                return corrupt.Contains(job["HAPG_SET"]) ? new JobAnswer("", 65, "zst error") : others(job);
            };
            await test(cluster, attempts);
        });

    private static string PathFor(JobRequest job) =>
        (job["HAPG_SET"].Length > 0 ? job["HAPG_SET"] : s_backups.Except(job.Words("HAPG_CORRUPT")).FirstOrDefault()) is { } backup
            ? JsonSerializer.Serialize(
                new
                {
                    repository = "backup-c",
                    number = 1,
                    backup,
                    damaged = false,
                    bad = backup == "F4" ? "checksum" : "",
                    skipped = new[]
                    {
                        new
                        {
                            repository = "backup-c",
                            backup = "F4",
                            reason = "checksum",
                        },
                    },
                    timeline = 1,
                    newest = backup == "F1" ? "000000010000000000000008" : "000000010000000000000009",
                    lastTimeline = 1,
                }
            )
            : """{"refused": "every backup is bad", "remedy": "Choose another target.", "mistaken": false}""";
}
