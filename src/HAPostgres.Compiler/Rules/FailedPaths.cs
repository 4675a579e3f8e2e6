namespace HAPostgres.Rules;

/// <summary>Paths whose values could not be read, or of which no later rule can make sense.</summary>
internal sealed class FailedPaths
{
    /// <summary>More steps than any setting has. Only the name of a parameter or of an unknown setting adds further ones.</summary>
    private const int Depth = 12;

    private readonly HashSet<string> _failed = new(StringComparer.Ordinal);

    /// <summary>The paths of everything that contains a failed value.</summary>
    private readonly HashSet<string> _containers = new(StringComparer.Ordinal);

    public FailedPaths(IEnumerable<string> failed)
    {
        foreach (string path in failed)
            Add(path);
    }

    public void Add(string path)
    {
        _failed.Add(path);
        _containers.UnionWith(Containers(path));
    }

    /// <summary>Whether the path, something around it or something inside of it has failed.</summary>
    public bool Overlaps(string path) => _failed.Contains(path) || _containers.Contains(path) || Containers(path).Any(_failed.Contains);

    private static IEnumerable<string> Containers(string path) =>
        Enumerable.Range(0, path.Length).Where(i => i == 0 || path[i] is '.' or '[').Take(Depth).Select(i => path.Substring(0, i));
}
