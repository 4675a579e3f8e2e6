using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>The jobs that select a backup and restore it on one member.</summary>
/// <param name="origin">The cluster that was backed up: the restored cluster itself, or another one in the same swarm.</param>
internal sealed class Recovery(CommandContext context, CommandContext origin)
{
    /// <summary>The exit status of restore.sh if the backup is corrupt.</summary>
    private const int CorruptBackup = 65;

    /// <summary>Each repository has at most a minute to respond.</summary>
    private static readonly TimeSpan s_pathLimit = TimeSpan.FromMinutes(10);

    private readonly List<string> _corrupt = [];

    /// <summary>Includes its Python files, because the image may have older versions.</summary>
    internal static string PathScript { get; } =
        SwarmJobScripts.ReadWith("recovery-path.sh", "hapostgres_repository.py", "recovery-path.py");

    internal static string RestoreScript { get; } = SwarmJobScripts.Read("isolated-postgres.sh") + MemberData.Script("restore.sh");

    private ClusterTopology Topology => context.Topology;

    /// <summary>Selects the backup from which the target can be reached.</summary>
    /// <exception cref="DeployException">There is no such backup, or the member's host has too little space.</exception>
    public async Task<RecoveryPath> FindPathAsync(RestoreTarget target, string member, CancellationToken cancel)
    {
        context.Report.Step("Selecting a backup");
        SwarmJob job = await new MemberData(context).JobAsync(member, "recovery-path", PathScript, cancel);
        Dictionary<string, string> environment = new() { ["HAPG_SET"] = target.Set, ["HAPG_CORRUPT"] = string.Join(' ', _corrupt) };
        SwarmJobResult result = await RunAsync(job with { Limit = s_pathLimit }, target, environment, cancel);
        var path = RecoveryPath.Parse(MemberData.Succeeded(member, result).Output);
        foreach (SkippedBackup skipped in path.Skipped)
            context.Report.Warn(skipped.Repository, $"skipping the backup {skipped.Backup}: {skipped.Reason}");
        return path;
    }

