using System.Text.Json.Nodes;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Tests;

/// <summary>A simulated standby cluster.</summary>
internal static class StandbyCluster
{
    public const string Manifest = """
        { "name": "orders-dr", "hosts": ["a", "b", "c"], "standbyOf": { "cluster": "orders", "hosts": ["db1.example"] } }
        """;

    public const string FromBucket = """
        {
          "name": "orders-dr",
          "hosts": ["a", "b", "c"],
          "standbyOf": { "cluster": "orders", "repository": { "s3": { "bucket": "orders", "endpoint": "s3.example" } } }
        }
        """;

    public static Task<InMemoryCluster> UpAsync(TimeProvider clock, string manifest = Manifest) =>
        ClusterSnapshot.CloneAsync(clock, $"standby {manifest}", c => ReplayUpAsync(c, manifest));

    private static async Task<InMemoryCluster> ReplayUpAsync(TimeProvider clock, string manifest)
    {
        InMemoryCluster cluster = new(clock, "a", "b", "c");
        using (CommandContext context = cluster.Open(manifest))
        {
            // As copied from the machine of the other cluster's operator.
            new Certificates(context.Secrets.TlsDirectory, context.Topology).Complete([], []);
            PrivateFile.Write(
                context.Secrets.EnvPath,
                "POSTGRES_REPLICATION_PASSWORD=theirs\nHAPOSTGRES_UPSTREAM_KEY=key\nHAPOSTGRES_UPSTREAM_SECRET=secret\n"
            );
        }
        await cluster.SetupAsync(manifest);
        await cluster.DeployAsync(manifest);
        cluster.Settle();
        return cluster;
    }

    /// <summary>The same cluster after it was promoted.</summary>
    public static async Task<InMemoryCluster> PrimaryAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await UpAsync(clock);
        cluster.Patroni.Patch(new JsonObject { ["standby_cluster"] = null });
        return cluster;
    }
}
