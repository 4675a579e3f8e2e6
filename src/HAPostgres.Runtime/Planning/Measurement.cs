namespace HAPostgres.Runtime.Planning;

/// <summary>The result of a probe that asks several hosts.</summary>
/// <param name="Unseen">What could not be read on the other hosts, each with its reason.</param>
internal sealed record Measurement<T>(IReadOnlyList<T> Rows, IReadOnlyList<string> Unseen);
