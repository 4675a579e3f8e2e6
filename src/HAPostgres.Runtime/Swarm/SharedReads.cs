using System.Collections.Concurrent;

namespace HAPostgres.Runtime.Swarm;

/// <summary>Lets the parts of one report share the manager's lists, so that each list is requested once.</summary>
internal sealed class SharedReads
{
    private readonly AsyncLocal<Scope?> _scope = new();

    public async Task<T> DuringAsync<T>(Func<Task<T>> report)
    {
        _scope.Value = new();
        try
        {
            return await report();
        }
        finally
        {
            End();
        }
    }

    /// <summary>Makes all further reads of the current report new requests. A report that waits for a job must see changes.</summary>
    public void End() => _scope.Value?.Reads = null;

    /// <summary>A failed read is not kept. The callers must not modify the result.</summary>
    public async Task<T> ReadAsync<T>(string key, Func<Task<T>> read)
    {
        if (_scope.Value?.Reads is not { } reads)
            return await read();
        try
        {
            return await (Task<T>)reads.GetOrAdd(key, new Lazy<Task>(read)).Value;
        }
        catch
        {
            reads.TryRemove(key, out _);
            throw;
        }
    }

    private sealed class Scope
    {
        public ConcurrentDictionary<string, Lazy<Task>>? Reads { get; set; } = new();
    }
}
