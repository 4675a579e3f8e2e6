using HAPostgres.InMemory;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Commands;
using Xunit;
using static HAPostgres.Runtime.Tests.BackupCluster;

namespace HAPostgres.Runtime.Tests;

public class BackupCommandTests
{
    [Fact]
    public void Backups_are_listed_with_the_fault_of_a_repository() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            CommandAnswer fine = await cluster.RunAsync(BackupsCommand.Definition);
            Assert.Equal((ExitCode.Success, Label), (fine.ExitCode, fine.Json.GetProperty("backups")[0].GetProperty("label").GetString()));
            cluster.Repository.Info = "[]";
            Assert.Equal(ExitCode.Failed, (await cluster.RunAsync(BackupsCommand.Definition)).ExitCode);
        });

    [Fact]
    public void Backups_fail_where_the_archive_misses_wal_or_its_host_does_not_answer() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Gaps = """[["000000010000000000000003", "000000010000000000000004"]]""";
            CommandAnswer missing = await cluster.RunAsync(BackupsCommand.Definition);
            Assert.Equal(
                (ExitCode.Failed, "000000010000000000000004"),
                (missing.ExitCode, missing.Json.GetProperty("gaps")[0].GetProperty("last").GetString())
            );
            cluster.Repository.Silence = "No such file or directory";
            CommandAnswer silent = await cluster.RunAsync(BackupsCommand.Definition);
            Assert.Equal(
                (ExitCode.Failed, 0, "backup-c: No such file or directory"),
                (silent.ExitCode, silent.Json.GetProperty("gaps").GetArrayLength(), silent.Json.GetProperty("notKnown")[0].GetString())
            );
        });

    [Fact]
    public void A_check_says_of_each_repository_whether_wal_arrives() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Assert.Equal(ExitCode.Success, (await cluster.RunAsync(BackupCommand.Definition, "check")).ExitCode);
            Assert.Equal(["archive-check c"], cluster.Repository.Done);
            cluster.Repository.Faults["archive-check"] = "ERROR: [082]: WAL segment was not archived before the 60000ms timeout";
            CommandAnswer late = await cluster.RunAsync(BackupCommand.Definition, "check");
            Assert.Equal(ExitCode.Failed, late.ExitCode);
            Assert.Contains("was not archived", late.Json[0].GetProperty("detail").GetString(), StringComparison.Ordinal);
        });

    [Fact]
    public void A_restore_point_is_made_on_whoever_takes_writes() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Dictionary<string, JobRequest> jobs = [];
            cluster.Repository.During = job => jobs[job.Purpose] = job;
            CommandAnswer made = await cluster.RunAsync(RestorePointCommand.Definition, "before 42");
            JobRequest asked = jobs["restore-point"];
            Assert.Equal((ExitCode.Success, "0/6000128"), (made.ExitCode, made.Json.GetProperty("position").GetString()));
            Assert.Equal(new RestorePointWriter.Create("before 42"), asked.Request);
            Assert.Equal(CommandRun.Members, asked.Members);
            Assert.Equal(
                "restore-point-6265666f7265203432=0/6000128 2026-11-30 10:41:58.123",
                Assert.IsType<RestorePointWriter.Annotate>(jobs["annotate"].Request).Note
            );
            // The point is there, whatever a repository knows of it.
            cluster.Repository.Faults["annotate"] = "a backup is under way";
            CommandAnswer unknown = await cluster.RunAsync(RestorePointCommand.Definition, "before 42");
            Assert.Equal(ExitCode.Success, unknown.ExitCode);
            Assert.Contains("'restore --lsn 0/6000128'", unknown.Said, StringComparison.Ordinal);
            cluster.Repository.Faults["restore-point"] = "could not connect to server";
            await cluster.RefusesAsync(ExitCode.Failed, "could not connect to server", RestorePointCommand.Definition, "x");
            await cluster.RefusesAsync(ExitCode.BadUsage, "1 to 63 bytes", RestorePointCommand.Definition, new string('é', 32));
        });

    [Fact]
    public void A_backup_runs_beside_the_repository() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string? kind = null;
            cluster.Repository.During = job => kind = Assert.IsType<ManualBackup.Request>(job.Request).Kind;
            await cluster.RunAsync(BackupCommand.Definition, "--full");
            Assert.Equal(["backup c"], cluster.Repository.Done);
            Assert.Equal("full", kind);
            await cluster.RefusesAsync(ExitCode.BadUsage, "mutually exclusive", BackupCommand.Definition, "--full", "--diff");
            await cluster.RefusesAsync(ExitCode.BadUsage, "mutually exclusive", BackupCommand.Definition, "check", "--full");
        });

    [Theory]
    [InlineData(3, true)]
    [InlineData(int.MaxValue, false)]
    public void A_backup_waits_for_a_running_one_and_then_runs_once(int rejections, bool finishes) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            var run = cluster.Swarm.RunJob;
            int attempts = 0;
            cluster.Swarm.RunJob = job =>
                job.Request is ManualBackup.Request && attempts++ < rejections ? JobAnswer.Failure("busy", RepositoryJob.Locked) : run(job);

            if (finishes)
                Assert.Contains(
                    "another backup is in progress",
                    (await cluster.RunAsync(BackupCommand.Definition)).Said,
                    StringComparison.Ordinal
                );
            else
                await cluster.RefusesAsync(ExitCode.Failed, "still in progress after a day", BackupCommand.Definition);

            Assert.Equal(finishes ? ["backup c"] : [], cluster.Repository.Done);
            Assert.InRange(attempts, 4, 400);
        });
}
