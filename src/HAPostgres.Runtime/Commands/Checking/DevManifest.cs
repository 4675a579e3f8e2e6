namespace HAPostgres.Runtime.Commands.Checking;

/// <summary>Compiles the manifest of a development cluster. Warnings concern production, so only errors are reported.</summary>
internal static class DevManifest
{
    public static (ClusterTopology Topology, IReadOnlyDictionary<string, string> SqlFiles) Compile(ManifestSource source)
    {
        ManifestCheck check = ManifestCheck.Run([source]);
        return check.Errors == 0 ? (check.Results[0].Topology!, check.Files[0].Texts) : throw Invalid(check.Findings);
    }

    /// <summary>Checks no rules, so that a mistake in the manifest does not prevent the use or the removal of its cluster.</summary>
    public static ClusterTopology Resolve(ManifestSource source)
    {
        CompilationResult result = ManifestCompiler.Compile(source.Manifest, source.Overlay, rules: []);
        return result.Topology ?? throw Invalid(result.Diagnostics);
    }

    private static DeployException Invalid(IEnumerable<ManifestDiagnostic> findings) =>
        DeployException.Failed(
            string.Join(Environment.NewLine, findings.Where(static f => f.Rule.Severity == RuleSeverity.Error)),
            "Correct the manifest. Nothing was changed."
        );
}
