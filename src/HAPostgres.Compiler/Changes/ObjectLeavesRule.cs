namespace HAPostgres.Changes;

internal sealed class ObjectLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } =
        Warning("HAPG3204", "A role or database is removed from the manifest but not dropped");

    public override IEnumerable<Violation> Check(TopologyChange change) =>
        Left("role", change.OldPostgres.Roles.Select(static r => r.Name), change.NewPostgres.Roles.Select(static r => r.Name))
            .Concat(
                Left(
                    "database",
                    change.OldPostgres.Databases.Select(static d => d.Name),
                    change.NewPostgres.Databases.Select(static d => d.Name)
                )
            );

    private static IEnumerable<Violation> Left(string kind, IEnumerable<string> before, IEnumerable<string> now) =>
        before
            .Except(now)
            .OrderBy(static n => n, StringComparer.Ordinal)
            .Select<string, Violation>(n =>
                $"the {kind} {n} was removed from the manifest{(kind == "role" ? ", so it loses its access," : "")} but still exists in "
                + "PostgreSQL. If it is no longer needed, drop it with 'deploy --drop'"
            );
}
