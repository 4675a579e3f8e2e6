using System.Globalization;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Backups;

/// <summary>
/// A restored cluster has the system id of the one that was backed up, and pgBackRest would take the WAL of both. So each repository names
/// the swarm whose cluster may write. Here another swarm's archive is taken over, once nobody writes into it.
/// </summary>
internal sealed class ArchiveOwnership(CommandContext context)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(3);

    /// <summary>For a leader that is replaced, and for a file that is sent again.</summary>
    private static readonly TimeSpan s_slack = TimeSpan.FromMinutes(2);

    private List<BackupRepository> _others = [];

    private List<BackupRepository> _unseen = [];

    /// <summary>For the one who confirms a restore: which archives may be another cluster's. Empty where each was read.</summary>
    public string Unseen =>
        _unseen.Count == 0
            ? ""
            : $" Could not determine which cluster owns the archive in {Names(_unseen)}. If another cluster still writes there, first "
                + "give this cluster a different path or directory in backup.repositories.";

    /// <summary>An owner closes a WAL file in each recovery point, also where nothing is written.</summary>
    private TimeSpan Silence => (2 * context.Topology.Objectives.RecoveryPoint.TimeSpan) + s_slack;

    /// <summary>Asks each repository whose it is.</summary>
    /// <returns>For the one who confirms: which archives are another cluster's. Empty where none is known to be.</returns>
    public async Task<string> LookAsync(CancellationToken cancel)
    {
        Observation<string>[] owners = await Task.WhenAll(
            Repositories.Select(r => Observation.TryAsync(async () => (await RunAsync(r, ["show"], s_limit, cancel)).Observed, cancel))
        );
        _others = [];
        _unseen = [];
        foreach ((BackupRepository repository, Observation<string> look) in Repositories.Zip(owners))
        {
            if (!look.IsSeen(out string? owner, out string? reason))
            {
                context.Report.Warn(repository.Name, $"could not determine which cluster owns the archive: {reason}");
                _unseen.Add(repository);
            }
            else if (owner != "ours")
                _others.Add(repository);
        }
        return _others.Count == 0
            ? ""
            : $" The archive in {Names(_others)} belongs to a cluster in another swarm. If no WAL arrives there for "
                + $"{Silence.TotalMinutes:0.#} min, this cluster takes over the archive. Otherwise, this cluster does not archive to "
                + "it.";
    }

    /// <summary>Before the data of a repository comes: that alone does not make the archive this cluster's.</summary>
    public Task LeaveAsync(CancellationToken cancel) =>
        Task.WhenAll(
            _others.Select(async r =>
            {
                var result = await RunAsync(r, ["leave"], s_limit, cancel);
                if (!result.Succeeded)
                    throw DeployException.Failed(
                        $"Could not mark the archive in {r.Name} as owned by another cluster: {result.Error}.",
                        $"Nothing was changed. Run 'logs {r.Name}' for details."
                    );
            })
        );

    /// <summary>Takes over the archives that are another cluster's, and says of each what came of it.</summary>
    /// <returns>Whether this cluster archives into all repositories; false also where one could not be read.</returns>
    public async Task<bool> TakeAsync(CancellationToken cancel)
    {
        bool[] taken = await Task.WhenAll(_others.Select(r => TakeAsync(r, cancel)));
        return _unseen.Count == 0 && taken.All(static t => t);
    }

    private IReadOnlyList<BackupRepository> Repositories => [.. context.Topology.Backup?.Repositories ?? []];

    private async Task<bool> TakeAsync(BackupRepository repository, CancellationToken cancel)
    {
        string seconds = Silence.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
        var result = await context.Report.StepAsync(
            $"take over the archive in {repository.Name}",
            $"Taking over the archive in {repository.Name} if no WAL arrives for {Silence.TotalMinutes:0.#} min",
            () => RunAsync(repository, ["take", seconds], Silence + s_limit, cancel),
            static r => r.Succeeded
        );
        if (result.Succeeded)
            context.Report.Good(repository.Name, "this cluster now owns the archive");
        else
            context.Report.Warn(
                repository.Name,
                (
                    result.Code == "foreign-wal"
                        ? "another cluster is writing to the archive, so this cluster does not archive to it. "
                        : "could not take over the archive, so this cluster does not archive to it: " + $"{result.Error}. "
                )
                    + "Give this cluster a different path or directory in backup.repositories. If the other cluster is permanently "
                    + "gone, run 'backup take-over' instead."
            );
        return result.Succeeded;
    }

    private Task<AgentResult<string>> RunAsync(BackupRepository repository, string[] action, TimeSpan limit, CancellationToken cancel) =>
        new RepositoryJob(context, repository).RunAsync(new Request(action, context.Swarm.SwarmId), limit, cancel);

    private static string Names(IEnumerable<BackupRepository> repositories) =>
        string.Join(" and ", repositories.Select(static r => r.Name));

    [AgentJob("archive-owner", "backup.repository.ownership")]
    internal sealed record Request(string[] Action, string Swarm) : IAgentRequest<string>;
}
