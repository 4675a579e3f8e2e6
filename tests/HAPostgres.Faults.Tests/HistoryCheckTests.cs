using HAPostgres.Cluster;
using HAPostgres.Faults.Histories;
using Xunit;

namespace HAPostgres.Faults;

/// <summary>Histories that are known to be right or wrong. Lists are 1 and 2.</summary>
public class HistoryCheckTests
{
    [Fact]
    public void One_after_the_other_is_serializable() =>
        Accepts([Done("a", new Append(1, 10)), Done("b", Read(1, 10), new Append(1, 11)), Done("c", Read(1, 10, 11))], [10, 11]);

    [Fact]
    public void A_read_may_come_before_a_write_that_was_acknowledged_earlier() =>
        Accepts([Done("a", new Append(1, 10)), Done("b", Read(1))], [10]);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_an_answer_a_transaction_may_be_committed_or_not(bool committed) =>
        Accepts([Without("a", Outcome.Unknown, new Append(1, 10), new Append(2, 20))], committed ? [10] : [], committed ? [20] : []);

    [Fact]
    public void A_transaction_reads_what_it_appended_itself() =>
        Accepts([Done("a", new Append(1, 10), Read(1, 10), new Append(1, 11), Read(1, 10, 11))], [10, 11]);

    [Fact]
    public void A_lost_item_is_found() => Refuses("list 1 lost 10 of a", [Done("a", new Append(1, 10))], []);

    [Fact]
    public void An_item_that_was_refused_and_is_there_is_found() =>
        Refuses("list 1 has 10 of a, which was rejected", [Without("a", Outcome.Refused, new Append(1, 10))], [10]);

    [Fact]
    public void An_item_that_nobody_appended_is_found() => Refuses("list 1 has 10, which no client appended", [], [10]);

    [Fact]
    public void An_item_that_is_there_twice_is_found() => Refuses("list 1 has 10 2 times", [Done("a", new Append(1, 10))], [10, 10]);

    [Fact]
    public void Half_a_transaction_is_found() =>
        Refuses("only a part of a", [Without("a", Outcome.Unknown, new Append(1, 10), new Append(2, 20))], [10]);

    [Fact]
    public void A_read_of_what_was_rolled_back_is_found() =>
        Refuses("b read [10] of list 1", [Without("a", Outcome.Refused, new Append(1, 10)), Done("b", Read(1, 10))], []);

    [Fact]
    public void A_read_in_another_order_is_found() =>
        Refuses("c read [11]", [Done("a", new Append(1, 10)), Done("b", new Append(1, 11)), Done("c", Read(1, 11))], [10, 11]);

    /// <summary>Each read before the other's write: what snapshot isolation allows and serializable does not.</summary>
    [Fact]
    public void Write_skew_is_found() =>
        Refuses("serialization anomaly", [Done("a", Read(1), new Append(2, 20)), Done("b", Read(2), new Append(1, 10))], [10], [20]);

    [Fact]
    public void Half_a_transaction_that_was_read_is_found() =>
        Refuses("serialization anomaly", [Done("a", new Append(1, 10), new Append(2, 20)), Done("b", Read(1, 10), Read(2))], [10], [20]);

    /// <summary>Two readers see two writes in different orders.</summary>
    [Fact]
    public void A_long_fork_is_found() =>
        Refuses(
            "serialization anomaly",
            [Done("a", new Append(1, 10)), Done("b", new Append(2, 20)), Done("c", Read(1, 10), Read(2)), Done("d", Read(1), Read(2, 20))],
            [10],
            [20]
        );

    [Fact]
    public void Those_that_wait_for_each_other_are_named_alone()
    {
        string wrong = Assert.Single(
            HistoryCheck.Of(
                [
                    Done("before", new Append(1, 10)),
                    Done("a", Read(1, 10), new Append(2, 20)),
                    Done("b", Read(2), new Append(1, 11)),
                    Done("after", Read(1, 10, 11), Read(2, 20)),
                ],
                End([10, 11], [20])
            )
        );

        Assert.True(
            wrong.EndsWith(": a -> b -> a", StringComparison.Ordinal) || wrong.EndsWith(": b -> a -> b", StringComparison.Ordinal),
            wrong
        );
    }

    private static void Accepts(ListTransaction[] history, params long[][] lists) => Assert.Empty(HistoryCheck.Of(history, End(lists)));

    private static void Refuses(string because, ListTransaction[] history, params long[][] lists) =>
        Assert.Contains(HistoryCheck.Of(history, End(lists)), w => w.Contains(because, StringComparison.Ordinal));

    private static Dictionary<long, IReadOnlyList<long>> End(params long[][] lists) =>
        lists.Index().ToDictionary(static l => l.Index + 1L, static l => (IReadOnlyList<long>)l.Item);

    private static ReadList Read(long list, params long[] items) => new(list, items);

    private static ListTransaction Done(string name, params ListOperation[] operations) => Without(name, Outcome.Acknowledged, operations);

    private static ListTransaction Without(string name, Outcome outcome, params ListOperation[] operations) =>
        new(name, outcome, operations);
}
