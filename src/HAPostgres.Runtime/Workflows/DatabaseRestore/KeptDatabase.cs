using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>A restored or replaced database. <c>--replace</c> and <c>--discard</c> accept no other database.</summary>
/// <param name="Of">The name of the database that it is a version of.</param>
/// <param name="Target">Null if it was replaced.</param>
internal sealed record KeptDatabase(long Oid, string Name, string Of, RestoreTarget? Target)
{
    public Difference[] Differences { get; init; } = [];

    public static StoredList<KeptDatabase> Records(CommandContext context) => new(context, "copies");

    /// <summary>Records this database, and forgets those that are gone.</summary>
    public Task RecordAsync(CommandContext context, LiveDatabase[] live, CancellationToken cancel) =>
        Records(context)
            .ChangeAsync(
                all =>
                    all.Where(k => k.IsAmong(live) && (k.Oid, k.Name) != (Oid, Name))
                        .Append(this)
                        .Select(k =>
                            k with
                            {
                                Differences = Difference.Abridge(k.Differences, Difference.RecordedBytes / (all.Count + 1)),
                            }
                        ),
                cancel
            );

    public bool IsAmong(IEnumerable<LiveDatabase> live) => live.Any(d => (d.Oid, d.Name) == (Oid, Name));
}
