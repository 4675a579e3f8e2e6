using System.Text;
using HAPostgres.Artifacts.Stack;
using HAPostgres.Artifacts.Templates;

namespace HAPostgres.Artifacts;

/// <summary>Finds rendered files that Docker Swarm would reject as configs.</summary>
internal static class ConfigSizes
{
    /// <param name="manifestPath">The file at which the errors are reported.</param>
    /// <returns>An error for each config that is too large.</returns>
    public static IReadOnlyList<ManifestDiagnostic> Check(ClusterTopology topology, string manifestPath) =>
        [
            .. from config in new ConfigFiles(topology, new TemplateRenderer(TemplateSet.Embedded, TemplateModel.Of(topology))).All
            let bytes = Encoding.UTF8.GetByteCount(config.Artifact.Text)
            where bytes >= BuildRules.ConfigLimit
            select BuildRules.LargeConfig(manifestPath, config.Artifact.RelativePath, bytes),
        ];
}
