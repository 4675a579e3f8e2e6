namespace HAPostgres.Changes;

internal sealed class MajorVersionRisesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG3202", "In-place upgrade of PostgreSQL's major version");

    public override IEnumerable<string> Check(TopologyChange change)
    {
        if (change.NewPostgres.Version > change.OldPostgres.Version)
            yield return $"postgres.version is raised from {change.OldPostgres.Version} to {change.NewPostgres.Version}, but "
                + $"PostgreSQL {change.NewPostgres.Version} cannot start with a version {change.OldPostgres.Version} data "
                + "directory. Every restarted member would stay down. Create a new cluster with version "
                + $"{change.NewPostgres.Version} and migrate the data with a dump or logical replication";
    }
}
