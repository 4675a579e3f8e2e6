using System.CommandLine;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands;

/// <summary>Gives a name to this moment, to which the cluster can be restored.</summary>
internal static class RestorePointCommand
{
    private static readonly Argument<string> s_name = new("name")
    {
        Description = "Name of the restore point, for use with 'restore --name'.",
    };

    public static CommandDefinition Definition { get; } =
        new(
            "restore-point",
            "Create a named restore point. If several restore points have the same name, recovery stops at the first.",
            static (context, parsed, cancel) => RunAsync(context, parsed.GetValue(s_name)!, cancel)
        )
        {
            Guard = new(false, InMaintenance.Allowed, false, "it writes one record into the WAL"),
            Arguments = [s_name],
            Examples = ["restore-point before-release-42      create a target for 'restore --name'"],
        };

    /// <summary>PostgreSQL's MAXFNAMELEN, without the byte at its end.</summary>
    private const int LongestName = 63;

    /// <summary>The script waits a minute for a backup that is under way.</summary>
    private static readonly TimeSpan s_noteLimit = TimeSpan.FromMinutes(2);

    public static async Task<ExitCode> RunAsync(CommandContext context, string name, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        BackupTopology backup = BackupProbe.Stated(topology);
        if (name.Length == 0 || System.Text.Encoding.UTF8.GetByteCount(name) > LongestName)
            throw new DeployException(
                ExitCode.BadUsage,
                $"'{name}' is not a valid restore point name. It must be 1 to {LongestName} bytes long.",
                "Choose a different name."
            );
        context.Report.Step($"Creating restore point {name}");
        SwarmJobResult result = await InternalJob.RunAsync(
            context,
            "restore-point",
            ServiceKind.Patroni,
            $"{topology.Name}_{topology.Networks.Internal}",
            SwarmJobScripts.ReadForSuperuser("restore-point.sh"),
            new Dictionary<string, string>
            {
                ["HAPG_HOSTS"] = string.Join(',', topology.Patroni.Members.Select(m => $"{m.Name}.{topology.Domain}")),
                ["HAPG_PORT"] = $"{topology.Postgres.Port}",
                ["HAPG_SUPERUSER"] = topology.Postgres.Superuser,
                ["HAPG_NAME"] = name,
            },
            InternalJob.Superuser,
            cancel
        );
        if (!result.Succeeded || result.Lines.Select(static l => l.Split('|')).FirstOrDefault() is not [var position, var time])
            throw new DeployException(
                ExitCode.Failed,
                $"Could not create the restore point: {BackupProbe.Shortened(result.Error)}.",
                "Run 'status' to check that the cluster has a leader."
            );
        await Task.WhenAll(backup.Repositories.Select(r => NoteAsync(context, r, name, position, time, cancel)));
        context.Report.Good("restore point", $"created {name} at {position}, {time} UTC. To restore to it, run 'restore --name {name}'.");
        context.Report.Json(
            new
            {
                Name = name,
                Position = position,
                Time = time,
            }
        );
        return ExitCode.Success;
    }

    /// <summary>
    /// Lets a repository know where the point is, so that a restore begins with a backup before it. Without that it can still be reached:
    /// by its name until the next backup, and by its position.
    /// </summary>
    private static async Task NoteAsync(
        CommandContext context,
        BackupRepository repository,
        string name,
        string position,
        string time,
        CancellationToken cancel
    )
    {
        Observation<SwarmJobResult> noted = await Observation.OfAsync(
            () =>
                BackupProbe.BesideAsync(
                    context,
                    repository,
                    "restore-point-note",
                    SwarmJobScripts.Read("restore-point-note.sh"),
                    new Dictionary<string, string> { ["HAPG_NOTE"] = RestorePoint.Note(name, position, time) },
                    s_noteLimit,
                    cancel
                ),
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
