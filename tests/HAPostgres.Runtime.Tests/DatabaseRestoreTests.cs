using System.Text;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Workflows.DatabaseRestore;
using Xunit;
using static HAPostgres.Runtime.Tests.OperationCase;

namespace HAPostgres.Runtime.Tests;

public class DatabaseRestoreTests
{
    private const string Restore = "restore --database app";
    private const string Copy = $"{Restore} --name P --as before";
    private const string Replace = $"{Restore} --name P --replace --confirm app";

    private static readonly Difference s_missing = new("index i\e[2J", "could not be restored", "duplicate", "CREATE INDEX i", false);

    [Fact]
    public void A_copy_is_planned_restored_swapped_in_swapped_back_and_discarded_without_a_restart() =>
        Run(static async cluster =>
        {
            int starts = cluster.Patroni.Starts.Count;
            CommandAnswer plan = await RunAsync(cluster, $"{Copy} --dry-run");
            Assert.Matches("(?s)backup 20261130-100000F.*about 100 MB.*712 MB on each member, and 200 MB more on patroni-[bc]", plan.Said);
            Assert.Equal(InMemoryDatabases.Size, plan.Json.GetProperty("bytes").GetInt64());
            await RunAsync(cluster, Copy);
            await RunAsync(cluster, "restore --discard --confirm orders");
            await AssertSettled(cluster, "app=1 before=2");

            await Refused(cluster, $"{Restore} --name Q --as before --replace --confirm app", "name one of these: before");
            await Refused(cluster, "restore --database other --as before --replace", "not a copy of other");
            string previous = (await RunAsync(cluster, $"{Copy} --replace --confirm app")).Text("previous")!;
            await AssertSettled(cluster, "app=2 app_replaced=1");
            await Task.Delay(TimeSpan.FromSeconds(1), cluster.Swarm.Connect().Clock);
            await RunAsync(cluster, $"{Restore} --as {previous} --replace --confirm app");
            await Refused(cluster, "restore --discard", "will be dropped: app_replaced_");
            await Refused(cluster, "restore --database other --discard --confirm other", "No replaced version");
            await AssertSettled(cluster, "app=1 app_replaced=2");
            await RunAsync(cluster, $"{Restore} --discard --confirm app");
            await AssertSettled(cluster, "app=1");
            Assert.Equal(starts, cluster.Patroni.Starts.Count);
        });

    [Theory]
    [InlineData(true, ExitCode.Success)]
    [InlineData(false, ExitCode.CopyDiffers)]
    public void Every_difference_is_listed_and_is_shown_again_before_a_swap(bool isWarning, ExitCode expected) =>
        Run(async cluster =>
        {
            cluster.Databases.Differences = [.. Enumerable.Repeat(s_missing with { IsWarning = isWarning, Error = new('e', 1400) }, 500)];
            CommandAnswer copy = await RunAsync(cluster, Copy);
            Assert.Equal((expected, 500), (copy.ExitCode, copy.Json.GetProperty("differences").GetArrayLength()));
            Assert.Equal("CREATE INDEX i", copy.Json.GetProperty("differences")[0].GetProperty("sql").GetString());
            Assert.DoesNotContain('\e', copy.Said);
            CommandAnswer swap = await RunAsync(cluster, $"{Copy} --replace --confirm app");
            Assert.Equal(expected, swap.ExitCode);
            Assert.Matches("(?s)CREATE INDEX i.*more differences.*confirmed", swap.Said);
        });

    [Theory]
    [InlineData($"{Restore} --confirm app", "app=2 app_replaced=1")]
    [InlineData($"{Restore} --abandon", "app=1")]
    public void A_confirmation_from_before_the_load_does_not_cover_a_missing_object(string advice, string expected) =>
        Run(async cluster =>
        {
            cluster.Databases.Differences = [s_missing];
            await Refused(cluster, Replace, $"'{advice}'");
            Assert.Equal(1, cluster.Databases.Live["app"]);
            await RunAsync(cluster, advice);
            await AssertSettled(cluster, expected);
        });

    [Fact]
    public void A_warning_is_confirmed_at_the_prompt_but_does_not_stop_a_script() =>
        Run(static async cluster =>
        {
            cluster.Databases.Differences = [s_missing with { IsWarning = true }];
            Assert.Equal(ExitCode.Success, (await RunAsync(cluster, Replace)).ExitCode);
            await RunAsync(cluster, $"{Restore} --discard --confirm app");
            var command = CommandLine.Commands.Single(static c => c.Name == "restore");
            CommandAnswer typed = await cluster.AnswerAsync(command, ["--database", "app", "--replace"], ["app", "app"], default);
            Assert.Matches("(?s)duplicate.*CREATE INDEX i.*Type app", typed.Said);
        });

