using HAPostgres.Parameters;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// An extension or a database that leaves the manifest stays in the server, and its package leaves the image. Without it no table with a
/// type of that extension can be read, and nobody can connect to a database of that locale.
/// </summary>
internal static class LostPackages
{
    private const int Named = 5;

    /// <summary>What the image has now and is to be without; nothing for an image of the user's own, whose content is not known.</summary>
    public static IReadOnlyList<string> Of(ClusterTopology wanted, ClusterState basis) =>
        OwnImages.RepositoryOf(wanted.Patroni.Image) == "hapostgres/patroni"
        && (wanted.Patroni.UsesPgdg || ImageInventory.Versions.Contains(wanted.Postgres.Version))
            ? [.. basis.DeployedTopologies.SelectMany(static d => d.Patroni.Packages).Except(wanted.Patroni.Packages)]
            : [];

    public static IEnumerable<Blocker> Blockers(ClusterTopology wanted, ClusterState basis)
    {
        if (Of(wanted, basis) is not { Count: > 0 } lost)
            return [];
        if (!basis.PackageUse.IsSeen(out IReadOnlyList<PackageUse>? uses, out string? reason))
            return
            [
                new(
                    $"The new PostgreSQL image does not include {string.Join(", ", lost)}. Could not check whether a database depends on "
                        + $"these packages ({reason}). If you are sure that no database does, deploy with {Blocker.Unchecked}.",
                    Blocker.Unchecked
                ),
            ];
        return uses.Where(u => u.IsMissingIn(wanted))
            .GroupBy(static u => (u.Kind, u.Name), static u => u.Database)
            .Select(static use => new Blocker(
                $"The new PostgreSQL image does not include the {use.Key.Kind} {use.Key.Name}, which is in use in "
                    + $"{Databases([.. use.Distinct()])}. Dependent objects would become unreadable. Declare it for a database in the "
                    + "manifest, or first drop "
                    + (use.Key.Kind == "locale" ? "the objects that use this locale." : "the extension (DROP EXTENSION)."),
                null
            ));
    }

    private static string Databases(string[] names) =>
        string.Join(", ", names.Order(StringComparer.Ordinal).Take(Named))
        + (names.Length > Named ? $" and {names.Length - Named} more" : "");
}
