using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Status.Doctor;

/// <summary>Reports connection limits of the leader that are reached or nearly reached.</summary>
internal static class ConnectionFindings
{
    /// <summary>The same threshold as in the alert ConnectionsNearLimit.</summary>
    private const double Near = 0.9;

    public static IEnumerable<Finding> Of(IEnumerable<ConnectionUse> uses) =>
        uses.Where(static use => IsFull(use) || use.Used > Near * use.Limit)
            .Select(static use => use.Scope == "server" ? OfServer(use) : OfObject(use));

    private static bool IsFull(ConnectionUse use) => use.Used >= use.Limit - use.Reserved;

    private static Finding OfServer(ConnectionUse use) =>
        new(
            IsFull(use) ? Severity.Problem : Severity.Warning,
            "the leader",
            $"uses {use.Used} of {use.Limit} connections (max_connections), {use.Reserved} of which are reserved"
                + (IsFull(use) ? ", so new application connections are rejected" : ""),
            "pg_stat_activity shows which roles hold them. Close unused sessions, move direct clients to the pooler, or raise "
                + "max_connections in postgres.parameters (docs/sizing.md)."
        );

    private static Finding OfObject(ConnectionUse use) =>
        Finding.Warning(
            $"{use.Scope} {use.Name}",
            $"uses {use.Used} of {use.Limit} connections (its connection limit)",
            $"At the limit, PostgreSQL rejects direct connections. Close unused sessions, or raise the {use.Scope}'s connectionLimit."
        );
}
