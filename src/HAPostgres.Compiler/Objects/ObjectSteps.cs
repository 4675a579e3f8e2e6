using HAPostgres.Parameters;

namespace HAPostgres.Objects;

/// <summary>From the catalogue and the manifest to what is left to do. What the manifest does not speak of stays as it is.</summary>
internal static class ObjectSteps
{
    /// <param name="deployed">What was deployed last; of it goes what the manifest said, and says no more.</param>
    /// <param name="found">What the server has of the roles and databases of the manifest.</param>
    public static IReadOnlyList<ObjectStep> Of(
        ClusterTopology wanted,
        IEnumerable<ClusterTopology> deployed,
        IReadOnlyDictionary<ItemKey, string> found
    ) =>
        [
            .. Removed(wanted, deployed)
                .Where(i => found.ContainsKey(i.Key))
                .Select(i => new ObjectStep(i.Key, found[i.Key], null, i.Database, i.Unset!)),
            .. Of(DeclaredItems.Of(wanted), wanted.Postgres.Version, found),
        ];

    /// <summary>The items that must be unset because they have left the manifest.</summary>
    public static IEnumerable<DeclaredItem> Removed(ClusterTopology wanted, IEnumerable<ClusterTopology> deployed)
    {
        HashSet<ItemKey> keys = [.. DeclaredItems.Of(wanted).Select(static i => i.Key)];
        ILookup<bool, DeclaredItem> left = deployed
            .SelectMany(DeclaredItems.Of)
            .Where(i => !keys.Contains(i.Key))
            .GroupBy(static i => i.Key)
            .Select(static g => g.First())
            .ToLookup(i => keys.Contains(i.Key.Whole));
        return left[false]
            .Where(i => i.Key is { Kind: ItemKey.Role, What: "login" } && i.Key.Name != wanted.Postgres.Superuser)
            .Select(static i => DeclaredItems.AccessOf(i.Key.Name))
            .Concat(left[true].Where(static i => i.Unset is not null));
    }

    /// <summary>The steps for the items that the server lacks or has with another value.</summary>
    public static IEnumerable<ObjectStep> Of(IEnumerable<DeclaredItem> items, int version, IReadOnlyDictionary<ItemKey, string> found) =>
        items
            .Where(i => !i.IsFixed && Differs(i, version, found))
            .Select(i => new ObjectStep(i.Key, Value(i.Key, found), Text(i.Value), i.Database, i.Set) { Extension = i.Extension });

    /// <summary>Where the server differs from the manifest, and no statement can change it.</summary>
    public static IReadOnlyList<ObjectStep> Fixed(ClusterTopology wanted, IReadOnlyDictionary<ItemKey, string> found) =>
        [
            .. DeclaredItems
                .Of(wanted)
                .Where(i => i.IsFixed && found.TryGetValue(i.Key, out string? there) && !DeclaredLocale.IsSame(there, i.Value))
                .Select(i => new ObjectStep(i.Key, found[i.Key], i.Value, i.Database, "")),
        ];

    private static bool Differs(DeclaredItem item, int version, IReadOnlyDictionary<ItemKey, string> found)
    {
        if (!found.TryGetValue(item.Key, out string? there))
            return !item.IsMadeWithIt || found.ContainsKey(item.Key.Whole);
        return there != item.Value
            && !(
                item.IsNameList
                && IdentifierList.Split(there, version) is { } one
                && IdentifierList.Split(item.Value, version) is { } other
                && one.SequenceEqual(other)
            );
    }

    private static string? Value(ItemKey key, IReadOnlyDictionary<ItemKey, string> found) =>
        found.TryGetValue(key, out string? value) ? Text(value) : null;

    private static string? Text(string value) => value.Length == 0 ? null : value;
}
