namespace HAPostgres.Changes;

internal sealed class RepositoryLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG9202", "A backup repository is removed from the manifest");

    public override IEnumerable<Violation> Check(TopologyChange change)
    {
        if (change.Deployed.Backup is not { } before)
            yield break;
        string[] places = [.. (change.Wanted.Backup?.Repositories ?? []).Select(static r => r.Place)];
        string[] left = [.. before.Repositories.Select(static r => r.Place).Except(places)];
        if (left.Length == 0)
            yield break;
        string stays =
            $"the manifest no longer lists {string.Join(" and ", left)}. The backups there are kept, but commands no longer use them";
        if (places.Length == 0)
            yield return $"{stays}. WAL archiving and backups will stop. If you add \"backup\" again later, the archive will have "
                + "a gap, and point-in-time recovery resumes only with the next backup";
        else if (left.Length == before.Repositories.Count)
            yield return $"{stays}. The cluster cannot be restored until the first full backup in {string.Join(" and ", places)} "
                + "completes, or to any time before that backup. Keep the old repository in the manifest until its backups "
                + "are no longer needed";
        else
            yield return $"{stays}. You cannot restore to times that only those backups cover";
    }
}
