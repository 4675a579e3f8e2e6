using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Postgres;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Commands list the work that they interrupt, and a switchover does not wait for a blocked replay.</summary>
public class InterruptedWorkTests
{
    private const string Pooling = """{ "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "transaction" } }""";

    [Theory]
    [InlineData("switchover --yes", "ab")]
    [InlineData("drain a --yes", "ab")]
    [InlineData("drain a --dry-run", "ab")]
    [InlineData("drain c --yes", "c")]
    [InlineData("restart --yes", "abc")]
    [InlineData("restart patroni-c --yes", "c")]
    [InlineData("restart patroni-a --in-place --dry-run", "a")]
    [InlineData("restart --poolers --dry-run", "")]
    [InlineData("reinit patroni-c --confirm patroni-c", "c")]
    [InlineData("certs renew --dry-run", "abc")]
    [InlineData("secrets rotate --dry-run", "abc")]
    [InlineData("stop --dry-run", "abc")]
    [InlineData("remove --yes", "abc")]
    public void A_command_lists_the_work_of_the_members_that_it_affects_once(string line, string hosts) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            foreach (string member in CommandRun.Members)
                cluster.Patroni.Work.Start(member);
            Assert.Equal(hosts, Interrupted(await RunAsync(cluster, line)));
        });

    [Theory]
    [InlineData(InMemoryRun.RestartsTasks, "abc")]
    [InlineData(InMemoryRun.Reloads, "")]
    public void A_deployment_lists_the_work_only_if_it_restarts_members(string manifest, string hosts) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            foreach (string member in CommandRun.Members)
                cluster.Patroni.Work.Start(member);
            cluster.Open(manifest).Dispose();
            Assert.Equal(hosts, Interrupted(await RunAsync(cluster, "deploy --yes")));
        });

    [Fact]
    public void The_list_precedes_the_only_prompt_starts_with_the_named_work_and_is_bounded() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            for (int i = 0; i < 11; i++)
                cluster.Patroni.Work.Start("patroni-a");
            cluster.Patroni.Work.Start("patroni-a", WorkKind.IndexBuild, seconds: 3);
            cluster.Patroni.Work.Start("patroni-a", WorkKind.Backup, seconds: 4);
            CommandAnswer answer = await cluster.AnswerAsync(SwitchoverCommand.Definition, [], ["y"], CancellationToken.None);
            Assert.Matches(
                @"a backup of role report in database shop \(process 112, running for 4 s\) on patroni-a\n.*an index build.*\n"
                    + @"(.*a transaction.*\n){8}.*3 more sessions\n.*Switch over from",
                answer.Said.ReplaceLineEndings("\n")
            );
        });

    [Theory, InlineData(true, "patroni-a, patroni-b"), InlineData(false, "patroni-a")]
    public void Work_that_cannot_be_read_is_unknown_and_the_command_continues(bool jobFails, string members) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Unreadable.Add("patroni-a");
            if (jobFails)
                cluster.Refuse("work");
            CommandAnswer answer = await RunAsync(cluster, "switchover --yes --confirm orders");
            Assert.Single(Regex.Matches(answer.Said, $"the work on {members} is unknown: ."));
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
        });

    [Fact]
    public void A_replica_whose_replay_is_not_blocked_is_preferred_even_before_its_lag_shows() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Quorum);
            cluster.Patroni.Work.Block("patroni-b");
            cluster.Patroni.Work.Backlog.Clear();
            Assert.Equal("patroni-c", (await RunAsync(cluster, "switchover --yes")).Text("to"));
        });

    [Theory]
    [InlineData("switchover --yes")]
    [InlineData("switchover --to patroni-c --yes")]
    [InlineData("drain a --yes")]
    [InlineData("restart patroni-a --yes")]
    public void With_quorum_commit_the_reports_on_both_replicas_are_announced_and_canceled(string line) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.Quorum);
            cluster.Patroni.Work.Block("patroni-b");
            cluster.Patroni.Work.Block("patroni-c");
            CommandAnswer answer = await RunAsync(cluster, line);
            Assert.Equal(2, Regex.Count(answer.Said, "which blocks WAL replay and will be canceled"));
            Assert.Equal(2, Regex.Count(answer.Said, "canceled the queries that blocked WAL replay"));
            Assert.NotEqual("patroni-a", cluster.Patroni.Leader);
        });

    [Theory, InlineData("on"), InlineData("off"), InlineData("quorum")]
    public void A_report_continues_on_a_replica_that_commits_do_not_need(string mode) =>
        VirtualTime.Run(async clock =>
        {
            string manifest = $$"""
                {
                  "name": "orders", "hosts": ["a", "b", "c", "d", "e"],
                  "patroni": { "synchronousMode": "{{mode}}" }, "objectives": { "dataLoss": "some" }
                }
                """;
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, manifest, "a", "b", "c", "d", "e");
            cluster.Patroni.Work.Block("patroni-c");
            cluster.Patroni.Work.Backlog.Clear();
            Assert.Equal("", Interrupted(await RunAsync(cluster, "switchover --yes")));
            Assert.Single(cluster.Patroni.Work.Sessions);
        });

    [Theory, InlineData(true, "WAL replay on patroni-b is paused"), InlineData(false, "patroni-b is not catching up")]
    public void A_candidate_that_cannot_catch_up_stops_the_command_without_a_change(bool paused, string words) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            HashSet<string> fault = paused ? cluster.Patroni.Work.Paused : cluster.Patroni.Work.FallingBehind;
            fault.Add("patroni-b");
            string before = cluster.Picture();
            DeployException refused = await cluster.RefusesAsync(ExitCode.Failed, words, SwitchoverCommand.Definition, "--yes");
            Assert.Contains(paused ? "pg_wal_replay_resume" : "reduce the write load", refused.Remedy, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
            fault.Clear();
            Assert.Equal("patroni-b", (await RunAsync(cluster, "switchover --yes")).Text("to"));
        });

    [Fact]
    public void A_plan_does_not_report_new_members_as_unreadable() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d", "e");
            cluster.Patroni.Work.Start("patroni-b");
            await cluster.SetupAsync(InMemoryRun.Five);

            CommandAnswer answer = await RunAsync(cluster, "deploy --dry-run");

            Assert.Equal("b", Interrupted(answer));
            Assert.DoesNotMatch("(settings of|work on) patroni-[de]", answer.Said);
        });

    [Fact]
    public void A_pooled_transaction_is_terminated_only_if_it_was_confirmed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Pooling);
            InMemoryWork work = cluster.Patroni.Work;
            work.Pooled.Add(100);
            cluster.Once(before: true, "orders-switchover-", () => work.Start("patroni-a"));
            await cluster.RefusesAsync(ExitCode.Failed, "until long-running transactions end", SwitchoverCommand.Definition, "--yes");
            Assert.Empty(cluster.Poolers.Pauses);

            await cluster.AnswerAsync(SwitchoverCommand.Definition, [], ["y"], CancellationToken.None);
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
        });

    private static Task<CommandAnswer> RunAsync(InMemoryCluster cluster, string line) =>
        cluster.RunAsync(CommandLine.Commands.Single(c => c.Name == line.Split(' ')[0]), line.Split(' ')[1..]);

    /// <returns>The hosts of the listed sessions.</returns>
    private static string Interrupted(CommandAnswer answer) =>
        string.Concat(Regex.Matches(answer.Said, @"running for 2 min 5 s\) on patroni-(.)").Select(static m => m.Groups[1].Value).Order());
}
