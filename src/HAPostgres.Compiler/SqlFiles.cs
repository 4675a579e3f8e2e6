using System.Text;
using HAPostgres.Json;
using HAPostgres.Manifests;
using HAPostgres.SqlScripts;

namespace HAPostgres;

/// <summary>The SQL files of a cluster's databases. They lie beside the manifest, and only what renders or checks reads them.</summary>
/// <param name="Texts">By the files' paths from the manifest.</param>
/// <param name="Errors">Files that cannot be used, and statements in them that cannot run.</param>
internal sealed record SqlFiles(IReadOnlyDictionary<string, string> Texts, IReadOnlyList<ManifestDiagnostic> Errors)
{
    /// <summary>A file reaches the servers as a config of Docker Swarm, which holds less than 1000 KiB.</summary>
    private const int Limit = BuildRules.ConfigLimit;

    /// <summary>Statements that are likely to fail, unless the manifest suppresses them.</summary>
    public IReadOnlyList<ManifestDiagnostic> Warnings { get; init; } = [];

    /// <summary>Where a file lies among the rendered ones.</summary>
    public static string ArtifactOf(string file) => $"sql/{file}";

    public static SqlFiles Read(ClusterTopology topology, ManifestFile manifest, ManifestFile? overlay)
    {
        var scripts = new Dictionary<string, SqlScript>(StringComparer.Ordinal);
        List<ManifestDiagnostic> found = [];
        var root = new Lazy<JsonNode>(() => ManifestReader.Read(manifest, overlay, new DiagnosticSink())!);
        var uses = topology.Postgres.Databases.SelectMany(
            static (database, d) =>
                database.SqlFiles.Select((file, f) => (File: file, database.Name, Setting: $"postgres.databases[{d}].sqlFiles[{f}]"))
        );
        foreach ((string file, string database, string setting) in uses.GroupBy(static u => u.File).Select(static g => g.First()))
        {
            string path = Path.Combine(Path.GetDirectoryName(manifest.Path) ?? "", file);
            if (Fault(path, out string text) is { } fault)
                found.Add(
                    new ManifestPaths(root.Value).Diagnose(BuildRules.SqlFile, $"{file} of the database {database} {fault}", setting)
                );
            else if (SqlEncoding.FirstInvalid(text) is int at)
                found.Add(new(BuildRules.SqlFile, SourceText.ReplacementMessage, new SourceSpan(new(path, text), at, at + 1).ToLocation()));
            else
                // Every database encoding has a question mark, so the server accepts the comment.
                scripts[file] = new(new(path, text.Replace(SourceText.Replacement, '?')));
        }
        // Several databases can list the same file.
        ILookup<RuleSeverity, ManifestDiagnostic> bySeverity = found
            .Concat(SqlFileCheck.Run(topology.Postgres, scripts))
            .Distinct()
            .ToLookup(static d => d.Rule.Severity);
        bool suppressed =
            bySeverity.Contains(RuleSeverity.Warning)
            && ManifestBinder
                .Bind(root.Value, new DiagnosticSink())
                .Manifest.Suppress.Exists(static s => s.Rule == BuildRules.SqlPrivilege.Id);
        return new(scripts.ToDictionary(static s => s.Key, static s => s.Value.Text), [.. bySeverity[RuleSeverity.Error]])
        {
            Warnings = suppressed ? [] : [.. bySeverity[RuleSeverity.Warning]],
        };
    }

    private static string? Fault(string path, out string text)
    {
        text = "";
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: >= Limit and long size })
                return TooLarge(size);
            // The same on every machine, however git checks it out.
            text = File.ReadAllText(path).TrimStart('\uFEFF').Replace("\r\n", "\n");
            return text.Trim().Length == 0 ? "is empty. Add SQL statements, or remove the file from the manifest"
                : text is ['\0', ..] or [_, '\0', ..] ? "is in UTF-16 without a byte order mark. Save it as UTF-8"
                : Encoding.UTF8.GetByteCount(text) is >= Limit and int converted ? TooLarge(converted)
                : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return $"cannot be read: {exception.Message} The path is relative to the manifest's directory";
        }
    }

    private static string TooLarge(long size) =>
        $"has {size} bytes, but a Docker Swarm config must be smaller than {Limit} bytes. Split the file, or load its data with psql";
}
