namespace HAPostgres.Hba;

/// <summary>The lines above one of pg_hba.conf: PostgreSQL takes the first that matches.</summary>
internal sealed class LinesAbove
{
    private static readonly HbaToken s_all = new("all", Quoted: false);

    private readonly List<(HbaLine Line, HashSet<HbaToken> Databases, HashSet<HbaToken> Roles)> _lines = [];

    /// <summary>The positions of the lines that list a role, so that a line is compared only with those that can cover it.</summary>
    private readonly Dictionary<HbaToken, List<int>> _byRole = [];

    public void Add(HbaLine line)
    {
        HashSet<HbaToken> roles = [.. line.Roles];
        foreach (HbaToken role in roles)
        {
            if (!_byRole.TryGetValue(role, out List<int>? positions))
                _byRole.Add(role, positions = []);
            positions.Add(_lines.Count);
        }
        _lines.Add((line, [.. line.Databases], roles));
    }

    /// <returns>The first of the lines that matches whatever this one does; null where there is none.</returns>
    public int? Covering(HbaLine line) => new[] { s_all, line.Roles[0] }.Min(role => First(role, line));

    private int? First(HbaToken role, HbaLine line) =>
        _byRole.TryGetValue(role, out List<int>? positions) && positions.FindIndex(i => Covers(i, line)) is >= 0 and int found
            ? positions[found]
            : null;

    private bool Covers(int position, HbaLine later)
    {
        (HbaLine earlier, HashSet<HbaToken> databases, HashSet<HbaToken> roles) = _lines[position];
        return (earlier.Type == later.Type || (earlier.Type == "host" && !later.IsLocal))
            && (earlier.Address == later.Address || earlier.Address is "all" or "0.0.0.0/0" or "0.0.0.0 0.0.0.0")
            && later.Databases.All(d => databases.Contains(d) || (databases.Contains(s_all) && !d.Is("replication")))
            && (roles.Contains(s_all) || later.Roles.All(roles.Contains));
    }
}
