namespace HAPostgres.Changes;

internal sealed class MajorVersionFallsRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Error("HAPG3201", "Downgrade of PostgreSQL's major version");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.NewPostgres.Version < change.OldPostgres.Version)
            yield return new(fix =>
                $"postgres.version is lowered from {change.OldPostgres.Version} to {change.NewPostgres.Version}, but PostgreSQL "
                + $"cannot read data from a later major version. {Restore(fix, "postgres.version", change.OldPostgres.Version)}. To "
                + "downgrade, create a new cluster and load a dump"
            );
    }
}
