using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <param name="IsPending">Whether no deployment has applied it yet. A rollback and a major upgrade do not change roles.</param>
internal sealed record Revocation(ItemKey Key, bool IsPending);

/// <summary>The roles, memberships and privileges that have left the manifest. A restore revokes them again.</summary>
internal sealed class Revocations(CommandContext context)
{
    /// <summary>The newest entries that fit into a Swarm config.</summary>
    private const int MaxCount = 1500;

    private readonly StoredList<Revocation> _stored = new(context, "revoked");

    public Task<IReadOnlyList<Revocation>> ReadAsync(CancellationToken cancel) => _stored.ReadAsync(cancel);

    /// <summary>Records the access that the context's topology no longer declares.</summary>
    public Task AddAsync(IEnumerable<ClusterTopology> deployed, CancellationToken cancel) =>
        AddAsync(KeysOf(context.Topology, deployed).Select(static key => new Revocation(key, IsPending: true)), cancel);

    public Task AddAsync(IEnumerable<Revocation> added, CancellationToken cancel) =>
        ChangeAsync(all => all.ExceptBy(added.Select(static r => r.Key), static r => r.Key).Concat(added).TakeLast(MaxCount), cancel);

    /// <summary>Call this after the roles and databases have been deployed. It forgets what the manifest declares again.</summary>
    public Task CompleteAsync(CancellationToken cancel) =>
        ChangeAsync(
            all =>
                all.IntersectBy(KeysOf(context.Topology, Declaring(context.Topology, all)), static r => r.Key)
                    .Select(static r => r with { IsPending = false }),
            cancel
        );

    /// <returns>
    /// A topology that still declares the revoked access, for <see cref="ObjectSteps.Removed"/>; none if there is no such access.
    /// </returns>
    public static ClusterTopology[] Declaring(ClusterTopology topology, IEnumerable<Revocation> revocations)
    {
        ILookup<ItemKey, ItemKey> keys = revocations.Select(static r => r.Key).ToLookup(static k => k.Whole);
        if (keys.Count == 0)
            return [];
        var roles =
            from role in keys
            where role.Key.Kind == ItemKey.Role
            select new RoleTopology
            {
                Name = role.Key.Name,
                CreateDatabase = false,
                ConnectionLimit = null,
                CreateRole = role.Any(static k => k.What == "createRole"),
                Replication = role.Any(static k => k.What == "replication"),
                MemberOf = role.Where(static k => k.What == "memberOf").Select(static k => k.Detail).ToEquatableArray(),
            };
        var databases = topology.Postgres.Databases.Select(d =>
            d with
            {
                Grants = keys[new(ItemKey.Database, d.Name, "")].Select(GrantOf).OfType<GrantTopology>().ToEquatableArray(),
            }
        );
        return
        [
            topology with
            {
                Postgres = topology.Postgres with { Roles = roles.ToEquatableArray(), Databases = databases.ToEquatableArray() },
            },
        ];
    }

    private static IEnumerable<ItemKey> KeysOf(ClusterTopology wanted, IEnumerable<ClusterTopology> deployed) =>
        ObjectSteps
            .Removed(wanted, deployed)
            .Select(static i => i.Key)
            .Where(static k => k.What is ItemKey.Access or "memberOf" or "createRole" or "replication" || GrantOf(k) is not null);

    /// <summary>A grant implies the privilege to connect, and the privileges on later tables, so their keys are not stored.</summary>
    private static GrantTopology? GrantOf(ItemKey key) =>
        key.What.Split(' ') is ["rights", "of", var role, "in", var schema] && !key.Detail.Contains(' ', StringComparison.Ordinal)
            ? new(role, schema) { Privileges = key.Detail == "USAGE" ? default : EquatableArray.Of(key.Detail) }
            : null;

    private async Task ChangeAsync(Func<IReadOnlyList<Revocation>, IEnumerable<Revocation>> change, CancellationToken cancel)
    {
        IReadOnlyList<Revocation> stored = await ReadAsync(cancel);
        if (!change(stored).SequenceEqual(stored))
            await _stored.ChangeAsync(change, cancel);
    }
}
