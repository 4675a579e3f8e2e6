using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Restore;

/// <summary>The cluster that <c>restore --to</c> restores into. It keeps its name, members, passwords and repositories.</summary>
internal static class TargetCluster
{
    /// <summary>The job waits two minutes for a backup that is under way.</summary>
    private static readonly TimeSpan s_stanzaLimit = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan s_lastTimelineLimit = TimeSpan.FromMinutes(2);

    /// <exception cref="DeployException">The target cannot use the origin's data, or is not deployed.</exception>
    public static void Check(ClusterTopology origin, ClusterTopology target, bool deployed)
    {
        (string Setting, string Origin, string Target)[] same =
        [
            // An earlier version can restore the backups from before an upgrade.
            ("postgres.version", $"{origin.Postgres.Version}", $"{Math.Max(origin.Postgres.Version, target.Postgres.Version)}"),
            ("postgres.superuser", origin.Postgres.Superuser, target.Postgres.Superuser),
            ("postgres.replicationUser", origin.Postgres.ReplicationUser, target.Postgres.ReplicationUser),
        ];
        string[] different =
        [
            .. same.Where(static s => s.Origin != s.Target)
                .Select(s => $"{s.Setting} is {s.Origin} in {origin.Name} and {s.Target} in {target.Name}"),
        ];
        if (different.Length > 0)
            throw DeployException.BadUsage(
                $"{origin.Name} cannot be restored into {target.Name}: {string.Join("; ", different)}.",
                $"Use the same values in the manifest of {target.Name}, build, and recreate that cluster."
            );
        if (!deployed)
            throw DeployException.PreconditionMissing(
                $"{target.Name} is not deployed in this swarm.",
                $"Run 'setup' and 'deploy' for {target.Name} first to create an empty target cluster."
            );
    }

    /// <exception cref="DeployException">The repository could not be read.</exception>
    public static async Task<int> LastTimelineAsync(CommandContext context, BackupRepository repository, CancellationToken cancel)
    {
        var result = await new RepositoryJob(context, repository).RunAsync(new LastTimeline(), s_lastTimelineLimit, cancel);
        return result.Succeeded
            ? result.Value
            : throw DeployException.PreconditionMissing(
                $"The archive of {context.Topology.Name} in {repository.Name} could not be read: {result.Error}.",
                $"Run 'logs {repository.Name}' for details. Nothing was changed."
            );
    }

    /// <summary>Updates the stanza, which was created for the empty cluster and rejects WAL with another system identifier.</summary>
    public static async Task AcceptAsync(CommandContext context, BackupRepository repository, CancellationToken cancel)
    {
        var result = await new RepositoryJob(context, repository).RunAsync(new RepositoryJob.UpdateStanza(), s_stanzaLimit, cancel);
        result.Need(
            $"{context.Topology.Name} is restored, but {repository.Name} does not accept its WAL",
            $"Check 'logs {repository.Name}', and run 'restore --to' again when the repository responds. Until then, WAL "
                + "accumulates on the members."
        );
    }

    [AgentJob("last-timeline", "backup.catalog.last_timeline", Reads = true)]
    internal sealed record LastTimeline : IAgentRequest<int>;
}
