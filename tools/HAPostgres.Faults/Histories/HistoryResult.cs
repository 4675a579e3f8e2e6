namespace HAPostgres.Faults.Histories;

/// <param name="Transactions">Those of the leader that were acknowledged.</param>
/// <param name="Wrong">Why they are not serializable, or what the lists have not; nothing where all is well.</param>
/// <param name="WrongWithReplicas">The same with the reads from replicas, which promise less.</param>
internal sealed record HistoryResult(int Transactions, IReadOnlyList<string> Wrong, IReadOnlyList<string> WrongWithReplicas);
