using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.InMemory;

/// <summary>The poolers of a cluster in memory, by their addresses in the application network.</summary>
/// <param name="addresses">Those of the containers that run.</param>
internal sealed class InMemoryPoolers(Func<IReadOnlyList<string>> addresses)
{
    private static readonly PoolProbe.Pool[] s_pools = [new("app", "app", "4", "1", "3", "2", "7", "transaction")];

    public IReadOnlyList<string> Addresses => addresses();

    public HashSet<string> Paused { get; } = [];

    /// <summary>Those with transactions that run for longer than a pause waits.</summary>
    public HashSet<string> Busy { get; } = [];

    /// <summary>Those that take no connection.</summary>
    public HashSet<string> Silent { get; } = [];

    /// <summary>Which poolers were paused, in the order of the pauses.</summary>
    public List<string> Pauses { get; } = [];

    public void Pause(string address)
    {
        Paused.Add(address);
        Pauses.Add(address);
    }

    public JobAnswer Look(bool resume) =>
        JobAnswer.Of(JobAnswer.ReadEach(Addresses, Refusal, a => new Poolers.Reading(State(a, resume), null)));

    public JobAnswer Pools() => JobAnswer.Of(JobAnswer.ReadEach(Addresses, Refusal, static _ => s_pools));

    private string State(string address, bool resume)
    {
        if (!Paused.Contains(address))
            return "active";
        return resume && Paused.Remove(address) ? "resumed" : "paused";
    }

    private string? Refusal(string address) =>
        !Silent.Contains(address) ? null : $"connection to server at \"{address}\", port 6432 failed: Connection refused";
}
