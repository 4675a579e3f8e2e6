using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>Creates a restore point on the leader and records its position in every repository.</summary>
internal sealed class RestorePointWriter(CommandContext context)
{
    /// <summary>PostgreSQL's MAXFNAMELEN, without the byte at its end.</summary>
    private const int LongestName = 63;

    /// <summary>The job waits a minute for a backup that is under way.</summary>
    private static readonly TimeSpan s_noteLimit = TimeSpan.FromMinutes(2);

    public async Task<(string Position, string Time)> CreateAsync(string name, CancellationToken cancel)
    {
        BackupTopology backup = BackupProbe.Stated(context.Topology);
        if (name.Length == 0 || System.Text.Encoding.UTF8.GetByteCount(name) > LongestName)
            throw DeployException.BadUsage(
                $"'{name}' is not a valid restore point name. It must be 1 to {LongestName} bytes long.",
                "Choose a different name."
            );
        context.Report.Step($"Creating restore point {name}");
        var result = await InternalJob.AsSuperuser(context).RunAsync(new Create(name), cancel);
        (string position, string time) = result.Need(
            "Could not create the restore point",
            "Run 'status' to check that the cluster has a leader."
        );
        await Task.WhenAll(backup.Repositories.Select(r => NoteAsync(r, name, position, time, cancel)));
        return (position, time);
    }

    /// <summary>
    /// Lets a repository know where the point is, so that a restore begins with a backup before it. Without that it can still be reached:
    /// by its name until the next backup, and by its position.
    /// </summary>
    private async Task NoteAsync(BackupRepository repository, string name, string position, string time, CancellationToken cancel)
    {
        Annotate request = new(RestorePoint.Note(name, position, time));
        RepositoryJob job = new(context, repository);
        var noted = await Observation.OfAsync(async () => (await job.RunAsync(request, s_noteLimit, cancel)).Value, cancel);
        if (!noted.IsSeen(out _, out string? fault))
            context.Report.Warn(
                repository.Name,
                $"could not record the position of {name} ({fault}). After the next backup, use 'restore --lsn {position}' to "
                    + "restore to it."
            );
    }

    [AgentJob("restore-point", "postgres.replication.create_restore_point")]
    internal sealed record Create(string Name) : IAgentRequest<Point>;

    internal sealed record Point(string Position, string Time);

    [AgentJob("annotate", "backup.catalog.annotate")]
    internal sealed record Annotate(string Note) : IAgentRequest<Done>;
}
