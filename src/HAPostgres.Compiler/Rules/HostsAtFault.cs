namespace HAPostgres.Rules;

/// <summary>
/// Hosts on which the same thing is too much: one mistake, whose report works out the worst of them and names the others.
/// </summary>
/// <param name="Index">The worst one's position in the manifest.</param>
/// <param name="Worst">The host that lacks most.</param>
/// <param name="Others">Nothing, or " (likewise on "b", "c")".</param>
internal sealed record HostsAtFault(int Index, HostTopology Worst, string Others)
{
    /// <summary>As many as a line of a terminal has room for.</summary>
    private const int Shown = 10;

    /// <param name="hosts">All hosts.</param>
    /// <param name="missing">How much a host lacks; null where it has enough.</param>
    /// <returns>Null where all have enough.</returns>
    public static HostsAtFault? Find(EquatableArray<HostTopology> hosts, Func<HostTopology, decimal?> missing)
    {
        List<int>? found = null;
        (int worst, decimal most) = (-1, 0);
        for (int i = 0; i < hosts.Count; i++)
        {
            if (missing(hosts[i]) is not decimal lacks)
                continue;
            (found ??= []).Add(i);
            if (worst < 0 || lacks > most)
                (worst, most) = (i, lacks);
        }
        return found is null ? null : new(worst, hosts[worst], Name([.. found.Where(i => i != worst).Select(i => hosts[i].Name)]));
    }

    private static string Name(List<string> others) =>
        others.Count == 0
            ? ""
            : $" (also on {string.Join(", ", others.Take(Shown).Select(static h => $"\"{h}\""))}{(others.Count > Shown ? ", ..." : "")})";
}
