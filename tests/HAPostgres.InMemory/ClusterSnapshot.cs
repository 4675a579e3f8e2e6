using System.Collections.Concurrent;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.InMemory;

/// <summary>The state and the secret files of a cluster that is prepared once per test run and cloned for each test.</summary>
/// <param name="Duration">The virtual time that the preparation took.</param>
internal sealed record ClusterSnapshot(InMemoryCluster Cluster, IReadOnlyDictionary<string, byte[]> Files, TimeSpan Duration)
{
    private static readonly ConcurrentDictionary<string, Lazy<ClusterSnapshot>> s_snapshots = new();

    /// <summary>Returns an independent copy of the prepared cluster, and advances the clock as the preparation would.</summary>
    /// <param name="key">Identifies the preparation, including all of its arguments.</param>
    /// <param name="prepare">Callbacks that it sets on the cluster are not cloned.</param>
    public static async Task<InMemoryCluster> CloneAsync(TimeProvider clock, string key, Func<TimeProvider, Task<InMemoryCluster>> prepare)
    {
        ClusterSnapshot snapshot = s_snapshots.GetOrAdd(key, _ => new(() => Take(prepare))).Value;
        await Task.Delay(snapshot.Duration, clock);
        InMemoryCluster clone = new(clock);
        // The first command creates etcd and its callbacks.
        clone.Open(snapshot.Cluster.Manifest).Dispose();
        // JsonNode initializes itself on the first read, which is not thread-safe.
        lock (snapshot)
            StateCopy.Into(clone, snapshot.Cluster);
        foreach ((string name, byte[] content) in snapshot.Files)
        {
            string path = Path.Combine(clone.Secrets.FullName, name);
            PrivateFile.CreateDirectory(Path.GetDirectoryName(path)!);
            PrivateFile.Write(path, content);
        }
        return clone;
    }

    private static ClusterSnapshot Take(Func<TimeProvider, Task<InMemoryCluster>> prepare)
    {
        ClusterSnapshot? snapshot = null;
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await prepare(clock);
            string root = cluster.Secrets.FullName;
            var files = Directory
                .GetFiles(root, "*", SearchOption.AllDirectories)
                .ToDictionary(file => Path.GetRelativePath(root, file), File.ReadAllBytes);
            snapshot = new(cluster, files, clock.GetUtcNow() - VirtualTime.Epoch);
        });
        return snapshot!;
    }
}
