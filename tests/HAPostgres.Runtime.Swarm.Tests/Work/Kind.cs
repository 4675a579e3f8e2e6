namespace HAPostgres.Cluster.Work;

/// <summary>A kind of work that a client does.</summary>
/// <param name="Expected">The outcome on a plain server.</param>
/// <param name="Run">Does the work and describes the outcome.</param>
/// <param name="Writes">Whether the work needs a server that accepts writes.</param>
internal sealed record Kind(string Name, string Expected, Func<Target, Task<string>> Run, bool Writes = false);
