using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.DatabaseRestore;

/// <summary>A restored or replaced database. <c>--replace</c> and <c>--discard</c> accept no other database.</summary>
/// <param name="Of">The name of the database that it is a version of.</param>
/// <param name="Target">Null if it was replaced.</param>
internal sealed record KeptDatabase(long Oid, string Name, string Of, RestoreTarget? Target)
{
    public static StoredList<KeptDatabase> Records(CommandContext context) => new(context, "copies");

    public bool IsAmong(IEnumerable<LiveDatabase> live) => live.Any(d => (d.Oid, d.Name) == (Oid, Name));
}
