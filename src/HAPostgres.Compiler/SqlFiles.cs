using System.Text;
using HAPostgres.Json;
using HAPostgres.Manifests;
using HAPostgres.SqlScripts;

namespace HAPostgres;

/// <summary>The SQL files of a cluster's databases. They lie beside the manifest, and only what renders or checks reads them.</summary>
/// <param name="Texts">By the files' paths from the manifest.</param>
/// <param name="Errors">Files that cannot be used, and statements in them that cannot run.</param>
public sealed record SqlFiles(IReadOnlyDictionary<string, string> Texts, IReadOnlyList<ManifestDiagnostic> Errors)
{
    /// <summary>A file reaches the servers as a config of Docker Swarm, which holds less than 1000 KiB.</summary>
    private const int Limit = BuildRules.ConfigLimit;

    private static readonly UTF8Encoding s_strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Statements that are likely to fail, unless the manifest suppresses them.</summary>
    public IReadOnlyList<ManifestDiagnostic> Warnings { get; init; } = [];

    /// <summary>Where a file lies among the rendered ones.</summary>
    public static string ArtifactOf(string file) => $"sql/{file}";

    public static SqlFiles Read(ClusterTopology topology, ManifestFile manifest, ManifestFile? overlay)
    {
        var texts = new Dictionary<string, string>(StringComparer.Ordinal);
        List<ManifestDiagnostic> found = [];
        var root = new Lazy<JsonNode>(() => ManifestReader.Read(manifest, overlay, new DiagnosticSink())!);
        string folder = Path.GetDirectoryName(Path.GetFullPath(manifest.Path))!;
        EquatableArray<DatabaseTopology> databases = topology.Postgres.Databases;
        for (int d = 0; d < databases.Count; d++)
        {
            var check = new Lazy<SqlFileCheck>(() => new(topology.Postgres, databases[d]));
            for (int f = 0; f < databases[d].SqlFiles.Count; f++)
            {
                string file = databases[d].SqlFiles[f];
                if (Fault(Path.Combine(folder, file), out string text) is { } fault)
                    found.Add(
                        new ManifestPaths(root.Value).Diagnose(
                            BuildRules.SqlFile,
                            $"{file} of the database {databases[d].Name} {fault}",
                            $"postgres.databases[{d}].sqlFiles[{f}]"
                        )
                    );
                else
                {
                    texts[file] = text;
                    var source = new SourceText(Path.Combine(Path.GetDirectoryName(manifest.Path) ?? "", file), text);
                    found.AddRange(check.Value.Run(source));
                }
            }
        }
        // Several databases can list the same file.
        ILookup<RuleSeverity, ManifestDiagnostic> bySeverity = found.Distinct().ToLookup(static d => d.Rule.Severity);
        bool suppressed =
            bySeverity.Contains(RuleSeverity.Warning)
            && ManifestBinder
                .Bind(root.Value, new DiagnosticSink())
                .Manifest.Suppress.Exists(static s => s.Rule == BuildRules.SqlPrivilege.Id);
        return new(texts, [.. bySeverity[RuleSeverity.Error]]) { Warnings = suppressed ? [] : [.. bySeverity[RuleSeverity.Warning]] };
    }

    private static string? Fault(string path, out string text)
    {
        text = "";
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: >= Limit and long size })
                return $"has {size} bytes, but a Docker Swarm config must be smaller than {Limit} bytes. Split the file, or load its "
                    + "data with psql";
            byte[] content = File.ReadAllBytes(path);
            // The same on every machine, however git checks it out.
            text = s_strict.GetString(content).TrimStart('\uFEFF').Replace("\r\n", "\n");
            return text.Trim().Length == 0 ? "is empty. Add SQL statements, or remove the file from the manifest" : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return $"cannot be read: {exception.Message} The path is relative to the manifest's directory";
        }
        catch (ArgumentException)
        {
            return "is not valid UTF-8. Save it as UTF-8";
        }
    }
}
