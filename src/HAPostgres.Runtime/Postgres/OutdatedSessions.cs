using HAPostgres.Objects;

namespace HAPostgres.Runtime.Postgres;

/// <summary>The sessions that must end before a change of roles and databases applies to all clients. See postgres/sessions.py.</summary>
internal sealed record OutdatedSessions(
    string[] RevokedRoles,
    string[] RestrictedDatabases,
    string[] ChangedRoles,
    string[] ChangedDatabases
)
{
    /// <param name="found">The objects before the steps. A new role or database has no sessions.</param>
    public static OutdatedSessions Of(IEnumerable<ObjectStep> steps, IReadOnlyDictionary<ItemKey, string> found)
    {
        ObjectStep[] changes = [.. steps.Where(s => s.From is not null || found.ContainsKey(s.Key.Whole))];
        return new(
            Names(ItemKey.Role, static s => (s.Key.What, s.To) is (ItemKey.Access or "replication", null) or ("login" or "password", "no")),
            Names(ItemKey.Database, static s => s is { Key.What: "owner" or "open to every role" } or { Key.Detail: "CONNECT", To: null }),
            // A session keeps a role that it has switched to.
            Names(ItemKey.Role, static s => IsSetting(s) || s is { Key.What: "memberOf", To: null }),
            Names(ItemKey.Database, IsSetting)
        );

        string[] Names(string kind, Func<ObjectStep, bool> ends) =>
            [.. changes.Where(s => s.Key.Kind == kind && ends(s)).Select(static s => s.Key.Name).Distinct()];

        static bool IsSetting(ObjectStep step) => step.Key.What.StartsWith("setting ", StringComparison.Ordinal);
    }

    /// <summary>If an SQL file changes columns, the statements that the poolers have prepared on shared connections fail.</summary>
    public static bool NeedPoolerRestart(
        ClusterTopology topology,
        IEnumerable<ObjectStep> steps,
        IReadOnlyDictionary<ItemKey, string> found
    ) =>
        steps.Any(s => DatabaseFiles.IsFile(s.Key) && found.ContainsKey(s.Key.Whole))
        && topology.Postgres.Roles.Any(r => topology.PoolModeOf(r.Name) != PoolMode.Session);
}
