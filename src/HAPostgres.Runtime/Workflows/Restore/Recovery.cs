using Docker.DotNet.Models;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Members;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>The jobs that select a backup and restore it on one member.</summary>
/// <param name="origin">The cluster that was backed up: the restored cluster itself, or another one in the same swarm.</param>
internal sealed class Recovery(CommandContext context, CommandContext origin)
{
    /// <summary>Each repository has at most a minute to respond.</summary>
    private static readonly TimeSpan s_pathLimit = TimeSpan.FromMinutes(10);

    private readonly List<string> _corrupt = [];

    private ClusterTopology Topology => context.Topology;

    /// <summary>The restored cluster's version, if the origin has been upgraded since.</summary>
    private int? EarlierVersion => Topology.Postgres.Version < origin.Topology.Postgres.Version ? Topology.Postgres.Version : null;

    /// <summary>Selects the backup from which the target can be reached.</summary>
    /// <exception cref="DeployException">There is no such backup, or the member's host has too little space.</exception>
    public async Task<RecoveryPath> FindPathAsync(RestoreTarget target, string member, CancellationToken cancel)
    {
        context.Report.Step("Selecting a backup");
        SelectBackup request = new(target.Type, target.Target, target.Set, _corrupt, origin.Topology != Topology, EarlierVersion);
        return MemberData.Succeeded(member, await RunAsync(member, request, s_pathLimit, [], cancel)).Accept(context.Report);
    }

    /// <summary>Restores and recovers the first member's data, and swaps it with the previous data.</summary>
    /// <returns>Null on success. If the backup is corrupt, nothing has changed, and the result is the next path to try.</returns>
    public async Task<RecoveryPath?> RestoreAsync(UnfinishedRestore restore, CancellationToken cancel)
    {
        (string member, Route route) = (restore.Member, Route.Of(restore.Path, restore.Target));
        (ClusterTopology deployed, DeclaredChange[] changes) = await RestoredAccess.ReadAsync(context, origin, cancel);
        // A member mounts an application's password only for the bootstrap, so its copy may be outdated.
        string[] passwords = [.. RolePassword.All(deployed).Except(RolePassword.Own(deployed)).Select(static r => r.Target)];
        var secrets = InternalJob.References([.. deployed.Secrets], passwords, await SwarmSecrets.ReadAsync(context.Swarm, cancel));
        var roles = RolePassword.All(deployed).Where(r => !passwords.Contains(r.Target) || secrets.Any(s => s.File!.Name == r.Target));
        RestoreData request = new(restore.Id, route, changes, RolePassword.ByRole(roles), EarlierVersion);
        var result = await RunAsync(member, request, MemberData.Limit, secrets, cancel);
        if (result.Code == "corrupt")
            return await FallBackAsync(restore, result.Error, cancel);
        (string? time, int timeline, string? rejected, string[] removed) = MemberData.Succeeded(member, result);
        foreach (string[] some in removed.Chunk(10))
            context.Report.Warn(
                "roles",
                PlainText.Escape($"not restored, because it was removed after the target: {string.Join(", ", some)}")
            );
        if (rejected is not null)
            context.Report.Warn(
                member,
                "PostgreSQL did not start with the restored ALTER SYSTEM settings, so they were moved to "
                    + $"postgresql.auto.conf.restored: {rejected}"
            );

        context.Report.Good(member, $"recovered on timeline {timeline}; the last transaction was committed at {time ?? "an unknown time"}");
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
        return (await FindPathAsync(restore.Target, restore.Member, cancel)).InsteadOf(path);
    }

    /// <summary>Runs the job with access to the origin's repositories. The passwords remain those of the restored cluster.</summary>
    private async Task<AgentResult<T>> RunAsync<T>(
        string member,
        IAgentRequest<T> request,
        TimeSpan limit,
        IEnumerable<SecretReference> passwords,
        CancellationToken cancel
    )
    {
        AgentClient agent = new(context);
        SwarmJob job = await new MemberData(context).JobAsync(member, cancel) with
        {
            Limit = limit,
            IsExactImage = EarlierVersion is not null,
        };
        ContainerSpec source = await BackupProbe.ContainerAsync(origin, origin.Topology.Patroni.Members[0].Name, cancel);
        var certificates = (source.Secrets ?? []).Where(static s => s.File?.Name is "ca.crt" or "backup-client.crt" or "backup-client.key");
        // The origin's image cannot read an earlier version's backup, so PostgreSQL is copied from the member's image.
        if (EarlierVersion is { } version)
            MemberData.Succeeded(Topology.Name, await agent.RunAsync(new Lend(version), job, cancel));
        job = job with
        {
            // pgBackRest requires the same version on both ends.
            Image = source.Image ?? job.Image,
            Environment = new Dictionary<string, string> { ["PGBACKREST_STANZA"] = BackupProbe.Stated(origin.Topology).Stanza },
            Configs = [.. source.Configs ?? []],
            Secrets = [.. certificates.Concat(passwords).Concat(job.Secrets).DistinctBy(static s => s.File?.Name)],
            Networks = [$"{origin.Topology.Name}_{origin.Topology.Networks.Internal}"],
        };
        return await agent.RunAsync(request, job, cancel);
    }

    [AgentJob("recovery-path", "restore.selection.select")]
    internal sealed record SelectBackup(
        string Kind,
        string Target,
        string Backup,
        List<string> Corrupt,
        bool OtherCluster,
        int? EarlierVersion
    ) : IAgentRequest<Selection>;

    internal sealed record Selection(RecoveryPath? Path, Refusal? Refusal)
    {
        /// <exception cref="DeployException">The target cannot be reached.</exception>
        public RecoveryPath Accept(Reporter report)
        {
            if (Path is null)
                throw new DeployException(
                    Refusal!.Mistaken ? ExitCode.BadUsage : ExitCode.PreconditionMissing,
                    $"The recovery target cannot be reached: {Refusal.Reason}.",
                    Refusal.Remedy
                );
            foreach (SkippedBackup skipped in Path.Skipped)
                report.Warn(skipped.Repository, $"skipping the backup {skipped.Backup}: {skipped.Reason}");
            return Path;
        }
    }

    internal sealed record Refusal(string Reason, string Remedy, bool Mistaken);

    [AgentJob("restore", "restore.data.restore")]
    internal sealed record RestoreData(
        string Id,
        Route Route,
        DeclaredChange[] Changes,
        Dictionary<string, string> Passwords,
        int? EarlierVersion
    ) : IAgentRequest<Recovered>;

    internal sealed record Route(int Repository, string Backup, int Timeline, string Newest, int LastTimeline, string Kind, string Target)
    {
        public static Route Of(RecoveryPath path, RestoreTarget target) =>
            new(path.Number, path.Backup, path.Timeline, path.Newest, path.LastTimeline, target.Type, target.Target);
    }

    internal sealed record Recovered(string? LastTransaction, int Timeline, string? RejectedSettings, string[] RemovedAccess);

    [AgentJob("undo", "restore.data.undo")]
    internal sealed record Undo(string Id) : IAgentRequest<Done>;

    [AgentJob("export", "storage.installation.lend")]
    internal sealed record Lend(int Version) : IAgentRequest<Done>;
}
