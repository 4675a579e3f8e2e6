using System.Text.Json.Nodes;
using HAPostgres.Parameters;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Planning;

/// <summary>What an edit of the dynamic configuration means: most of it is a reload, some of it restarts PostgreSQL.</summary>
internal static class SettingChanges
{
    public const string Parameters = "postgresql.parameters.";

    /// <param name="restart">What the restart of a member causes, or of all of them.</param>
    public static IReadOnlyList<Change> Of(
        ClusterTopology topology,
        ClusterState basis,
        JsonObject wanted,
        Func<string?, Effect> restart
    ) =>
        [
            .. basis.Dynamic.IsSeen(out JsonObject? current, out _) ? Edited(topology, current, wanted, restart) : [],
            .. Altered(topology, basis, restart),
        ];

    private static IEnumerable<Change> Edited(
        ClusterTopology topology,
        JsonObject current,
        JsonObject wanted,
        Func<string?, Effect> restart
    )
    {
        JsonObject patch = DynamicConfiguration.Difference(wanted, current);
        return DynamicConfiguration
            .Leaves(patch)
            .Select(path => new Change(
                Subject.Setting,
                NameOf(path),
                "",
                DynamicConfiguration.At(current, path),
                DynamicConfiguration.At(patch, path),
                NeedsRestart(topology, path) ? restart(null) : Effect.Reload
            )
            {
                Path = path,
            });
    }

    // It outranks what all members share, on one member alone: always somebody's hand.
    private static IEnumerable<Change> Altered(ClusterTopology topology, ClusterState cluster, Func<string?, Effect> restart) =>
        !cluster.Settings.IsSeen(out ServerSettings? seen, out _)
            ? []
            : from member in seen.Members.OrderBy(static m => m.Key, StringComparer.Ordinal)
            from setting in member.Value.Where(static s => s.Value.Altered).OrderBy(static s => s.Key, StringComparer.Ordinal)
            select new Change(
                Subject.Setting,
                setting.Key,
                $"by ALTER SYSTEM on {member.Key}",
                setting.Value.Value,
                null,
                NeedsRestart(topology, Parameters + setting.Key) ? restart(member.Key) : Effect.Reload,
                ByHand: true
            );

    /// <param name="path">Of the dynamic configuration.</param>
    public static string NameOf(string path) =>
        path.Split('.', 2) switch
        {
            _ when path.StartsWith(Parameters, StringComparison.Ordinal) => path[Parameters.Length..],
            ["hapostgres_silence"] => "patroni leaderSilenceTimeout (ms)",
            [DynamicConfiguration.LocalEtcd, var member] => $"local etcd member of {member}",
            [DynamicConfiguration.PoolDatabases, var database] => $"pools of database {database}",
            [DynamicConfiguration.PoolUsers, var role] => $"pools of role {role}",
            _ => $"patroni {path}",
        };

    /// <summary>Whether PostgreSQL takes it over only when it starts.</summary>
    /// <inheritdoc cref="NameOf"/>
    public static bool NeedsRestart(ClusterTopology topology, string path) =>
        path.StartsWith(Parameters, StringComparison.Ordinal)
        && ParameterCatalog.Of(topology.Postgres.Version)?.Find(path[Parameters.Length..])?.Context
            is ParameterContext.Postmaster
                or ParameterContext.Internal;
}
