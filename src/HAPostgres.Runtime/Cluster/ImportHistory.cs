using static System.FormattableString;

namespace HAPostgres.Runtime.Cluster;

/// <summary>The finished imports. With this list, importFrom can stay in the manifest without starting another import.</summary>
internal sealed class ImportHistory(CommandContext context)
{
    private readonly StoredList<string> _finished = new(context, "imports");

    /// <summary>Identifies an import in records and messages.</summary>
    public static string Describe(ImportTopology import) =>
        string.Join(", ", import.Databases.Select(static d => d.Name == d.SourceName ? d.Name : $"{d.SourceName} as {d.Name}"))
        + Invariant($" from {import.User}@{import.Host}:{import.Port}");

    /// <summary>Whether the manifest describes an import that has not been finished.</summary>
    public async Task<bool> IsPendingAsync(CancellationToken cancel) =>
        context.Topology.ImportFrom is { } import && !(await _finished.ReadAsync(cancel)).Contains(Describe(import));

    public Task AddAsync(CancellationToken cancel) =>
        _finished.ChangeAsync(all => all.Union([Describe(context.Topology.ImportFrom!)]), cancel);
}
