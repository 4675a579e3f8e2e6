using System.Security.Cryptography.X509Certificates;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>
/// Asks after every change of the swarm whether all containers that run trust each other, and have the keys of their certificates.
/// </summary>
internal sealed class TrustWatch : IDisposable
{
    private readonly InMemoryCluster _cluster;
    private readonly Action<string, string> _after;
    private readonly List<string> _faults = [];
    private readonly Dictionary<string, (string Key, string? SignedBy)[]> _read = [];
    private readonly Dictionary<(string, string), bool> _pairs = [];

    public TrustWatch(InMemoryCluster cluster)
    {
        (_cluster, _after) = (cluster, cluster.Swarm.AfterChange);
        cluster.Swarm.AfterChange = (call, name) =>
        {
            _faults.AddRange(Faults().Select(f => $"after {call} {name}: {f}"));
            _after(call, name);
        };
    }

    public void AssertNobodyDistrusted() => Assert.Empty(_faults);

    public void Dispose() => _cluster.Swarm.AfterChange = _after;

    /// <summary>What containers of the cluster find below /run/secrets, by service.</summary>
    public static IReadOnlyList<(string Service, IReadOnlyDictionary<string, string> Files)> Mounted(InMemoryCluster cluster) =>
        [
            .. cluster
                .Swarm.Services.Where(static s => s.Spec!.Name!.StartsWith("orders_", StringComparison.Ordinal))
                .SelectMany(s =>
                    cluster
                        .Swarm.ListTasks(new() { Filters = Filters.Of("service", s.ID!) })
                        // The status page's server has no secrets and makes no TLS connections.
                        .Where(static t => t.Status!.State == TaskState.Running && t.Spec!.ContainerSpec!.Secrets is { Count: > 0 })
                        .Select(t => (s.Spec!.Name!, cluster.Swarm.Objects.MountedBy(t.Spec!.ContainerSpec!)))
                ),
        ];

    private IEnumerable<string> Faults()
    {
        IReadOnlyList<(string Service, IReadOnlyDictionary<string, string> Files)> all = Mounted(_cluster);
        HashSet<string>[] trusted =
        [
            .. all.Select(a => a.Files["ca.crt"]).Distinct().Select(f => Read(f).Select(static c => c.Key).ToHashSet()),
        ];
        foreach ((string service, IReadOnlyDictionary<string, string> files) in all)
        {
            foreach (
                (string file, string text) in files.Where(static f => f.Key.EndsWith(".crt", StringComparison.Ordinal) && f.Key != "ca.crt")
            )
            {
                if (!trusted.All(t => t.Contains(Read(text)[0].SignedBy!)))
                    yield return $"{file} of {service} is not trusted by all";
                // Without it a service only reads when the certificate ends.
                if ((files.GetValueOrDefault($"{file}.key") ?? files.GetValueOrDefault($"{file[..^4]}.key")) is not { } key)
                    continue;
                if (!_pairs.TryGetValue((text, key), out bool fits))
                    _pairs[(text, key)] = fits = Fits(text, key);
                if (!fits)
                    yield return $"{file} of {service} has another key";
            }
        }
    }

    private (string Key, string? SignedBy)[] Read(string pem)
    {
        if (_read.TryGetValue(pem, out (string, string?)[]? known))
            return known;
        X509Certificate2Collection all = [];
        all.ImportFromPem(pem);
        return _read[pem] = [.. all.Select(static c => ClusterCertificate.Of("", "", [], c)).Select(static c => (c.Key, c.SignedBy))];
    }

    private static bool Fits(string certificate, string key)
    {
        try
        {
            using X509Certificate2 _ = X509Certificate2.CreateFromPem(certificate, key);
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
