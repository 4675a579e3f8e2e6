using System.Security.Cryptography;
using HAPostgres.Estimates;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>Selects a free subnet. Swarm's own allocation ignores the hosts' addresses and routes.</summary>
/// <param name="pools">The swarm's address pools.</param>
/// <param name="length">The prefix length of a new subnet.</param>
/// <param name="routed">The addresses and routes of the hosts and of the operator.</param>
internal sealed class SubnetChoice(IEnumerable<string> pools, int length, IReadOnlyList<Subnet> routed)
{
    /// <summary>A cloud network usually has this size, although a host has a route only to its own part of it.</summary>
    private const int NeighborhoodLength = 16;

    private const int Candidates = 256;

    /// <summary>For hosts that route all of the swarm's pools. Docker assigns its bridges from 172.17.0.0 upward.</summary>
    private static readonly string[] s_reserve = ["172.28.0.0/15", "10.0.0.0/8", "192.168.0.0/16", "172.16.0.0/12", "198.18.0.0/15"];

    /// <param name="taken">The subnets of other networks.</param>
    /// <returns>Null if none is free.</returns>
    public Subnet? Next(IReadOnlyList<Subnet> taken)
    {
        Subnet[] near = [.. routed.Select(static r => r with { Length = Math.Min(r.Length, NeighborhoodLength) })];
        var choices =
            from ranges in new[] { pools, s_reserve }
            from avoided in new[] { near, routed }
            select ranges
                .Select(Subnet.Parse)
                .SelectMany(Descending)
                .Where(s => !avoided.Concat(taken).Any(s.Overlaps))
                .Take(Candidates)
                .ToList();
        // A fixed choice would collide with a concurrent setup, or with a removed network that a host has not yet released.
        return choices.FirstOrDefault(static c => c.Count > 0) is { } free ? free[RandomNumberGenerator.GetInt32(free.Count)] : null;
    }

    /// <summary>Swarm and most address plans begin at the other end.</summary>
    private IEnumerable<Subnet> Descending(Subnet pool)
    {
        long size = new Subnet(0, length).Size;
        for (long offset = pool.Size - size; offset >= 0; offset -= size)
            yield return new((uint)(pool.Network.Address + offset), length);
    }
}
