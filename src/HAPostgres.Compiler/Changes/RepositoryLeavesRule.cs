namespace HAPostgres.Changes;

internal sealed class RepositoryLeavesRule : ChangeRule
{
    public override RuleDescriptor Descriptor { get; } = Warning("HAPG9202", "A repository that holds backups leaves the manifest");

    public override IEnumerable<string> Check(TopologyChange change)
    {
        if (change.Deployed.Backup is not { } before)
            yield break;
        string[] places = [.. (change.Wanted.Backup?.Repositories ?? []).Select(static r => r.Place)];
        string[] left = [.. before.Repositories.Select(static r => r.Place).Except(places)];
        if (left.Length == 0)
            yield break;
        string stays = $"{string.Join(" and ", left)} left the manifest: what is there stays, but no command sees it any more";
        if (places.Length == 0)
            yield return $"{stays}, no WAL is archived and no backup is taken. Where \"backup\" comes back later, the archive has a gap, "
                + "and times after it can be restored only from the next backup on";
        else if (left.Length == before.Repositories.Count)
            yield return $"{stays}, and the cluster cannot be restored until the first full backup in {string.Join(" and ", places)} has "
                + $"ended, nor to any time before it. Keep the old repository beside the new one until its backups are not needed any more";
        else
            yield return $"{stays}. Times that only its backups reach cannot be restored";
    }
}
