using HAPostgres.InMemory;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Asks after every change of the swarm whether members and poolers can log in.</summary>
internal sealed class LoginWatch : IDisposable
{
    private readonly InMemoryCluster _cluster;
    private readonly Action<string, string> _after;
    private readonly List<string> _lockedOut = [];

    public LoginWatch(InMemoryCluster cluster)
    {
        (_cluster, _after) = (cluster, cluster.Swarm.AfterChange);
        cluster.Swarm.AfterChange = (call, name) =>
        {
            cluster.Settle();
            _lockedOut.AddRange(cluster.Roles.LockedOut().Select(l => $"after {call} {name}: {l}"));
            _after(call, name);
        };
    }

    public void AssertNobodyLockedOut() => Assert.Empty(_lockedOut);

    public void Dispose() => _cluster.Swarm.AfterChange = _after;
}
