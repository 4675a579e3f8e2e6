using HAPostgres.Artifacts;
using HAPostgres.Artifacts.Writing;
using Microsoft.Build.Framework;

namespace HAPostgres.Build;

/// <summary>Renders every manifest of a project, each to a folder of its own.</summary>
public sealed class RenderArtifacts : Microsoft.Build.Utilities.Task
{
    /// <summary>With the metadata Overlay: the file that the environment asks for, or nothing. With none, what was rendered goes.</summary>
    public ITaskItem[] Manifests { get; set; } = [];

    /// <summary>What was rendered; read back by the targets, which cannot know the files before a manifest is read.</summary>
    [Required]
    public string ListFile { get; set; } = "";

    /// <summary>Where the folders of the clusters go; by default to "artifacts" beside each manifest.</summary>
    public string OutputRoot { get; set; } = "";

    /// <summary>The folder of the rules' pages, which every reported mistake links to.</summary>
    [Required]
    public string RulePages { get; set; } = "";

    /// <summary>What the compiler wrote, with the generated classes in it; empty where the language has no source generators.</summary>
    public string Assembly { get; set; } = "";

    /// <summary>Files that the manifests name, there or not: the targets watch them.</summary>
    [Output]
    public ITaskItem[] SqlFiles { get; set; } = [];

    public override bool Execute()
    {
        List<RenderedCluster> clusters =
        [
            .. Manifests.Select(m => Render(m.GetMetadata("FullPath"), m.GetMetadata("Overlay"))).OfType<RenderedCluster>(),
        ];
        CheckNames(clusters);
        if (!Log.HasLoggedErrors)
            CheckTogether(clusters);
        if (!Log.HasLoggedErrors && Assembly.Length > 0)
            CheckClasses(clusters);
        if (Log.HasLoggedErrors)
            return false;
        try
        {
            string[] edited =
            [
                .. clusters.SelectMany(static c => ArtifactSums.Edited(c.Directory).Select(file => Path.Combine(c.Directory, file))),
            ];

            // Nothing is written before every manifest was found valid.
            foreach (string change in new RenderedFiles(ListFile).Write(clusters))
                Log.LogMessage(MessageImportance.Low, "HAPostgres: {0}", change);
            foreach (string file in edited)
                Log.LogWarning("HAPostgres: {0} was edited manually and has been regenerated from the manifest.", file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Log.LogError($"HAPostgres could not write the rendered files: {exception.Message}");
            return false;
        }
        foreach (RenderedCluster cluster in clusters)
            Log.LogMessage(MessageImportance.High, "HAPostgres: {0} -> {1}", cluster.Name, cluster.Directory);
        return true;
    }

    /// <returns>Null where an error was reported.</returns>
    private RenderedCluster? Render(string path, string overlayPath)
    {
        try
        {
            if (ReadFile(path) is not { } manifest)
                return Refuse([BuildRules.UnreadableManifest(path)]);
            ManifestFile? overlay = overlayPath.Length == 0 ? null : ReadFile(overlayPath);
            if (overlayPath.Length > 0 && overlay is null)
                return Refuse([BuildRules.MissingOverlay(path, overlayPath)]);

            CompilationResult result = ManifestCompiler.Compile(manifest, overlay);
            // The generator has reported the errors, unless it was disabled. Warnings are reported by the generator only.
            if (result.HasErrors || result.Topology is null)
                return Refuse(result.Diagnostics.Where(static d => d.Rule.Severity == RuleSeverity.Error));
            IEnumerable<string> named = result.Topology.Postgres.Databases.SelectMany(static d => d.SqlFiles);
            SqlFiles =
            [
                .. SqlFiles,
                .. named.Select(f => new Microsoft.Build.Utilities.TaskItem(Path.Combine(Path.GetDirectoryName(path)!, f))),
            ];
            HAPostgres.SqlFiles sql = HAPostgres.SqlFiles.Read(result.Topology, manifest, overlay);
            // A source generator may not read files, so this task also reports the warnings of SQL files.
            foreach (ManifestDiagnostic warning in sql.Warnings)
                Report(warning);
            if (sql.Errors.Count > 0)
                return Refuse(sql.Errors);
            if (ConfigSizes.Check(result.Topology, path) is { Count: > 0 } large)
                return Refuse(large);
            string root = Path.GetFullPath(OutputRoot.Length > 0 ? OutputRoot : Path.Combine(Path.GetDirectoryName(path)!, "artifacts"));
            return new(
                new(path, result.Topology, result.Suppressed),
                manifest,
                overlay,
                root,
                ArtifactRenderer.Render(result.Topology, sql.Texts)
            );
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            return Refuse([BuildRules.Bug(path, exception)]);
        }

        RenderedCluster? Refuse(IEnumerable<ManifestDiagnostic> errors)
        {
            foreach (ManifestDiagnostic error in errors)
                Report(error);
            return null;
        }
    }

    private void CheckNames(List<RenderedCluster> clusters)
    {
        foreach (IGrouping<string, RenderedCluster> same in clusters.GroupBy(static c => c.Directory, StringComparer.OrdinalIgnoreCase))
        {
            foreach (RenderedCluster second in same.Skip(1))
                Report(BuildRules.SameFolder(second.ManifestPath, second.Name, same.First().ManifestPath, same.Key));
        }
    }

    private void CheckTogether(List<RenderedCluster> clusters)
    {
        IEnumerable<ProjectConflict> conflicts = ProjectRules
            .Check(clusters.Select(static c => c.Manifest))
            .Where(static c => c.Rule.Severity == RuleSeverity.Error);
        var byPath = clusters.ToDictionary(static c => c.ManifestPath, StringComparer.Ordinal);
        foreach (ManifestDiagnostic error in ProjectRules.Locate(conflicts, path => (byPath[path].Text, byPath[path].Overlay)))
            Report(error);
    }

    private void CheckClasses(List<RenderedCluster> clusters)
    {
        HashSet<string> compiled = GeneratedClasses.DigestsIn(Assembly);
        foreach (RenderedCluster cluster in clusters.Where(c => !compiled.Contains(TopologyDigest.Of(c.Topology))))
            Report(BuildRules.NoClass(cluster.ManifestPath, cluster.Name, Assembly));
    }

    private static ManifestFile? ReadFile(string path)
    {
        try
        {
            return ManifestFile.Read(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private delegate void Logger(
        string? subcategory,
        string code,
        string? helpKeyword,
        string helpLink,
        string file,
        int line,
        int column,
        int endLine,
        int endColumn,
        string message,
        params object[] arguments
    );

    /// <summary>In the form of the compiler's own line; a subcategory would change it.</summary>
    private void Report(ManifestDiagnostic diagnostic)
    {
        SourceLocation at = diagnostic.Location;
        Logger log = diagnostic.Rule.Severity == RuleSeverity.Error ? Log.LogError : Log.LogWarning;
        log(
            null,
            diagnostic.Rule.Id,
            null,
            diagnostic.Rule.PageIn(RulePages),
            at.Path,
            at.Start.Line + 1,
            at.Start.Column + 1,
            at.End.Line + 1,
            at.End.Column + 1,
            "{0}",
            diagnostic.Message
        );
    }
}
