namespace HAPostgres.Runtime.Commands.Checking;

/// <summary>Compiles manifests again: the build says each warning once, and not at all when it has nothing to do.</summary>
internal sealed record ManifestCheck(IReadOnlyList<ManifestDiagnostic> Findings, IReadOnlyList<CompilationResult> Results)
{
    /// <summary>The SQL files of each manifest's databases.</summary>
    public required IReadOnlyList<SqlFiles> Files { get; init; }

    public required IReadOnlyList<ManifestSource> Sources { get; init; }

    public int Errors => Findings.Count(static f => f.Rule.Severity == RuleSeverity.Error);

    public int Warnings => Findings.Count - Errors;

    /// <summary>Reads and compiles on another thread, so that SIGTERM and Ctrl-C end the command without waiting for either.</summary>
    public static Task<ManifestCheck> RunAsync(Func<IReadOnlyList<ManifestSource>> read, CancellationToken cancel) =>
        Task.Run(() => Run(read()), cancel).WaitAsync(cancel);

    public static ManifestCheck Run(IReadOnlyList<ManifestSource> sources)
    {
        CompilationResult[] results = [.. sources.Select(static s => ManifestCompiler.Compile(s.Manifest, s.Overlay))];
        SqlFiles[] files =
        [
            .. sources.Zip(results, static (source, result) =>
                result is { HasErrors: false, Topology: { } topology }
                    ? SqlFiles.Read(topology, source.Manifest, source.Overlay)
                    : new SqlFiles(new Dictionary<string, string>(), [])
            ),
        ];
        ProjectManifest[] valid =
        [
            .. sources
                .Zip(results)
                .Where(static pair => pair.Second is { HasErrors: false, Topology: not null })
                .Select(static pair => new ProjectManifest(pair.First.Manifest.Path, pair.Second.Topology!, pair.Second.Suppressed)),
        ];
        return new ManifestCheck(
            [
                .. results.SelectMany(static r => r.Diagnostics),
                .. files.SelectMany(static f => f.Errors.Concat(f.Warnings)),
                .. valid.SelectMany(static m => Artifacts.ConfigSizes.Check(m.Topology, m.Path)),
                .. ProjectRules.Locate(ProjectRules.Check(valid), path =>
                    sources.Select(static s => (s.Manifest, s.Overlay)).First(s => s.Manifest.Path == path)
                ),
            ],
            results
        )
        {
            Files = files,
            Sources = sources,
        };
    }
}
