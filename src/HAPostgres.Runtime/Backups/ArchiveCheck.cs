using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Backups;

/// <summary>
/// Lets pgBackRest itself check each repository: that it is of this cluster, that its settings fit, and that a WAL file which the leader
/// closes now arrives.
/// </summary>
internal static class ArchiveCheck
{
    /// <summary>The job waits 90 s for the repository's first start, and as long for the file.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(4);

    /// <returns>One check for each repository; none where the cluster has no backup.</returns>
    public static async Task<IReadOnlyList<Check>> RunAsync(CommandContext context, CancellationToken cancel) =>
        context.Topology.Backup is { } backup ? await Task.WhenAll(backup.Repositories.Select(r => RunAsync(context, r, cancel))) : [];

    private static async Task<Check> RunAsync(CommandContext context, BackupRepository repository, CancellationToken cancel)
    {
        var result = await new RepositoryJob(context, repository).RunAsync(new Request(), s_limit, cancel);
        return new Check(
            $"archive {repository.Name}",
            result.Succeeded,
            result.Succeeded ? "the leader archived a WAL segment successfully" : result.Error
        );
    }

    [AgentJob("archive-check", "backup.repository.check")]
    internal sealed record Request : IAgentRequest<Done>;
}
