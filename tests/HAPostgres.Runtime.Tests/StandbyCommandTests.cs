using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Secrets;
using Xunit;
using static HAPostgres.Runtime.Tests.StandbyCluster;

namespace HAPostgres.Runtime.Tests;

/// <summary><c>promote</c> and <c>demote</c>, which change which of two clusters takes writes.</summary>
public class StandbyCommandTests
{
    [Fact]
    public void A_standby_cluster_is_promoted_once_it_has_all_that_the_other_one_wrote() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Assert.True(cluster.Patroni.IsStandby);
            (cluster.Upstream.IsStandby, cluster.Upstream.Ahead) = (true, 4096);
            using ITimer catchUp = clock.CreateTimer(
                _ => cluster.Upstream.Ahead = 0,
                null,
                TimeSpan.FromSeconds(90),
                Timeout.InfiniteTimeSpan
            );
            DateTimeOffset begin = clock.GetUtcNow();
            CommandAnswer answer = await cluster.RunAsync(PromoteCommand.Definition);
            Assert.Equal((ExitCode.Success, cluster.Patroni.Leader), (answer.ExitCode, answer.Text("leader")));
            Assert.True(clock.GetUtcNow() - begin >= TimeSpan.FromSeconds(90));
            Assert.False(cluster.Patroni.IsStandby);

