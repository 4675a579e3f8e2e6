using HAPostgres.Artifacts.Monitoring;
using HAPostgres.Artifacts.Stack;
using HAPostgres.Artifacts.Templates;
using HAPostgres.Artifacts.Writing;
using HAPostgres.Resolving;

namespace HAPostgres.Artifacts;

/// <summary>From topology to files. Touches no file system, clock or network: the same topology gives the same bytes everywhere.</summary>
internal static class ArtifactRenderer
{
    /// <summary>For <c>"$schema"</c> in the manifest.</summary>
    private const string ManifestSchema = "cluster.hapg.schema.json";

    private static readonly string[] s_texts =
    [
        ".env.example",
        ".gitignore",
        "README.md",
        "QUICKSTART.md",
        "FILE_STRUCTURE.md",
        "scripts/hapg.sh",
        "scripts/setup.sh",
        "scripts/deploy.sh",
        "scripts/status.sh",
        "scripts/remove.sh",
    ];

    /// <summary>Renders with the templates that are part of this assembly.</summary>
    /// <param name="sqlFiles">The texts of the databases' SQL files, by their paths from the manifest.</param>
    /// <returns>Ordered by path (ordinal).</returns>
    /// <exception cref="TemplateException">A template does not fit the topology; with file, line and column.</exception>
    public static IReadOnlyList<Artifact> Render(ClusterTopology topology, IReadOnlyDictionary<string, string>? sqlFiles = null) =>
        Render(topology, TemplateSet.Embedded, sqlFiles);

    internal static IReadOnlyList<Artifact> Render(
        ClusterTopology topology,
        TemplateSet templates,
        IReadOnlyDictionary<string, string>? sqlFiles = null
    )
    {
        TemplateRenderer text = new(templates, TemplateModel.Of(topology));
        ConfigFiles configs = new(topology, text);
        List<Artifact> artifacts =
        [
            StackFile.Render(topology, configs),
            .. configs.All.Select(static c => c.Artifact),
            .. s_texts.Select(path => Artifact.From(path, text.Render(path))),
            Artifact.From("topology.svg", TopologyDrawing.Render(topology, DrawnState.Planned(topology), stacked: false)),
            .. (sqlFiles ?? new Dictionary<string, string>()).Select(static f => new Artifact(SqlFiles.ArtifactOf(f.Key), f.Value, false)),
            .. topology.Monitoring is null
                ? []
                : Monitoring(topology, text).ExceptBy(configs.All.Select(static c => c.Artifact.RelativePath), static a => a.RelativePath),
            .. templates.Below(ManifestSchema).Select(static file => Artifact.From(file.Path, file.Text)),
            .. templates
                .Below("images/")
                .Select(file => Artifact.From(file.Path, OwnImages.Render(file.Path, WithVersion(file.Text), topology))),
        ];
        artifacts.Add(ArtifactSums.Of(artifacts.OrderBy(static a => a.RelativePath, StringComparer.Ordinal)));
        return [.. artifacts.OrderBy(static a => a.RelativePath, StringComparer.Ordinal)];
    }

    private static IEnumerable<Artifact> Monitoring(ClusterTopology topology, TemplateRenderer text) =>
        [
            .. PrometheusFiles.Render(topology),
            PrometheusFiles.Discovering(topology),
            Artifact.From(PrometheusFiles.Alertmanager, text.Render(PrometheusFiles.Alertmanager)),
            AlertPage.Render(topology),
            .. Dashboards.Render(topology),
        ];

    // No templates, since this repository runs them as they are.
    private static string WithVersion(string text) => text.Replace("@VERSION@", ProductVersion.Full, StringComparison.Ordinal);
}
