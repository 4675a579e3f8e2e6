using System.Globalization;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands.Restore;

/// <summary>
/// Gives one cluster the data of another as it was at a point in time. The cluster that was backed up is not touched, and the other one
/// keeps its name, its members, its passwords and its own repositories.
/// </summary>
internal static class RestoreIntoOther
{
    /// <summary>The script waits two minutes for a backup that is under way.</summary>
    private static readonly TimeSpan s_stanzaLimit = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan s_lastTimelineLimit = TimeSpan.FromMinutes(2);

    /// <param name="origin">The cluster that was backed up.</param>
    /// <param name="context">The cluster that gets its data.</param>
    public static async Task<ExitCode> RunAsync(
        CommandContext origin,
        CommandContext context,
        RestoreRequest request,
        CancellationToken cancel
    )
    {
        (string from, string to) = (origin.Topology.Name, context.Topology.Name);
        Check(origin.Topology, context.Topology);
        if ((await context.Swarm.ServicesAsync(to, cancel)).Count == 0)
            throw new DeployException(
                ExitCode.PreconditionMissing,
                $"{to} is not deployed in this swarm.",
                $"Run 'setup' and 'deploy' for {to} first to create an empty target cluster."
            );
        RestoreSource source = await RestoreCommand.SourceAsync(origin, cancel);
        RestoreWorkflow workflow = new(context);
        UnfinishedRestore restore = await workflow.PlanAsync(request, source, cancel);
        RecoveryPath path = restore.Path;
        // A timeline with the number of one that an earlier restore began would never be archived.
        foreach (BackupRepository repository in context.Topology.Backup?.Repositories ?? [])
            path = path with { LastTimeline = Math.Max(path.LastTimeline, await LastTimelineAsync(context, repository, cancel)) };
        workflow.Confirm(
            restore,
            $"All members of {to} will stop, and its data will be replaced with the data of {from} as of {restore.Target.Text}, "
                + $"from {RestoreCommand.Origin(path)}. The current data directories are renamed and kept. {from} is not affected.",
            request.Confirm
        );
        restore = await workflow.RunAsync(
            restore with
            {
                Path = path,
            },
            source,
            async () =>
            {
                // They were made for the empty cluster, and pgBackRest takes no WAL of another one.
                foreach (BackupRepository repository in context.Topology.Backup?.Repositories ?? [])
                    await context.Report.StepAsync(
                        $"archive into {repository.Name}",
                        $"Setting up WAL archiving to {repository.Name}",
                        () => AcceptAsync(context, repository, cancel)
                    );
            },
            cancel
        );
        context.Report.Json(
            new
            {
                Restored = restore.Target.Text,
                From = from,
                To = to,
                Leader = restore.Member,
                restore.Path.Backup,
            }
        );
        return ExitCode.Success;
    }

    /// <exception cref="DeployException">The data of one cannot be the other's.</exception>
    internal static void Check(ClusterTopology origin, ClusterTopology target)
    {
        (string Setting, string Origin, string Target)[] same =
        [
            ("postgres.version", $"{origin.Postgres.Version}", $"{target.Postgres.Version}"),
            ("postgres.superuser", origin.Postgres.Superuser, target.Postgres.Superuser),
            ("postgres.replicationUser", origin.Postgres.ReplicationUser, target.Postgres.ReplicationUser),
        ];
        string[] different =
        [
            .. same.Where(static s => s.Origin != s.Target)
                .Select(s => $"{s.Setting} is {s.Origin} in {origin.Name} and {s.Target} in {target.Name}"),
        ];
        if (different.Length > 0)
            throw new DeployException(
                ExitCode.BadUsage,
                $"{origin.Name} cannot be restored into {target.Name}: {string.Join("; ", different)}.",
                $"Use the same values in the manifest of {target.Name}, build, and recreate that cluster."
            );
    }

    /// <exception cref="DeployException">The repository did not say it.</exception>
    private static async Task<int> LastTimelineAsync(CommandContext context, BackupRepository repository, CancellationToken cancel)
    {
        SwarmJobResult result = await BackupProbe.BesideAsync(
            context,
            repository,
            "last-timeline",
            SwarmJobScripts.Read("last-timeline.sh"),
            new Dictionary<string, string>(),
            s_lastTimelineLimit,
            cancel
        );
        return result.Succeeded && result.Lines is [.., { } line] && int.TryParse(line, CultureInfo.InvariantCulture, out int last)
            ? last
            : throw new DeployException(
                ExitCode.PreconditionMissing,
                $"The archive of {context.Topology.Name} in {repository.Name} could not be read: {BackupProbe.Shortened(result.Error)}.",
                $"Run 'logs {repository.Name}' for details. Nothing was changed."
            );
    }

    private static async Task AcceptAsync(CommandContext context, BackupRepository repository, CancellationToken cancel)
    {
        SwarmJobResult result = await BackupProbe.BesideAsync(
            context,
            repository,
            "stanza",
            SwarmJobScripts.Read("stanza.sh"),
            new Dictionary<string, string>(),
            s_stanzaLimit,
            cancel
        );
        if (!result.Succeeded)
            throw new DeployException(
                ExitCode.Failed,
                $"{context.Topology.Name} is restored, but {repository.Name} does not accept its WAL: "
                    + $"{BackupProbe.Shortened(result.Error)}.",
                $"Check 'logs {repository.Name}', and run 'restore --to' again when the repository responds. Until then, WAL "
                    + "accumulates on the members."
            );
    }
}
