using HAPostgres.InMemory;

namespace HAPostgres.Runtime.Tests;

/// <summary>A simulated cluster with one repository, which contains one backup.</summary>
internal static class BackupCluster
{
    public const string Manifest = """
        { "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }
        """;

    public const string Label = "20261130-100000F";

    /// <summary>One full backup, which ended at 10:00:03 UTC on 30 November 2026.</summary>
    public const string Info = """
        [{"archive":[{"database":{"id":1,"repo-key":1},"id":"17-1","max":"000000010000000000000006","min":"000000010000000000000001"}],
          "backup":[{"archive":{"start":"000000010000000000000002"},"database":{"id":1,"repo-key":1},
            "error":false,"info":{"delta":1,"repository":{"delta":1},"size":1},
            "label":"20261130-100000F","timestamp":{"start":1796032800,"stop":1796032803},"type":"full"}],
          "db":[{"id":1,"repo-key":1,"system-id":1,"version":"17"}],"name":"orders",
          "repo":[{"cipher":"aes-256-cbc","key":1,"status":{"code":0,"message":"ok"}}],"status":{"code":0,"message":"ok"}}]
        """;

    public static async Task<InMemoryCluster> UpAsync(TimeProvider clock)
    {
        InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
        cluster.Repository.Info = Info;
        return cluster;
    }
}
