using HAPostgres.Resolving;

namespace HAPostgres.Changes;

internal sealed class PackageSourceChangesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG3207", "The package source changes the collation libraries");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        string before = OwnImages.SuiteOf(change.Deployed, "patroni");
        string after = OwnImages.SuiteOf(change.Wanted, "patroni");
        if (before != after && change.OldPostgres.Version == change.NewPostgres.Version)
            yield return $"images.packageSource moves PostgreSQL from Debian {before} to {after}, whose glibc and ICU can sort text "
                + "differently. Indexes that use their collations can return wrong results. Rebuild those indexes after the deployment, "
                + "or migrate the data to a new cluster";
    }
}
