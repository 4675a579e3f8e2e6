using System.Text.Json;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Repositories;

namespace HAPostgres.Runtime.Backups;

/// <summary>Verifies the repositories with a trial restore and the checksums of all backups and WAL.</summary>
internal static class Verification
{
    /// <summary>Longer than the image's own deadlines, which are 12 hours for the trial restore and 12 hours for the checksums.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromHours(25);

    public static async Task<ExitCode> RunAsync(CommandContext context, CancellationToken cancel)
    {
        List<VerificationResult> results = [];
        foreach (BackupRepository repository in BackupProbe.Stated(context.Topology).Repositories)
        {
            VerificationResult result = await context.Report.StepAsync(
                $"verify {repository.Name}",
                $"Verifying the backups in {repository.Name}",
                () => RunAsync(context, repository, cancel),
                static r => r.Passed
            );
            if (result.Passed)
                context.Report.Good(repository.Name, result.Text);
            else
                context.Report.Bad(repository.Name, result.Text);
            results.Add(result);
        }
        context.Report.Json(results);
        return results.All(static r => r.Passed) ? ExitCode.Success : ExitCode.Failed;
    }

    private static async Task<VerificationResult> RunAsync(CommandContext context, BackupRepository repository, CancellationToken cancel)
    {
        // The schedule verifies the first backup immediately. Its result cannot be reused, because it may not cover the newest backup.
        string waiting = $"another verification of {repository.Name} is in progress";
        var result = await new RepositoryJob(context, repository).RunWhenUnlockedAsync(new Request(), waiting, s_limit, cancel);
        return result.Succeeded
            ? VerificationResult.Parse(repository.Name, result.Value.GetRawText())
            : throw DeployException.Failed(
                result.Code == RepositoryJob.Locked
                    ? $"Another verification of {repository.Name} is in progress."
                    : $"Could not verify {repository.Name}: {result.Error}.",
                $"Run 'logs {repository.Name}' for details."
            );
    }

    [AgentJob("verify-backup", "backup.repository.verify")]
    internal sealed record Request : IAgentRequest<JsonElement>;
}
