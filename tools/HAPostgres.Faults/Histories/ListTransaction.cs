using HAPostgres.Cluster;

namespace HAPostgres.Faults.Histories;

/// <summary>What a transaction did to one list.</summary>
internal abstract record ListOperation(long List);

/// <param name="Item">No other transaction ever appends the same.</param>
internal sealed record Append(long List, long Item) : ListOperation(List);

/// <param name="Items">As the server answered, in their order.</param>
internal sealed record ReadList(long List, IReadOnlyList<long> Items) : ListOperation(List);

/// <summary>A transaction as its client knows it.</summary>
/// <param name="Operations">Those that were sent; a read is there once it was answered.</param>
internal sealed record ListTransaction(string Name, Outcome Outcome, IReadOnlyList<ListOperation> Operations)
{
    public IEnumerable<Append> Appends => Operations.OfType<Append>();
}
