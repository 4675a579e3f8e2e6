using HAPostgres.Runtime.Workflows.DatabaseRestore;

namespace HAPostgres.InMemory;

/// <summary>Answers the jobs of a database restore. Every backup contains the database "app".</summary>
internal sealed class InMemoryDatabases(InMemoryRepository repository)
{
    public const long Size = 100 << 20;

    private long _lastOid = 1;

    /// <summary>The OIDs by name.</summary>
    public SortedDictionary<string, long> Live { get; } = new(StringComparer.Ordinal) { ["app"] = 1 };

    public bool HasPrivateCopy { get; set; }

    public List<Difference> Differences { get; set; } = [];

    public JobAnswer? Answer(JobRequest job)
    {
        switch (job.Request)
        {
            case DatabaseJobs.ListDatabases:
                return JobAnswer.Of(Live.Select(static d => new LiveDatabase(d.Value, d.Key, [])));
            case DatabaseJobs.SelectBackup select:
                return JobAnswer.Of(
                    new DatabaseJobs.Selected(repository.Selection, new([1], [], select.Database == "app" ? Size : null, 2 * Size))
                );
            case DatabaseJobs.Recover recover:
                HasPrivateCopy = recover.Database == "app";
                return HasPrivateCopy
                    ? JobAnswer.Of(new DatabaseJobs.Recovered(null, Size, []))
                    : JobAnswer.Failure("the database did not exist at the target", "target");
            case DatabaseJobs.Load:
                return HasPrivateCopy
                    ? JobAnswer.Of(new DatabaseJobs.Loaded(Live[DatabaseJobs.Staging] = ++_lastOid, 1, 1, [.. Differences], []))
                    : JobAnswer.Failure("No such file or directory");
            case DatabaseJobs.Publish publish:
                return Publish(publish);
            case DatabaseJobs.RemoveWorkspace:
                HasPrivateCopy = false;
                return JobAnswer.Done;
            case DatabaseJobs.Drop drop:
                foreach (
                    (string name, _) in Live.Where(d => drop.Databases.Contains(d) || (drop.Staging && d.Key == DatabaseJobs.Staging))
                        .ToArray()
                )
                    Live.Remove(name);
                return JobAnswer.Of(new Dictionary<string, string>());
            default:
                return null;
        }
    }

    private JobAnswer Publish(DatabaseJobs.Publish request)
    {
        if (Live.FirstOrDefault(d => d.Value == request.Copy).Key is not { } copy)
            return JobAnswer.Failure("the loaded copy was dropped", "lost");
        if (Live.GetValueOrDefault(request.Name) == request.Replaced && Live.Remove(request.Name, out long previous))
            Live.Add(request.PreviousName, previous);
        Live.Remove(copy);
        Live.Add(request.Name, request.Copy);
        return JobAnswer.Of(new Dictionary<string, string>());
    }
}
