namespace HAPostgres.Rules;

/// <summary>The cluster's own repositories and that of its primary cluster, each with the path of its settings.</summary>
internal static class StatedRepositories
{
    public static IEnumerable<(BackupRepository Repository, string Path)> Of(ClusterTopology topology)
    {
        for (int i = 0; i < topology.Backup?.Repositories.Count; i++)
            yield return (topology.Backup.Repositories[i], FormattableString.Invariant($"backup.repositories[{i}]"));
        if (topology.StandbyOf?.Repository is { } upstream)
            yield return (upstream.Source, "standbyOf.repository");
    }

    public static IEnumerable<(S3Repository Bucket, string Path)> Buckets(ClusterTopology topology) =>
        Of(topology).Where(static r => r.Repository.S3 is not null).Select(static r => (r.Repository.S3!, $"{r.Path}.s3"));
}
