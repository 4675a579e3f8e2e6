using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace HAPostgres.Client;

/// <summary>
/// Recognizes applications that were compiled against the releases c8723b09 and aade93c3, which registered other services. The releases
/// aade93c3 and a732716b have the same assembly version, so only the topology that their generator wrote tells them apart.
/// </summary>
internal static class EarlierRelease
{
    /// <summary>The default tags of the pooler's and the proxy's images in those releases.</summary>
    private static readonly string[] s_tags = ["04412eb73069", "2fde88da4716", "aab56850ccb0", "1377d98b822b"];

    public static bool HasCompiled(ClusterTopology cluster) =>
        Array.Exists([cluster.PgBouncer.Image, cluster.HAProxy.Image], static image => s_tags.Contains(image.Split(':')[^1]))
        || LacksStatementStatistics(cluster);

    /// <summary>Whether the application was compiled against c8723b09.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A trimmed application cannot replace its client assembly.")]
    public static bool IsVersion01() =>
        RuntimeFeature.IsDynamicCodeSupported
        && AppDomain
            .CurrentDomain.GetAssemblies()
            .Where(static a => !a.IsDynamic)
            .SelectMany(static a => a.GetReferencedAssemblies())
            .Any(static reference => reference is { Name: "HAPostgres.Client", Version: { Major: 0, Minor: 1 } });

    /// <summary>For a manifest with images.tag. Later releases load the library by default, and configure it if it is loaded.</summary>
    private static bool LacksStatementStatistics(ClusterTopology cluster)
    {
        PostgresTopology postgres = cluster.Postgres;
        bool hasDefaultImage =
            cluster.Patroni.Image == $"{cluster.CliImage.Replace("/cli:", "/patroni:", StringComparison.Ordinal)}-pg{postgres.Version}";
        bool wouldLoad = postgres.FindParameter("shared_preload_libraries")?.Value.Contains("pg_stat_statements", StringComparison.Ordinal)
            ?? (hasDefaultImage && postgres.FindParameter("compute_query_id") is null);
        return wouldLoad && postgres.FindParameter("pg_stat_statements.track_utility") is null;
    }
}