    /// <summary>Restores and recovers the first member's data, and swaps it with the previous data.</summary>
    /// <returns>Null on success. If the backup is corrupt, nothing has changed, and the result is the next path to try.</returns>
    public async Task<RecoveryPath?> RestoreAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        (string member, RecoveryPath path) = (restore.Member, restore.Path);
        SwarmJob job = await new MemberData(context).JobAsync(member, "restore", RestoreScript, cancel);
        Dictionary<string, string> environment = new()
        {
            ["HAPG_ID"] = restore.Id,
            ["HAPG_SET"] = path.Backup,
            ["HAPG_REPOSITORY"] = Text(path.Number),
            ["HAPG_TIMELINE"] = Text(path.Timeline),
            ["HAPG_NEWEST"] = path.Newest,
            ["HAPG_LAST_TIMELINE"] = Text(path.LastTimeline),
            ["HAPG_SUPERUSER"] = Topology.Postgres.Superuser,
            // A backup has old passwords. A cluster keeps those of its applications, which users may have changed manually.
            ["HAPG_PASSWORDS"] = string.Join(' ', origin.Topology == Topology ? RolePassword.Own(Topology) : RolePassword.All(Topology)),
        };
        SwarmJobResult result = await RunAsync(job with { Limit = MemberData.Limit }, restore.Target, environment, cancel);
        if (result.ExitCode == CorruptBackup)
            return await FallBackAsync(restore, BackupProbe.Shortened(result.Error), cancel);
        MemberData.Succeeded(member, result);
        foreach (string line in result.Lines.Where(static l => l.StartsWith("settings|", StringComparison.Ordinal)))
            context.Report.Warn(
                member,
                "PostgreSQL did not start with the restored ALTER SYSTEM settings, so they were moved to "
                    + $"postgresql.auto.conf.restored: {line[9..]}"
            );
        string[] row = result.Lines.Select(static l => l.Split('|')).FirstOrDefault(static r => r is ["recovered", _, _]) ?? ["", "", ""];
        context.Report.Good(
            member,
            $"recovered on timeline {row[2]}; the last transaction was committed at {(row[1].Length > 0 ? row[1] : "an unknown time")}"
        );
        return null;
    }

    private async Task<RecoveryPath> FallBackAsync(UnfinishedRestore restore, string error, CancellationToken cancel)
    {
        RecoveryPath path = restore.Path;
        string failure = $"the backup {path.Backup} is corrupt: {error}";
        if (restore.Target.Set.Length > 0)
            throw DeployException.Failed(
                $"{path.Repository}: {failure}.",
                "With --backup, there is no fallback to another backup. Specify a different backup from 'backups', or use --time."
            );
        context.Report.Warn(
            path.Repository,
            $"{failure}. Falling back to another backup. Run 'restore --verify' to mark the corrupt backup as bad."
        );
        _corrupt.Add(path.Backup);
        RecoveryPath next = await FindPathAsync(restore.Target, restore.Member, cancel);
        return next with
        {
            // Another repository may have less WAL. Recovery must then fail, and not end early.
            Newest = string.CompareOrdinal(next.Newest[8..], path.Newest[8..]) < 0 ? path.Newest : next.Newest,
            LastTimeline = Math.Max(next.LastTimeline, path.LastTimeline),
        };
    }

    /// <summary>Runs the job with access to the origin's repositories. The passwords remain those of the restored cluster.</summary>
    private async Task<SwarmJobResult> RunAsync(
        SwarmJob job,
        RestoreTarget target,
        Dictionary<string, string> environment,
        CancellationToken cancel
    )
    {
        ContainerSpec source = await BackupProbe.ContainerAsync(origin, origin.Topology.Patroni.Members[0].Name, cancel);
        var certificates = (source.Secrets ?? []).Where(static s => s.File?.Name is "ca.crt" or "backup-client.crt" or "backup-client.key");
        environment["PGBACKREST_STANZA"] = BackupProbe.Stated(origin.Topology).Stanza;
        environment["HAPG_TYPE"] = target.Type;
        environment["HAPG_TARGET"] = target.Target;
        environment["HAPG_OTHER_CLUSTER"] = origin.Topology == Topology ? "" : "yes";
        if (Topology.Postgres.Version < origin.Topology.Postgres.Version)
            job = await WithEarlierVersionAsync(job, environment, cancel);
        job = job with
        {
            // pgBackRest requires the same version on both ends.
            Image = source.Image ?? job.Image,
            Environment = environment,
            Configs = [.. source.Configs ?? []],
            Secrets = [.. certificates.Concat(job.Secrets).DistinctBy(static s => s.File?.Name)],
            Networks = [$"{origin.Topology.Name}_{origin.Topology.Networks.Internal}"],
        };
        return await context.Jobs.RunAsync(job, cancel);
    }

    /// <summary>Copies PostgreSQL from the target's image, because the origin's image cannot read the backup's version.</summary>
    private async Task<SwarmJob> WithEarlierVersionAsync(SwarmJob job, Dictionary<string, string> environment, CancellationToken cancel)
    {
        environment["HAPG_VERSION"] = Text(Topology.Postgres.Version);
        environment["HAPG_PROGRAMS"] = "/var/lib/postgresql/restore-programs";
        job = job with { IsExactImage = true, Environment = environment };
        string export = "python3 /usr/local/lib/upgrade export \"$HAPG_VERSION\" \"$HAPG_PROGRAMS\"";
        MemberData.Succeeded(Topology.Name, await context.Jobs.RunAsync(job with { Purpose = "export", Script = export }, cancel));
        return job with { Script = $"{SwarmJobScripts.Read("earlier-version.sh")}(\n{job.Script}\n)" };
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