            // A deployment does not let it follow again.
            await cluster.DeployAsync(Manifest);
            Assert.False(cluster.Patroni.IsStandby);
        });

    [Fact]
    public void A_promotion_cancels_the_report_that_blocks_the_leaders_replay() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Upstream.IsStandby = true;
            cluster.Patroni.Work.Block(cluster.Patroni.Leader!);
            CommandAnswer answer = await cluster.RunAsync(PromoteCommand.Definition);
            Assert.Contains("blocks WAL replay and will be canceled", answer.Said, StringComparison.Ordinal);
            Assert.Empty(cluster.Patroni.Work.Sessions);
            Assert.False(cluster.Patroni.IsStandby);
        });

    /// <summary>
    /// The other cluster changed the passwords of its roles: with the data they are this cluster's, whose members have the earlier ones.
    /// </summary>
    [LongTheory, InlineData(false), InlineData(true)]
    public void It_takes_over_the_passwords_that_the_other_cluster_has_changed(bool deploying) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            if (deploying)
                await cluster.InterruptAsync(
                    Manifest[..^1] + """, "patroni": { "resources": { "limits": { "cpus": 3 } } } }""",
                    "update orders-dr_patroni-b"
                );
            using CommandContext context = cluster.Open(cluster.Manifest);
            Dictionary<string, string> changed = RolePassword
                .Own(context.Topology)
                .ToDictionary(
                    r => context.Topology.Secrets.Single(s => s.Target == r.Target).Variable,
                    static r => $"next{r.Target.Replace('_', '0')}"
                );
            foreach (RolePassword role in RolePassword.Own(context.Topology))
                cluster.Roles.Replay(role.Role, changed[context.Topology.Secrets.Single(s => s.Target == role.Target).Variable]);
            Assert.NotEmpty(cluster.Roles.LockedOut());
            context.ReadEnv().Set(changed.Skip(1).ToDictionary(static c => EnvFile.NextOf(c.Key), static c => (string?)c.Value));
            string missing = changed.First().Key;
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, $"has no {missing}", SecretsCommand.Definition, "rotate", "--yes");
            context.ReadEnv().Set(new Dictionary<string, string?> { [EnvFile.NextOf(missing)] = changed[missing] });

            List<string> changes = cluster.Record();
            CommandAnswer answer = await cluster.RunAsync(SecretsCommand.Definition, "rotate", "--yes");
            cluster.Settle();
            Assert.Equal(5, answer.Strings("changed").Count());
            Assert.Empty(cluster.Roles.LockedOut());
            // Nothing can be written here.
            Assert.DoesNotContain(changes, static c => c.Contains("-passwords-", StringComparison.Ordinal));
            Assert.All(changed, c => Assert.Equal(c.Value, context.ReadEnv()[c.Key]));
            Assert.All(changed.Keys, k => Assert.Null(context.ReadEnv()[EnvFile.NextOf(k)]));
            Assert.True(cluster.Patroni.IsStandby);
            changes.Clear();
            await cluster.DeployAsync(cluster.Manifest);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders-dr_", StringComparison.Ordinal));
        });

    /// <summary>
    /// No commit waits for its replicas, whatever the manifest says for the time after 'promote', and nobody uses its pool.
    /// </summary>
    [Fact]
    public void Its_members_restart_one_after_the_other_as_those_of_any_cluster() =>
        VirtualTime.Run(static async clock =>
        {
            string pooled = Manifest.Replace(
                "\"standbyOf\"",
                "\"pgbouncer\": { \"poolMode\": \"transaction\" }, \"standbyOf\"",
                StringComparison.Ordinal
            );
            using InMemoryCluster cluster = await UpAsync(clock, pooled);
            string leader = cluster.Patroni.Leader!;
            CommandAnswer answer = await cluster.RunAsync(SwitchoverCommand.Definition, "--yes");
            Assert.False(answer.Json.GetProperty("paused").GetBoolean());
            Assert.NotEqual(leader, cluster.Patroni.Leader);
            await cluster.RunAsync(RestartCommand.Definition, "--yes");
            Assert.True(cluster.Patroni.IsStandby);
        });

    [Fact]
    public void New_roles_are_made_only_where_the_cluster_leads_for_itself() =>
        VirtualTime.Run(static async clock =>
        {
            string more = Manifest.Replace("] } }", "] }, \"postgres\": { \"roles\": [\"app\", \"report\"] } }", StringComparison.Ordinal);
            string evenMore = more.Replace("\"report\"", "\"report\", \"audit\"", StringComparison.Ordinal);
            Assert.NotEqual(Manifest, more);
            using InMemoryCluster cluster = await UpAsync(clock);
            List<string> changes = cluster.Record();
            await cluster.SetupAsync(more);
            await cluster.DeployAsync(more);
            Assert.DoesNotContain(changes, static c => c.Contains("-objects-", StringComparison.Ordinal));

            cluster.Upstream.IsStandby = true;
            await cluster.RunAsync(PromoteCommand.Definition);
            await cluster.SetupAsync(evenMore);
            await cluster.DeployAsync(evenMore);
            Assert.Contains(changes, static c => c.Contains("-objects-", StringComparison.Ordinal));
        });

    [Fact]
    public void Two_clusters_never_take_writes() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.Failed,
                "orders still accepts writes",
                PromoteCommand.Definition,
                "--confirm",
                "orders"
            );
            Assert.Contains("'demote'", refused.Remedy, StringComparison.Ordinal);
            Assert.True(cluster.Patroni.IsStandby);
        });

    [Fact]
    public void Where_the_other_cluster_is_lost_its_name_is_typed_and_what_may_be_missing_is_said() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Upstream.Silence = "timeout expired";
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "2026-11-30 10:41:58 UTC",
                PromoteCommand.Definition,
                "--yes"
            );
            Assert.Contains("timeout expired", refused.Message, StringComparison.Ordinal);
            Assert.True(cluster.Patroni.IsStandby);
            await cluster.RunAsync(PromoteCommand.Definition, "--confirm", "orders");
            Assert.False(cluster.Patroni.IsStandby);
        });

    [Fact]
    public void A_demoted_cluster_stops_its_leader_last_and_follows() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await PrimaryAsync(clock);
            string leader = cluster.Patroni.Leader!;
            cluster.Upstream.IsStandby = true;
            List<string> running = [];
            cluster.Swarm.AfterChange += (call, name) =>
            {
                cluster.Settle();
                if (call == "update" && name.StartsWith("orders-dr_patroni", StringComparison.Ordinal))
                    running.Add(string.Join(' ', cluster.Patroni.Running));
            };
            int failovers = cluster.Patroni.Failovers;
            CommandAnswer answer = await cluster.RunAsync(DemoteCommand.Definition, "--yes");
            Assert.Equal((ExitCode.Success, "orders"), (answer.ExitCode, answer.Text("follows")));
            Assert.Equal([leader, ""], running.Distinct().Skip(1).Take(2));
            Assert.Equal(failovers, cluster.Patroni.Failovers);
            Assert.True(cluster.Patroni.IsStandby);
            Assert.Equal("upstream.orders.internal", (string?)cluster.Patroni.Dynamic["standby_cluster"]!["host"]);
            // The rest of the configuration is as it was.
            Assert.NotNull(cluster.Patroni.Dynamic["postgresql"]!["parameters"]);
        });

    [Fact]
    public void A_cluster_whose_last_writes_did_not_arrive_leads_as_before() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await PrimaryAsync(clock);
            (cluster.Upstream.IsStandby, cluster.Upstream.Ahead) = (true, -200);
            await cluster.RefusesAsync(ExitCode.TimedOut, "80 bytes", DemoteCommand.Definition, "--yes");
            cluster.Settle();
            Assert.False(cluster.Patroni.IsStandby);
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            Assert.NotNull(cluster.Patroni.Leader);
        });

    [Theory]
    [InlineData(false, null, "orders accepts writes")]
    [InlineData(true, "timeout expired", "orders could not be read (timeout expired)")]
    public void Nothing_is_stopped_for_a_cluster_that_does_not_follow(bool follows, string? silence, string words) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await PrimaryAsync(clock);
            (cluster.Upstream.IsStandby, cluster.Upstream.Silence) = (follows, silence);
            string before = cluster.Picture();
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(DemoteCommand.Definition, "--yes"));
            Assert.Contains(words, refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_cluster_that_was_lost_follows_its_successor_once_its_own_writes_are_given_up() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await PrimaryAsync(clock);
            await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "did not reach orders",
                DemoteCommand.Definition,
                "--discard-writes",
                "--yes"
            );
            Assert.False(cluster.Patroni.IsStandby);
            await cluster.RunAsync(DemoteCommand.Definition, "--discard-writes", "--confirm", "orders-dr");
            Assert.True(cluster.Patroni.IsStandby);
        });

    [LongFact]
    public void A_cluster_that_follows_an_archive_is_promoted_once_it_has_replayed_it_and_the_others_name_is_typed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock, FromBucket);
            cluster.Upstream.Archived = InMemoryUpstream.End + (1 << 24);
            await cluster.RefusesAsync(ExitCode.TimedOut, "16777216 bytes", PromoteCommand.Definition, "--confirm", "orders");
            cluster.Upstream.Archived = InMemoryUpstream.End;
            await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "still accepts writes. The last replicated transaction was committed at 2026-11-30 10:41:58 UTC",
                PromoteCommand.Definition,
                "--yes"
            );
            Assert.True(cluster.Patroni.IsStandby);
            await cluster.RunAsync(PromoteCommand.Definition, "--confirm", "orders");
            Assert.False(cluster.Patroni.IsStandby);
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "only a repository", DemoteCommand.Definition, "--yes");
        });

    [Fact]
    public void Without_the_secrets_of_the_cluster_that_it_follows_nothing_is_made() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.SetupAsync(Manifest));
            Assert.Equal(ExitCode.PreconditionMissing, refused.ExitCode);
            Assert.Contains("tls/ca.key", refused.Remedy, StringComparison.Ordinal);
            Assert.DoesNotContain(cluster.Swarm.Names, static n => n.Contains("orders", StringComparison.Ordinal));
        });
}
