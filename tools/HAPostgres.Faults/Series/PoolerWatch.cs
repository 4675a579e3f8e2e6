using System.Collections.Concurrent;
using HAPostgres.Cluster;
using HAPostgres.Faults.Running;

namespace HAPostgres.Faults.Series;

/// <summary>Logs in at the pooler of each host every second: clients that know all hosts hide one that has stopped serving.</summary>
internal sealed class PoolerWatch : IAsyncDisposable
{
    private readonly ConcurrentQueue<(string Host, TimeSpan At)> _answers = [];
    private readonly Task _asking;
    private volatile bool _isDisposed;

    public PoolerWatch(FaultCluster cluster) => _asking = Task.WhenAll(cluster.Topology.Hosts.Select(h => AskAsync(cluster, h.Name)));

    /// <summary>When each host has answered a query. The start counts as an answer: the cluster is healthy then.</summary>
    public ILookup<string, TimeSpan> Answers => _answers.ToLookup(static a => a.Host, static a => a.At, StringComparer.Ordinal);

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _asking;
    }

    private async Task AskAsync(FaultCluster cluster, string host)
    {
        string pooler = cluster.Whole.ConnectionString(cluster.Topology.PgBouncer.Port, host);
        _answers.Enqueue((host, Ledger.Now));
        while (!_isDisposed)
        {
            if (await FaultCluster.WhyNotAsync(pooler) is null)
                _answers.Enqueue((host, Ledger.Now));
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }
}
