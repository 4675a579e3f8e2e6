using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Status;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Positions in the WAL mean nothing without the timelines that lead there.</summary>
public class TimelineHistoryTests
{
    private static readonly ClusterTopology s_standby = Example.Topology with
    {
        StandbyOf = new StandbyTopology
        {
            Cluster = "orders",
            Hosts = EquatableArray.Of("db1.example"),
            Port = 5000,
        },
    };

    /// <param name="own">Timeline, position, and the timelines that were left.</param>
    [Theory]
    [InlineData("1 0/300", "1 0/300", true)]
    [InlineData("1 0/300", "1 0/200", true)] // The other one was asked first.
    [InlineData("1 0/200", "2 0/300 1@0/200", true)] // A failover, which it will follow to the new timeline.
    [InlineData("1 0/201", "2 0/300 1@0/200", false)] // One byte that the other cluster has given up.
    [InlineData("1 0/300", "3 0/250 1@0/200 2@0/210", false)]
    [InlineData("2 0/300 1@0/200", "2 0/300 1@0/200", true)]
    [InlineData("2 0/300 1@0/200", "3 0/400 1@0/200 2@0/300", true)]
    [InlineData("2 0/300 1@0/200", "3 0/400 1@0/200 2@0/2FF", false)]
    [InlineData("2 0/300 1@0/200", "3 0/400 1@0/200", false)] // Restored to where timeline 2 began.
    [InlineData("2 0/300 1@0/200", "2 0/300 1@0/100", false)] // Both were promoted: the number alone is the same.
    [InlineData("2 0/300 1@0/200", "1 0/300", false)] // This one was promoted, and the other one not.
    [InlineData("2 1/0 1@0/200", "2 0/FFFFFFFF 1@0/200", true)]
    public void A_standby_cluster_follows_while_all_that_it_has_is_in_the_others_history(string own, string other, bool follows)
    {
        FollowedHistory history = new("orders", At(own), At(other));
        Assert.Equal(follows, history.Follows);

        Observation<FollowedHistory> look = Observation.Seen(history);
        Check check = CheckOf(look);
        Assert.Equal((follows, !follows), (check.Passed, check.Detail.Contains("'demote --discard-writes'", StringComparison.Ordinal)));
        Assert.Equal(
            follows ? 0 : 1,
            Findings(look).Count(static f => f.Remedy.Contains("'demote --discard-writes'", StringComparison.Ordinal))
        );
        StandbyStatus status = Assert.Single(Report(look).Standby.Need("the history", ""));
        Assert.Equal(("orders", follows), (status.Follows, status.OnItsHistory));
    }

    [Fact]
    public void Another_database_cluster_of_the_same_name_is_not_followed()
    {
        FollowedHistory history = new("orders", At("1 0/200"), At("1 0/300") with { System = "another" });
        Assert.False(history.Follows);
        Assert.Contains("system identifier", $"{history}", StringComparison.Ordinal);
    }

    [Fact]
    public void What_could_not_be_compared_is_not_in_order()
    {
        Observation<FollowedHistory> look = Observation.NotSeen<FollowedHistory>("timeout expired");
        Assert.False(CheckOf(look).Passed);
        Assert.Contains(Findings(look), static f => f.What.EndsWith("history: timeout expired", StringComparison.Ordinal));
        StatusReport report = Report(look);
        Assert.False(report.Standby.IsSeen(out _, out _));
        Assert.Contains("the primary cluster's timeline history: timeout expired", report.Gaps);
    }

    [Fact]
    public void A_cluster_that_follows_none_is_not_asked()
    {
        Assert.DoesNotContain(Findings(Observation.NotYet<FollowedHistory>()), static f =>
            f.What.Contains("history", StringComparison.Ordinal)
        );
        Assert.Empty(Report(Observation.NotYet<FollowedHistory>()).Standby.Need("the history", ""));
    }

    /// <summary>A restore archives the history of its timeline first, and WAL files later.</summary>
    [Theory]
    [InlineData("000000010000000000000005", "1", "", 0x5000000)]
    [InlineData("000000010000000000000005", "2", "1@0/5003830", 0x5000000)]
    [InlineData("000000010000000000000009", "2", "1@0/5003830", 0x5003830)]
    [InlineData("000000020000000100000002", "2", "1@0/5003830", 0x102000000)]
    public void An_archive_ends_where_its_newest_timeline_does(string newest, string timeline, string past, long end) =>
        Assert.Equal(end, UpstreamArchive.Position("1", new ArchivedWal("upstream", newest, newest), History(timeline, past)).Bytes);

    private static WalPosition At(string text)
    {
        string[] words = text.Split(' ', 3);
        return new(true, "1", History(words[0], words.ElementAtOrDefault(2) ?? ""), Bytes(words[1]), "");
    }

    private static TimelineHistory History(string timeline, string past) =>
        TimelineHistory.Of(
            Convert.ToInt64(timeline, 10),
            new(
                past.Split([' ', '@'], StringSplitOptions.RemoveEmptyEntries)
                    .Chunk(2)
                    .ToDictionary(static p => Convert.ToInt64(p[0], 10), static p => Bytes(p[1]))
            )
        );

    private static long Bytes(string position) =>
        position.Split('/').Aggregate(0L, static (high, low) => (high << 32) + Convert.ToInt64(low, 16));

    private static ClusterState State(Observation<FollowedHistory> look) =>
        new() { Members = Observation.NotSeen<Cluster.ClusterView>("no answer"), History = look };

    private static IReadOnlyList<Finding> Findings(Observation<FollowedHistory> look) =>
        [.. Diagnosis.Findings.Of(s_standby, State(look)).Where(static f => f.Cause is null)];

    private static Check CheckOf(Observation<FollowedHistory> look) =>
        Checklist.Of(s_standby, State(look)).Single(static c => c.Name == "history of orders");

    private static StatusReport Report(Observation<FollowedHistory> look) => StatusReport.Of(s_standby, State(look));
}
