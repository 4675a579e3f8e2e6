using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Backups;

/// <summary>Creates a restore point on the leader and records its position in every repository.</summary>
internal sealed class RestorePointWriter(CommandContext context)
{
    /// <summary>PostgreSQL's MAXFNAMELEN, without the byte at its end.</summary>
    private const int LongestName = 63;

    /// <summary>The script waits a minute for a backup that is under way.</summary>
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
        SwarmJobResult result = await InternalJob.AsSuperuserAsync(
            context,
            "restore-point",
            "restore-point.sh",
            [new("HAPG_NAME", name)],
            [],
            cancel
        );
        if (!result.Succeeded || result.Lines.Select(static l => l.Split('|')).FirstOrDefault() is not [var position, var time])
            throw DeployException.Failed(
                $"Could not create the restore point: {BackupProbe.Shortened(result.Error)}.",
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
        string note = RestorePoint.Note(name, position, time);
        Observation<SwarmJobResult> noted = await Observation.OfAsync(
            () => BackupProbe.RunScriptAsync(context, repository, "restore-point-note", s_noteLimit, cancel, ("HAPG_NOTE", note)),
            cancel
        );
        string? fault =
            !noted.IsSeen(out SwarmJobResult? result, out string? reason) ? reason
            : result.Succeeded ? null
            : BackupProbe.Shortened(result.Error);
        if (fault is not null)
            context.Report.Warn(
                repository.Name,
                $"could not record the position of {name} ({fault}). After the next backup, use 'restore --lsn {position}' to "
                    + "restore to it."
            );
    }
}
