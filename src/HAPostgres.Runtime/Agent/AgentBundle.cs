using System.Collections.Concurrent;
using System.IO.Compression;

namespace HAPostgres.Runtime.Agent;

/// <summary>Packs the modules that a job imports. They are part of the job's service, so no other swarm object is needed.</summary>
internal static class AgentBundle
{
    private const string Root = "agent/";

    /// <summary>Resource names by path. A build on Windows puts backslashes into the names.</summary>
    private static readonly Dictionary<string, string> s_files = typeof(AgentBundle)
        .Assembly.GetManifestResourceNames()
        .Where(static name => name.StartsWith(Root, StringComparison.Ordinal))
        .ToDictionary(static name => name[Root.Length..].Replace('\\', '/'));

    private static readonly ConcurrentDictionary<string, string> s_bundles = new();

    /// <returns>A zip archive in Base64.</returns>
    public static string For(string function) => s_bundles.GetOrAdd(function[..function.LastIndexOf('.')], Pack);

    private static string Pack(string module)
    {
        SortedDictionary<string, string> sources = new(StringComparer.Ordinal);
        Collect("hapg_agent.contract", sources);
        Collect($"hapg_agent.{module}", sources);
        using MemoryStream bytes = new();
        using (ZipArchive archive = new(bytes, ZipArchiveMode.Create))
        {
            foreach ((string path, string source) in sources)
            {
                using StreamWriter writer = new(archive.CreateEntry(path).Open());
                writer.Write(source);
            }
        }
        return Convert.ToBase64String(bytes.ToArray());
    }

    /// <summary>
    /// Adds a module, the SQL file of the same name, its packages and its imports. An import must be absolute, unindented and on one line.
    /// </summary>
    private static void Collect(string name, SortedDictionary<string, string> sources)
    {
        if (name.LastIndexOf('.') is > 0 and int dot)
            Collect(name[..dot], sources);
        string stem = name.Replace('.', '/');
        string path = s_files.ContainsKey($"{stem}.py") ? $"{stem}.py" : $"{stem}/__init__.py";
        if (sources.ContainsKey(path) || !s_files.TryGetValue(path, out string? resource))
            return;
        sources[path] = EmbeddedFile.Read(resource);
        if (s_files.TryGetValue($"{stem}.sql", out string? sql))
            sources[$"{stem}.sql"] = EmbeddedFile.Read(sql);
        foreach (string[] words in sources[path].Split('\n').Select(static line => line.Split(' ', ',')))
        {
            if (words is ["import", var module, ..])
                Collect(module, sources);
            else if (words is ["from", var package, "import", .. var names])
                Array.ForEach(names, imported => Collect($"{package}.{imported}", sources));
        }
    }
}
