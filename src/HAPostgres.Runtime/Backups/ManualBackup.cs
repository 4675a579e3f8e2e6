using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>Takes a backup in every repository.</summary>
internal static class ManualBackup
{
    /// <summary>The error code if the leader changed, or a member that the backup used has restarted.</summary>
    public const string Interrupted = "interrupted";

    /// <summary>A cluster that is copied for longer than a day needs more than a command in a terminal.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromDays(1);

    /// <returns>The newest backup of each repository.</returns>
    public static async Task<IReadOnlyList<StoredBackup>> RunAsync(CommandContext context, string kind, CancellationToken cancel)
    {
        BackupTopology backup = BackupProbe.Stated(context.Topology);
        foreach (BackupRepository repository in backup.Repositories)
            await context.Report.StepAsync($"{kind} backup to {repository.Name}", $"Backing up to {repository.Name} ({kind})", () =>
                RunAsync(context, repository, kind, cancel)
            );
        BackupSet set = await BackupProbe.LookAsync(context, cancel);
        return [.. backup.Repositories.Select(r => set.Backups.LastOrDefault(b => b.Repository == r.Name)).OfType<StoredBackup>()];
    }

    private static async Task RunAsync(CommandContext context, BackupRepository repository, string kind, CancellationToken cancel)
    {
        // A running backup cannot replace this one, because it may not contain the latest changes.
        const string Waiting = "another backup is in progress";
        var result = await new RepositoryJob(context, repository).RunWhenUnlockedAsync(new Request(kind), Waiting, s_limit, cancel);
        if (result.Code == RepositoryJob.Locked)
            throw DeployException.Failed(
                "Another backup is still in progress after a day.",
                "Wait for it to finish. 'backups' lists completed backups."
            );
        // The job's output is not in the log of the repository's service, so the message must contain the error.
        string again = $"'backup --{kind}' again";
        if (result.Code == Interrupted)
            result.Need($"The backup to {repository.Name} was interrupted", $"When 'status' shows a leader, run {again}.");
        result.Need($"The backup to {repository.Name} failed", $"Run 'doctor' to check the members and the repository, then run {again}.");
    }

    [AgentJob("backup", "backup.repository.back_up")]
    internal sealed record Request(string Kind) : IAgentRequest<Done>;
}
