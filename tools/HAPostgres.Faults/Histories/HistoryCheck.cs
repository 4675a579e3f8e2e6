using HAPostgres.Cluster;

namespace HAPostgres.Faults.Histories;

/// <summary>
/// Whether a history of transactions that append to lists and read them is serializable, and whether the lists have what was acknowledged.
/// </summary>
/// <remarks>
/// An item is appended once, so a list tells the order of its writers, and a read tells after which of them it came (Kingsbury and Alvaro,
/// "Elle", VLDB 2020). Transactions that depend on each other in a circle have no order in which one after the other gives these results.
/// </remarks>
internal static class HistoryCheck
{
    /// <param name="end">All lists as they are when every client has stopped.</param>
    /// <returns>What is wrong; nothing where the history is serializable.</returns>
    public static IReadOnlyList<string> Of(IReadOnlyCollection<ListTransaction> history, IReadOnlyDictionary<long, IReadOnlyList<long>> end)
    {
        Dictionary<long, ListTransaction> writers = history
            .SelectMany(static t => t.Appends, static (t, a) => (a.Item, Transaction: t))
            .ToDictionary(static w => w.Item, static w => w.Transaction);
        string[] wrong = [.. Lists(writers, end), .. history.SelectMany(t => Appends(t, end))];
        if (wrong is not [])
            return wrong;

        // An answer may be lost, and the transaction committed all the same: then its items are there.
        ListTransaction[] committed =
        [
            .. history.Where(t => t.Outcome == Outcome.Acknowledged || (t.Outcome == Outcome.Unknown && t.Appends.Any(a => Has(end, a)))),
        ];
        wrong = [.. committed.SelectMany(t => Reads(t, end))];
        return wrong is not [] ? wrong
            : Circle(Dependencies(committed, writers, end)) is { } circle
                ? [$"serialization anomaly: {string.Join(" -> ", circle.Select(static t => t.Name))}"]
            : [];
    }

    private static IEnumerable<string> Lists(Dictionary<long, ListTransaction> writers, IReadOnlyDictionary<long, IReadOnlyList<long>> end)
    {
        foreach ((long list, IReadOnlyList<long> items) in end)
        {
            foreach (IGrouping<long, long> item in items.GroupBy(static i => i))
            {
                if (!writers.TryGetValue(item.Key, out ListTransaction? writer))
                    yield return $"list {list} has {item.Key}, which no client appended";
                else if (writer.Outcome is Outcome.Refused or Outcome.NotSent)
                    yield return $"list {list} has {item.Key} of {writer.Name}, which was rejected";
                if (item.Count() > 1)
                    yield return $"list {list} has {item.Key} {item.Count()} times";
            }
        }
    }

    private static IEnumerable<string> Appends(ListTransaction transaction, IReadOnlyDictionary<long, IReadOnlyList<long>> end)
    {
        Append[] missing = [.. transaction.Appends.Where(a => !Has(end, a))];
        if (transaction.Outcome == Outcome.Acknowledged)
            return missing.Select(a => $"list {a.List} lost {a.Item} of {transaction.Name}, which was acknowledged");
        return transaction.Outcome == Outcome.Unknown && missing.Length > 0 && missing.Length < transaction.Appends.Count()
            ? [$"only a part of {transaction.Name} was committed"]
            : [];
    }

    /// <summary>Lists only grow, so what was read is how the list begins.</summary>
    private static IEnumerable<string> Reads(ListTransaction transaction, IReadOnlyDictionary<long, IReadOnlyList<long>> end) =>
        transaction
            .Operations.OfType<ReadList>()
            .Where(r => !ItemsOf(end, r.List).Take(r.Items.Count).SequenceEqual(r.Items))
            .Select(r => $"{transaction.Name} read [{string.Join(", ", r.Items)}] of list {r.List}, which never had that content");

    /// <summary>Each transaction with those that come before it in any order that gives the same results.</summary>
    private static Dictionary<ListTransaction, HashSet<ListTransaction>> Dependencies(
        ListTransaction[] committed,
        Dictionary<long, ListTransaction> writers,
        IReadOnlyDictionary<long, IReadOnlyList<long>> end
    )
    {
        Dictionary<ListTransaction, HashSet<ListTransaction>> before = committed.ToDictionary(
            static t => t,
            static _ => new HashSet<ListTransaction>(ReferenceEqualityComparer.Instance),
            (IEqualityComparer<ListTransaction>)ReferenceEqualityComparer.Instance
        );
        foreach (IReadOnlyList<long> items in end.Values)
        {
            foreach ((long earlier, long later) in items.Zip(items.Skip(1)))
                Add(writers[earlier], writers[later]);
        }
        foreach (ListTransaction reader in committed)
        {
            foreach (ReadList read in reader.Operations.OfType<ReadList>())
            {
                IReadOnlyList<long> items = ItemsOf(end, read.List);
                if (read.Items is [.., var last])
                    Add(writers[last], reader);
                // It did not see the next one.
                if (items.Count > read.Items.Count)
                    Add(reader, writers[items[read.Items.Count]]);
            }
        }
        return before;

        void Add(ListTransaction earlier, ListTransaction later)
        {
            if (!ReferenceEquals(earlier, later))
                before[later].Add(earlier);
        }
    }

    /// <summary>Takes away whoever waits for nobody, until nobody is left: those that stay wait for each other.</summary>
    private static List<ListTransaction>? Circle(Dictionary<ListTransaction, HashSet<ListTransaction>> before)
    {
        while (before.Where(static t => t.Value.Count == 0).Select(static t => t.Key).ToArray() is { Length: > 0 } free)
        {
            foreach (ListTransaction transaction in free)
                before.Remove(transaction);
            foreach (HashSet<ListTransaction> others in before.Values)
                others.ExceptWith(free);
        }
        if (before.Count == 0)
            return null;
        List<ListTransaction> way = [before.Keys.First()];
        while (true)
        {
            ListTransaction next = before[way[^1]].First();
            int begin = way.FindIndex(t => ReferenceEquals(t, next));
            way.Add(next);
            if (begin >= 0)
                return [.. way.Skip(begin).Reverse()];
        }
    }

    private static bool Has(IReadOnlyDictionary<long, IReadOnlyList<long>> end, Append append) =>
        ItemsOf(end, append.List).Contains(append.Item);

    private static IReadOnlyList<long> ItemsOf(IReadOnlyDictionary<long, IReadOnlyList<long>> end, long list) =>
        end.TryGetValue(list, out IReadOnlyList<long>? items) ? items : [];
}
