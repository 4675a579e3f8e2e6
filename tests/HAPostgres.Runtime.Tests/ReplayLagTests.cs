using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Leaders;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ReplayLagTests
{
    [Theory]
    [InlineData(""" "lag": 8, "receive_lag": 8, "replay_lag": 160 """, 160L, 8L)]
    [InlineData(""" "lag": 8, "receive_lag": "unknown", "replay_lag": 8 """, 8L, 8L)]
    [InlineData(""" "lag": 8, "replay_lag": "unknown" """, 8L, 8L)] // A member with an older Patroni, during an update.
    [InlineData(""" "lag": 8 """, 8L, 8L)]
    [InlineData(""" "lag": "unknown", "replay_lag": "unknown" """, null, null)]
    public void Lag_is_the_WAL_that_is_not_replayed(string fields, long? lag, long? receiveLag)
    {
        MemberView member = ClusterView.Parse($$"""{ "members": [{ "name": "b", {{fields}} }] }""").Members[0];
        Assert.Equal((lag, receiveLag), (member.Lag, member.ReceiveLag));
    }

    [Fact]
    public void A_failover_selects_the_replica_that_has_received_the_most()
    {
        MemberView replayed = new("patroni-b", "replica", "running", 1, 8, false);
        MemberView received = new("patroni-c", "replica", "running", 1, 160, false) { ReceiveLag = 0 };
        Assert.Equal(received, Failover.Best(Example.Topology, new([replayed, received], false), ReceivedWal.None));
    }

    [Fact]
    public void Status_shows_both_lags() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Block("patroni-b");
            JsonElement members = (await cluster.RunAsync(StatusCommand.Definition)).Json.GetProperty("members");
            JsonElement blocked = Find(members.EnumerateArray(), "name", "patroni-b");
            Assert.Equal((160 << 20, 0), (blocked.GetProperty("lagBytes").GetInt32(), blocked.GetProperty("receiveLagBytes").GetInt32()));
        });

    [Fact]
    public void Doctor_and_verify_name_the_session_that_blocks_replay_and_a_paused_replay() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Block("patroni-b");
            cluster.Patroni.Work.Paused.Add("patroni-c");
            const string Blocked = "blocked by a transaction of role report in database shop (process 100, running for 2 min 5 s)";

            JsonElement[] findings = [.. (await cluster.RunAsync(DoctorCommand.Definition)).Json.EnumerateArray()];
            Assert.Contains(Blocked, $"{Find(findings, "id", "replay-blocked")}", StringComparison.Ordinal);
            Assert.Contains("patroni-c", $"{Find(findings, "id", "replay-paused")}", StringComparison.Ordinal);

            JsonElement checks = (await cluster.RunAsync(VerifyCommand.Definition)).Json.GetProperty("checks");
            JsonElement lag = Find(checks.EnumerateArray(), "name", "lag");
            Assert.False(lag.GetProperty("passed").GetBoolean());
            Assert.Contains(Blocked, $"{lag}", StringComparison.Ordinal);
        });

    [Fact]
    public void Doctor_reports_a_member_whose_sessions_cannot_be_read() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Work.Unreadable.Add("patroni-b");
            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);
            Assert.Contains("could not read the sessions on patroni-b", $"{answer.Json}", StringComparison.Ordinal);
        });

    [Fact]
    public void Control_characters_in_names_are_escaped() =>
        Assert.Equal(
            @"a dump of role a\u001b[2J in database b\u000ac (process 7, running for 1 h 1 min)",
            $"{new WorkSession(7, WorkKind.Dump, "a\e[2J", "b\nc", "1", 3660, false)}"
        );

    private static JsonElement Find(IEnumerable<JsonElement> items, string property, string value) =>
        items.Single(i => i.GetProperty(property).GetString() == value);
}
