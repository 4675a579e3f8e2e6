using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What the commands do if etcd's record may be outdated, or a member has commits that the leader lacks.</summary>
public class UncertainRecordTests
{
    private const string Reason = "it has commits after the leader left timeline 1";
    private const string Fork = "LOG:  new timeline 2 forked off current database system timeline 1 before current recovery point 0/50000";

    [Fact]
    public void A_forced_quorum_does_not_revive_an_outdated_leader() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.SetState("a", "down");
            int? commit = cluster.Commit();
            foreach (string host in (string[])["b", "c"])
            {
                cluster.Swarm.HeldUntil[$"orders_patroni-{host}"] = cluster.Swarm.Now().AddSeconds(170);
                cluster.Swarm.Exit($"orders_patroni-{host}", 1);
                cluster.Swarm.Exit($"orders_etcd-{host}", 1);
                cluster.Raft.Volumes.Remove((host, $"etcd-{host}"));
            }
            cluster.Swarm.SetState("a", "ready");

            await RepairTests.RunAsync(cluster, "deploy");

            Assert.All(CommandRun.Members, m => Assert.Equal(commit, cluster.Record.DiskOf(m).Wal.Commits.Single()));
        });

    [Fact]
    public void Doctor_reports_a_diverged_member_first_and_only_with_a_step_for_a_person() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await DivergedAsync(clock);
            cluster.Swarm.SetState("c", "down");

            List<JsonElement> problems = [.. (await cluster.RunAsync(DoctorCommand.Definition)).Problems()];

            Assert.Equal(["member-diverged", "node-down"], problems.Take(2).Select(static p => $"{p.GetProperty("id")}"));
            JsonElement only = Assert.Single(problems, static p => $"{p}".Contains("patroni-a", StringComparison.Ordinal));
            Assert.True(only.GetProperty("needsPerson").GetBoolean());
            Assert.StartsWith("To keep them, copy", $"{only.GetProperty("remedy")}", StringComparison.Ordinal);
        });

    [Fact]
    public void Doctor_recommends_no_rebuild_while_there_is_no_leader() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await DivergedAsync(clock);
            cluster.Patroni.LeaderlessUntil = DateTimeOffset.MaxValue;

            JsonElement first = (await cluster.RunAsync(DoctorCommand.Definition)).Json[0];

            Assert.Equal(("member-diverged", null), (first.GetProperty("id").GetString(), first.GetProperty("command").GetString()));
        });

    /// <summary>The image of an earlier release starts such a member, so only its log shows the divergence.</summary>
    [Theory]
    [InlineData(Fork)]
    [InlineData("FATAL:  requested timeline 3 is not a child of this server's history")]
    [InlineData("FATAL:  could not receive data from WAL stream: ERROR:  requested starting point 0/6 is ahead of the WAL flush position")]
    [InlineData("rejoin: this replica's WAL is not part of the leader's history, so the leader may lack its data")]
    public void A_replica_whose_log_shows_a_divergence_gets_the_same_advice(string line) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Record.HasEarlierImage = true;
            cluster.Record.Keys = cluster.Record.Keys with { Witnesses = [] };
            CauseReachTests.Break(cluster, "patroni-b", line);
            cluster.Swarm.SetState("c", "down");

            JsonElement first = (await cluster.RunAsync(DoctorCommand.Definition)).Json[0];

            Assert.Equal(("replica-data", true), (first.GetProperty("id").GetString(), first.GetProperty("needsPerson").GetBoolean()));
            Assert.StartsWith("To keep them, copy", $"{first.GetProperty("remedy")}", StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(Fork)]
    [InlineData("FATAL:  requested starting point 0/B000000 on timeline 1 is not in this server's history")]
    [InlineData("rejoin: this replica's WAL is not part of the leader's history, so the leader may lack its data", Fork)]
    [InlineData("FATAL:  requested starting point 0/6 is ahead of the WAL flush position", "INFO: running pg_rewind from patroni-a")]
    public void A_rewind_after_an_ordinary_failover_endangers_no_commits(params string[] log) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Hosts.DiskUse["b"] = 100;
            CauseReachTests.Break(cluster, "patroni-b", log);

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal("disk-space", answer.Json[0].GetProperty("id").GetString());
            Assert.DoesNotContain("may have commits", answer.Said, StringComparison.Ordinal);
        });

    [Fact]
    public void Status_and_verify_name_the_divergence() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await DivergedAsync(clock);

            CommandAnswer status = await cluster.RunAsync(StatusCommand.Definition);
            CommandAnswer verify = await cluster.RunAsync(VerifyCommand.Definition);

            Assert.Equal(Reason, status.Json.GetProperty("diverged").GetProperty("patroni-a").GetString());
            JsonElement check = verify
                .Json.GetProperty("checks")
                .EnumerateArray()
                .Single(static c => $"{c.GetProperty("name")}" == "replicas");
            Assert.Contains(Reason, $"{check.GetProperty("detail")}", StringComparison.Ordinal);
        });

    [
        Theory,
        InlineData("deploy", InMemoryRun.Manifest),
        InlineData("deploy", InMemoryRun.RestartsTasks),
        InlineData("start", InMemoryRun.Manifest)
    ]
    public void A_command_does_not_wait_for_a_diverged_member(string command, string manifest) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await DivergedAsync(clock);
            if (command == "start")
                await cluster.StopUntilAsync(CancellationToken.None);
            cluster.Open(manifest).Dispose();
            long begin = clock.GetTimestamp();

            DeployException error = await Assert.ThrowsAsync<DeployException>(() => RepairTests.RunAsync(cluster, command));

            Assert.Contains(Reason, error.Message, StringComparison.Ordinal);
            Assert.InRange(clock.GetElapsedTime(begin), TimeSpan.Zero, TimeSpan.FromMinutes(1));
            Assert.NotNull(cluster.Commit());
            Assert.Empty(cluster.Record.Deleted);
        });

    [Fact]
    public void Reinit_replaces_a_diverged_member_only_with_its_typed_name() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await DivergedAsync(clock);

            await cluster.RefusesAsync(ExitCode.NotConfirmed, Reason, ReinitCommand.Definition, "patroni-a", "--yes");
            Assert.Empty(cluster.Record.Deleted);
            await cluster.RunAsync(ReinitCommand.Definition, "patroni-a", "--confirm", "patroni-a");

            Assert.Equal("patroni-a", Assert.Single(cluster.Record.Deleted).Member);
            Assert.Empty((await cluster.RunAsync(DoctorCommand.Definition)).Problems());
        });

    [Fact]
    public void Failover_selects_a_member_that_waits_with_an_unconfirmed_record() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            foreach (string host in (string[])["a", "b", "c"])
                cluster.Swarm.SetState(host, "down");
            cluster.Settle();
            cluster.Swarm.HeldUntil["orders_patroni-c"] = DateTime.MaxValue;
            cluster.Swarm.SetState("b", "ready");
            cluster.Swarm.SetState("c", "ready");
            Assert.Null(cluster.Commit());
            Assert.True(cluster.Record.Keys.Exists);

            await cluster.RefusesAsync(ExitCode.NotConfirmed, "patroni-a could not be examined", FailoverCommand.Definition, "--yes");
            await cluster.RunAsync(FailoverCommand.Definition, "--confirm", "patroni-b");

            Assert.Equal("patroni-b", cluster.Record.Primary);
        });

    [Fact]
    public void Start_lets_the_previous_leader_lead_before_the_replicas_start() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await RepairTests.RunAsync(cluster, "switchover --to patroni-b");
            await cluster.StopUntilAsync(CancellationToken.None);
            cluster.Settle();
            string? leader = null;
            cluster.Swarm.BeforeChange = (_, name) => leader = name == "orders_patroni-a" ? cluster.Record.Primary : leader;

            await cluster.StartUntilAsync(CancellationToken.None);

            Assert.Equal("patroni-b", leader);
        });

    /// <summary>Only patroni-a has the last commit. The operator has selected another leader while its host was down.</summary>
    private static async Task<InMemoryCluster> DivergedAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock);
        cluster.Record.Write(commit: true, streams: false);
        cluster.Record.Lose();
        cluster.Swarm.SetState("a", "down");
        await cluster.RunAsync(FailoverCommand.Definition, "--confirm", "patroni-b");
        cluster.Swarm.SetState("a", "ready");
        cluster.Settle();
        return cluster;
    }
}
