using HAPostgres.InMemory;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A restore with backups that are known to be bad, or turn out to be corrupt.</summary>
public class RestoreFallbackTests
{
    private static readonly string[] s_backups = ["F3", "F2", "F1"];

    [Fact]
    public void A_restore_falls_back_to_an_older_backup_that_must_reach_the_same_wal() =>
        Run(["F3", "F2"], static async (cluster, attempts) =>
        {
            CommandAnswer answer = await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");
            Assert.Equal("F1", answer.Text("backup"));
            Assert.Equal(s_backups, attempts.Select(static a => a.Backup));
            Assert.All(attempts, static a => Assert.Equal("000000010000000000000009", a.Newest));
            Assert.Matches(
                "(?s)skipping the backup F4: checksum.*backup F3 in backup-c.*F3 is corrupt.*F2 is corrupt.*backup F1",
                answer.Said
            );
        });

    [Theory]
    [InlineData(ExitCode.Failed, "the backup F3 is corrupt", 1, "--backup", "F3")]
    [InlineData(ExitCode.PreconditionMissing, "every backup is bad", 3, "--name", "P")]
    public void Without_a_fallback_the_members_start_with_their_previous_data(
        ExitCode code,
        string words,
        int count,
        params string[] target
    ) => Run(s_backups, async (cluster, attempts) =>
        {
            await cluster.RefusesAsync(code, words, RestoreCommand.Definition, [.. target, "--confirm", "orders"]);
            Assert.Equal(count, attempts.Count);
            cluster.Settle();
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });

    [Fact]
    public void The_confirmation_warns_of_a_backup_that_failed_its_verification() =>
        Run([], static (cluster, _) =>
            cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "F4 in backup-c, which FAILED VERIFICATION (checksum)",
                RestoreCommand.Definition,
                "--backup",
                "F4"
            )
        );

    /// <param name="corrupt">The backups whose restore fails. F4 is known to be bad.</param>
    private static void Run(string[] corrupt, Func<InMemoryCluster, List<Recovery.Route>, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            List<Recovery.Route> attempts = [];
            Func<JobRequest, JobAnswer> others = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                if (job.Request is Recovery.SelectBackup request)
                    return JobAnswer.Of(Select(request));
                if (job.Request is not Recovery.RestoreData { Route: var route })
                    return others(job);
                attempts.Add(route);
                return corrupt.Contains(route.Backup) ? JobAnswer.Failure("zst error", "corrupt") : others(job);
            };
            await test(cluster, attempts);
        });

    private static Recovery.Selection Select(Recovery.SelectBackup request)
    {
        if ((request.Backup.Length > 0 ? request.Backup : s_backups.Except(request.Corrupt).FirstOrDefault()) is not { } backup)
            return new(null, new("every backup is bad", "Choose another target.", Mistaken: false));
        RecoveryPath path = new(
            "backup-c",
            1,
            backup,
            false,
            1,
            backup == "F1" ? "000000010000000000000008" : "000000010000000000000009",
            1
        )
        {
            Bad = backup == "F4" ? "checksum" : "",
            Skipped = [new("backup-c", "F4", "checksum")],
        };
        return new(path, null);
    }
}
