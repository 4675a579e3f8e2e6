using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace HAPostgres.Cluster.Work.Web;

/// <summary>Holds each request after it has opened its connection, so that all requests have a connection at the same time.</summary>
internal sealed class ConnectionGate : DbConnectionInterceptor
{
    private TaskCompletionSource _full = new();
    private TaskCompletionSource _released = new();
    private int _missing;

    /// <returns>A task that completes when that many requests wait.</returns>
    public Task Hold(int requests)
    {
        (_full, _released) = (new(TaskCreationOptions.RunContinuationsAsynchronously), new());
        _missing = requests;
        return _full.Task;
    }

    public void Release() => _released.SetResult();

    public override Task ConnectionOpenedAsync(
        DbConnection connection,
        ConnectionEndEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        if (Interlocked.Decrement(ref _missing) == 0)
            _full.SetResult();
        return _released.Task.WaitAsync(cancellationToken);
    }
}