    [Fact]
    public void A_rejected_request_leaves_nothing() =>
        Run(static async cluster =>
        {
            await Refused(cluster, Restore, "requires --as or --replace");
            await Refused(cluster, "restore --as before --confirm orders", "require --database");
            await Refused(cluster, "restore --replace --confirm orders", "require --database");
            await Refused(cluster, $"{Restore} --verify", "cannot be combined");
            await Refused(cluster, $"{Restore} --as before --discard", "cannot be combined");
            await Refused(cluster, $"{Restore} --abandon", "No restore of the database app");
            await Refused(cluster, $"{Restore} --as app", "already exists");
            await Refused(cluster, $"{Restore} --as pgbouncer", "itself uses");
            await Refused(cluster, "restore --database postgres --replace --confirm postgres", "itself uses");
            await Refused(cluster, $"{Restore} --replace", "--confirm app");
            await Refused(cluster, $"{Restore} --replace --confirm orders", "--confirm app");
            await Refused(cluster, $"{Restore} --as absent --replace --confirm app", "not a copy of app");
            await Refused(cluster, $"{Copy} --member x", "not a member");
            await Refused(cluster, "restore --database absent --as before", "did not exist at the target");
            cluster.Import.FreeBytes = 800 << 20;
            await Refused(cluster, $"{Copy} --member patroni-a --dry-run", "needs 912 MB on the disk of patroni-a, but 800 MB are free");
            cluster.Repository.Selection = new(null, new("it is in the future", "Choose an earlier target.", true));
            await Refused(cluster, Copy, "cannot be reached: it is in the future");
            await AssertSettled(cluster, "app=1");
        });

    [Theory]
    [InlineData(1, "restore --confirm app", "app=2 app_replaced=1")]
    [InlineData(2, "restore --abandon", "app=1")]
    [InlineData(3, $"{Restore} --confirm app", "app=2 app_replaced=1")]
    [InlineData(3, $"{Restore} --abandon", "app=2 app_replaced=1")]
    public void A_killed_restore_is_resumed_or_abandoned(int step, string line, string expected) =>
        Run(async cluster =>
        {
            await OperationContractTests.KillAsync(cluster, Replace, step);
            Assert.Equal(
                "database-restore",
                (await RunAsync(cluster, "status")).Json.GetProperty("unfinished")[0].GetProperty("operation").GetString()
            );
            await Refused(cluster, Copy, "is unfinished");
            await Refused(cluster, "restore --confirm orders", "is unfinished");
            await Refused(cluster, $"{Restore} --name Q", "is unfinished");
            Assert.Contains(
                expected == "app=1" ? "abandoned:" : "restored:",
                (await RunAsync(cluster, line)).Said,
                StringComparison.Ordinal
            );
            await AssertSettled(cluster, expected);
            await RunAsync(cluster, "restore --discard --confirm orders");
            await AssertSettled(cluster, expected.Split(' ')[0]);
        });

    [Theory]
    [InlineData("db-load", "missing", 2)]
    [InlineData("db-load", "login", 2)]
    [InlineData("db-load", "database-exists", 2)]
    [InlineData("db-publish", "failed", 3)]
    public void The_recommended_command_finishes_a_failed_restore_after_a_deployment_and_a_discard(string purpose, string code, int oid) =>
        Run(async cluster =>
        {
            FailOnce(cluster, purpose, code);
            await Refused(cluster, Copy, $"'{Restore}'");
            await RunAsync(cluster, "deploy");
            await RunAsync(cluster, "restore --discard --confirm orders");
            await RunAsync(cluster, Restore);
            await AssertSettled(cluster, $"app=1 before={oid}");
        });

    [Fact]
    public void A_restore_is_abandoned_and_repeated_while_the_host_of_its_private_copy_is_down() =>
        Run(static async cluster =>
        {
            await OperationContractTests.KillAsync(cluster, $"{Copy} --member patroni-b", 2);
            cluster.Swarm.SetState("b", "down");
            Assert.Contains("could not be deleted", (await RunAsync(cluster, $"{Restore} --abandon")).Said, StringComparison.Ordinal);
            Assert.Equal("patroni-c", (await RunAsync(cluster, Copy)).Text("member"));
            await AssertSettled(cluster, "app=1 before=3");
        });

    [Fact]
    public void A_corrupt_backup_is_skipped() =>
        Run(static async cluster =>
        {
            FailOnce(cluster, "db-recover", "corrupt");
            var run = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                if (job.Request is DatabaseJobs.SelectBackup { Corrupt: ["20261130-100000F"] })
                    cluster.Repository.Selection = new(cluster.Repository.Selection.Path! with { Backup = "older" }, null);
                return run(job);
            };
            Assert.Equal("older", (await RunAsync(cluster, Copy)).Text("backup"));
        });

    [Fact]
    public void Names_and_positions_must_fit_their_types()
    {
        Assert.NotEmpty(CommandRun.Parse($"{Restore} --lsn zz").Errors);
        Assert.NotEmpty(CommandRun.Parse($"{Restore} --as {new string('ü', 32)}").Errors);
        Assert.NotEmpty(CommandRun.Parse($"{Restore} --as --replace").Errors);
        DatabaseRestoreState state = new(
            "20261231-120000",
            new("a" + new string('ü', 31), null, true, null, null),
            RestoreTarget.Latest,
            null
        );
        Assert.Equal(62, Encoding.UTF8.GetByteCount(state.PreviousName));
    }

    private static void Run(Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            await test(cluster);
        });

    private static void FailOnce(InMemoryCluster cluster, string purpose, string code)
    {
        (var run, int calls) = (cluster.Swarm.RunJob, 0);
        cluster.Swarm.RunJob = job => job.Purpose == purpose && calls++ == 0 ? JobAnswer.Failure("it failed", code) : run(job);
    }

    private static async Task AssertSettled(InMemoryCluster cluster, string databases)
    {
        Assert.Equal(
            databases,
            Regex.Replace(string.Join(' ', cluster.Databases.Live.Select(static d => $"{d.Key}={d.Value}")), @"_\d+", "")
        );
        Assert.False(cluster.Databases.HasPrivateCopy);
        Assert.Empty((await RunAsync(cluster, "status")).Json.GetProperty("unfinished").EnumerateArray());
    }
}
