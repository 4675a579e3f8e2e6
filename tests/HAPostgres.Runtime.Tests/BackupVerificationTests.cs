using HAPostgres.InMemory;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class BackupVerificationTests
{
    [Theory]
    [InlineData(true, "", ExitCode.Success)]
    [InlineData(false, "pg_amcheck: index \\\"kept_pkey\\\" lacks a row", ExitCode.Failed)]
    public void A_verification_ends_with_what_it_found_and_backups_shows_it(bool passed, string message, ExitCode code) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.Verified =
                $$"""{"ok": {{(passed ? "true" : "false")}}, "message": "{{message}}", """
                + """ "recovered": "", "started": 1796032800, "ended": 1796032900}""";
            CommandAnswer verified = await cluster.RunAsync(RestoreCommand.Definition, "--verify");
            Assert.Equal((code, passed), (verified.ExitCode, verified.Json[0].GetProperty("passed").GetBoolean()));
            Assert.Equal(["verify-backup c"], cluster.Repository.Done);
            CommandAnswer backups = await cluster.RunAsync(BackupsCommand.Definition);
            Assert.Equal((code, 1), (backups.ExitCode, backups.Json.GetProperty("verified").GetArrayLength()));
        });

    [Fact]
    public void A_verification_that_said_nothing_did_not_pass() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            await cluster.RefusesAsync(ExitCode.Failed, "Could not verify backup-c", RestoreCommand.Definition, "--verify");
        });

    [Fact]
    public void A_verification_waits_for_a_running_one_and_then_runs_once() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.Verified = """{"ok": true, "message": "", "recovered": "", "started": 1796032800, "ended": 1796032900}""";
            var run = cluster.Swarm.RunJob;
            int attempts = 0;
            cluster.Swarm.RunJob = job =>
                job.Request is Verification.Request && attempts++ < 3 ? JobAnswer.Failure("busy", RepositoryJob.Locked) : run(job);

            CommandAnswer answer = await cluster.RunAsync(RestoreCommand.Definition, "--verify");

            Assert.Equal(ExitCode.Success, answer.ExitCode);
            Assert.Contains("another verification of backup-c is in progress", answer.Said, StringComparison.Ordinal);
            Assert.Equal(["verify-backup c"], cluster.Repository.Done);
        });

    [Fact]
    public void A_verification_fails_if_the_running_one_never_finishes() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            var run = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job => job.Request is Verification.Request ? JobAnswer.Failure("busy", RepositoryJob.Locked) : run(job);
            long start = clock.GetTimestamp();

            await cluster.RefusesAsync(ExitCode.Failed, "Another verification of backup-c", RestoreCommand.Definition, "--verify");

            Assert.Equal(25, (int)clock.GetElapsedTime(start).TotalHours);
        });
}
