namespace HAPostgres.Rules;

internal sealed class RepeatedRepositoryRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9116", "Two repositories are in one place", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        EquatableArray<BackupRepository> repositories = context.Topology.Backup?.Repositories ?? [];
        HashSet<string> places = new(StringComparer.Ordinal);
        for (int i = 0; i < repositories.Count; i++)
        {
            if (!places.Add(repositories[i].Place))
                context.Report(
                    Descriptor,
                    $"another repository is {repositories[i].Place} already: both would write the same files, and one copy is what there "
                        + "is. Give this one a place of its own, or remove it",
                    FormattableString.Invariant($"backup.repositories[{i}]")
                );
        }
    }
}
