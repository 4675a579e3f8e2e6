namespace HAPostgres;

/// <summary>What can go wrong around a manifest, before and after it is compiled. Shared by the generator and the build task.</summary>
internal static class BuildRules
{
    public static readonly RuleDescriptor InternalError = new("HAPG0000", "Internal error in HAPostgres", RuleSeverity.Error);

    public static readonly RuleDescriptor Unreadable = new("HAPG0090", "The manifest cannot be read", RuleSeverity.Error);

    public static readonly RuleDescriptor OverlayNotFound = new("HAPG0091", "No overlay file for the environment", RuleSeverity.Error);

    public static readonly RuleDescriptor NameTaken = new("HAPG0092", "Two manifests of a project have the same name", RuleSeverity.Error);

    public static readonly RuleDescriptor NotGenerated = new("HAPG0093", "The source generator did not run", RuleSeverity.Error);

    public static readonly RuleDescriptor SqlFile = new("HAPG0094", "An SQL file of a database cannot be used", RuleSeverity.Error);

    internal static readonly RuleDescriptor ConfigSize = new(
        "HAPG0095",
        "A rendered file is too large for a Swarm config",
        RuleSeverity.Error
    );

    /// <summary>Docker Swarm rejects a config of this many bytes or more.</summary>
    internal const int ConfigLimit = 1000 * 1024;

    internal static readonly RuleDescriptor SqlStatement = new("HAPG0096", "A statement cannot run in an SQL file", RuleSeverity.Error);

    internal static readonly RuleDescriptor SqlPrivilege = new(
        "HAPG0097",
        "A statement of an SQL file is likely to fail",
        RuleSeverity.Warning
    );

    public static IReadOnlyList<RuleDescriptor> All { get; } =
    [InternalError, Unreadable, OverlayNotFound, NameTaken, NotGenerated, SqlFile, ConfigSize, SqlStatement, SqlPrivilege];

    /// <param name="rule">The rule whose check threw; null where none had begun.</param>
    public static ManifestDiagnostic Bug(string path, Exception exception, RuleDescriptor? rule = null) =>
        new(
            InternalError,
            $"Internal error in {(rule is null ? "HAPostgres" : $"rule {rule.Id} of HAPostgres")}: "
                + $"{exception.GetType().FullName}: {OneLine(exception.Message)} {OneLine(exception.StackTrace?.Split('\n')[0])}. "
                + "Please report this bug and include the manifest. As a workaround, try reverting the last change to the manifest.",
            StartOf(path)
        );

    public static ManifestDiagnostic UnreadableManifest(string path) =>
        new(
            Unreadable,
            $"The manifest '{path}' cannot be read. Check the path in the HAPostgresManifest item and the file's permissions.",
            StartOf(path)
        );

    public static ManifestDiagnostic MissingOverlay(string path, string overlayPath) =>
        new(
            OverlayNotFound,
            $"HAPostgresEnvironment selects the overlay '{overlayPath}', which does not exist. Create the file ({{}} is "
                + "sufficient), or build without the environment.",
            StartOf(path)
        );

    /// <param name="otherPath">The manifest that has the name already.</param>
    /// <param name="className">The class that both would become.</param>
    public static ManifestDiagnostic SameClass(string path, string cluster, string otherPath, string className) =>
        new(
            NameTaken,
            $"The cluster '{cluster}' and the cluster in '{otherPath}' both generate the class '{className}'. Rename one of the "
                + "clusters.",
            StartOf(path)
        );

    /// <param name="otherPath">The manifest that is rendered to the folder already.</param>
    public static ManifestDiagnostic SameFolder(string path, string cluster, string otherPath, string folder) =>
        new(
            NameTaken,
            $"The cluster '{cluster}' and the cluster in '{otherPath}' are both rendered to '{folder}'. Rename one of the " + "clusters.",
            StartOf(path)
        );

    /// <param name="assembly">What was compiled without the class.</param>
    public static ManifestDiagnostic NoClass(string path, string cluster, string assembly) =>
        new(
            NotGenerated,
            $"The class for the cluster '{cluster}' is missing from '{assembly}'. The HAPostgres source generator did not run, "
                + "or its version differs from the build task's. See warning CS8784, CS8785 or CS9057 for the cause. If there is no "
                + "such warning, reference a single version of HAPostgres.Build and build with --no-incremental.",
            StartOf(path)
        );

    /// <param name="file">The rendered file, relative to the artifacts directory.</param>
    internal static ManifestDiagnostic LargeConfig(string path, string file, int bytes) =>
        new(
            ConfigSize,
            $"The rendered file '{file}' has {bytes} bytes, but a Docker Swarm config must be smaller than {ConfigLimit} bytes. Declare "
                + "fewer roles, databases, grants or settings, or split them between clusters.",
            StartOf(path)
        );

    internal static ManifestDiagnostic LargeManifest(string path) =>
        new(
            Unreadable,
            $"The file exceeds the limit of {ManifestFile.MaxLength} characters for a manifest. Check that it is the intended file, "
                + "or split its roles and databases between clusters.",
            StartOf(path)
        );

    private static SourceLocation StartOf(string path) => new(path, 0, 0, default, default);

    /// <summary>MSBuild and editors show the first line of a message only.</summary>
    private static string OneLine(string? text) => (text ?? "").Replace("\r", "").Replace('\n', ' ').Trim();
}
