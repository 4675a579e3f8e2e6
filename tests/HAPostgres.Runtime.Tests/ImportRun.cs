using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>An import of the database "shop" in memory.</summary>
internal static class ImportRun
{
    public const string Service = "orders-import";
    public const string Source = """ "importFrom": { "host": "old.example", "databases": ["shop"] }, """;

    public static string ImportManifest(string source = Source, string postgres = "") =>
        $$"""
            { {{source}} "name": "orders", "hosts": ["a", "b", "c"],
              "postgres": { {{postgres}} "databases": [{ "name": "shop", "connectionLimit": 120 }] } }
            """;

    /// <summary>Deploys a cluster, adds importFrom to its manifest, and runs the command lines.</summary>
    public static Task<InMemoryCluster> AfterAsync(TimeProvider clock, params string[] lines) =>
        ClusterSnapshot.CloneAsync(clock, $"import {string.Join(';', lines)}", c => ReplayAsync(c, lines));

    private static async Task<InMemoryCluster> ReplayAsync(TimeProvider clock, string[] lines)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, ImportManifest(source: ""));
        cluster.Use(ImportManifest()).SetPassword(InMemoryImport.Password);
        foreach (string line in lines)
            await cluster.RunAsync(line);
        return cluster;
    }

    public static InMemoryCluster Use(this InMemoryCluster cluster, string manifest)
    {
        cluster.Open(manifest).Dispose();
        return cluster;
    }

    public static void SetPassword(this InMemoryCluster cluster, string? password)
    {
        const string Assignment = "HAPOSTGRES_IMPORT_PASSWORD=";
        using CommandContext context = cluster.Open(cluster.Manifest);
        string path = context.Secrets.EnvPath;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var others = (File.Exists(path) ? File.ReadAllLines(path) : []).Where(static l =>
            !l.StartsWith(Assignment, StringComparison.Ordinal)
        );
        File.WriteAllLines(path, password is null ? others : others.Append(Assignment + password));
    }

    public static async Task SaysAsync(this InMemoryCluster cluster, string line, string words) =>
        Assert.Contains(words, (await cluster.RunAsync(line)).Said, StringComparison.Ordinal);

    /// <summary>Asserts that the import has left no record, service or secret.</summary>
    public static async Task AssertEndedAsync(this InMemoryCluster cluster, string phase)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        Assert.Equal(phase, cluster.Import.Phase);
        Assert.Empty(await UnfinishedOperation.ReadAsync(context, CancellationToken.None));
        Assert.DoesNotContain(cluster.Swarm.Names, static n => n.Contains(Service, StringComparison.Ordinal));
    }

    public static async Task AssertNoChangesAsync(this InMemoryCluster cluster)
    {
        Plan plan = await UpgradeRun.PlanAsync(cluster);
        Assert.Empty(plan.Changes);
        Assert.Empty(plan.Unseen);
    }
}
