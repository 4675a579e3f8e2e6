namespace HAPostgres.Changes;

internal sealed class MajorVersionRisesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG3202", "In-place upgrade of PostgreSQL's major version");

    public override string Permission => "--confirm";

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.NewPostgres.Version > change.OldPostgres.Version)
            yield return $"postgres.version is raised from {change.OldPostgres.Version} to {change.NewPostgres.Version}, but "
                + $"PostgreSQL {change.NewPostgres.Version} cannot start with a version {change.OldPostgres.Version} data "
                + "directory, so a rolling update is not possible. Run 'plan', then confirm the major upgrade in 'deploy'";
    }
}
