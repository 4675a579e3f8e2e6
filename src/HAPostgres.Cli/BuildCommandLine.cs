using System.CommandLine;
using HAPostgres.Artifacts;
using HAPostgres.Artifacts.Writing;
using HAPostgres.Runtime;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Checking;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Cli;

/// <summary>What <c>dotnet build</c> does in a project with the package HAPostgres.Build, but for the generated classes.</summary>
internal static class BuildCommandLine
{
    private static readonly Option<string?> s_output = new("--output")
    {
        Description = "Output directory, with one subdirectory per cluster. Default: artifacts/ next to each manifest.",
        HelpName = "directory",
    };

    public static Command Build()
    {
        DetailedCommand command = new(
            "build",
            "Compile the manifest and render the artifacts. Writes nothing if there are errors. Does not require Docker.",
            """
            Examples:
              build                                build the nearest manifest
              build --environment production       apply the production overlay
              build --manifest a.hapg.json --manifest b.hapg.json

            Exit codes: 0 success; 1 manifest errors; 3 invalid usage or unreadable
            manifest; 7 a file could not be written.
            """
        );
        foreach (Option option in ManifestOptions.All.Append(s_output))
            command.Options.Add(option);
        command.SetAction(
            (parsed, cancel) =>
            {
                RunOptions run = GlobalOptions.Read(parsed);
                Reporter report = new(run.Json);
                return FailureReport.GuardAsync(
                    command.Name,
                    report,
                    run.Verbose,
                    () => RunAsync(parsed, run.Json, report, cancel),
                    cancel
                );
            }
        );
        return command;
    }

    private static async Task<ExitCode> RunAsync(ParseResult parsed, bool json, Reporter report, CancellationToken cancel)
    {
        string? output = parsed.GetValue(s_output);
        ManifestCheck check = await ManifestCheck.RunAsync(() => ManifestOptions.Read(parsed, cluster: null), cancel);
        await Console.Out.WriteAsync(json ? FindingsJson.Write(check) : FindingsText.Write(check), cancel);
        if (check.Errors > 0)
            return ExitCode.Failed;
        List<(string Directory, ClusterTopology Topology)> clusters =
        [
            .. check.Sources.Zip(check.Results, (source, result) =>
                (DirectoryOf(source.Manifest.Path, output, result.Topology!.Name), result.Topology!)
            ),
        ];
        if (clusters.GroupBy(static c => c.Directory).FirstOrDefault(static g => g.Skip(1).Any()) is { } same)
            throw new DeployException(
                ExitCode.BadUsage,
                $"Two manifests define the cluster {same.First().Topology.Name}, and both would be rendered to {same.Key}.",
                "Build them separately, each with a different --output."
            );
        foreach (((string directory, ClusterTopology topology), SqlFiles files) in clusters.Zip(check.Files))
        {
            // A signal abandons the rendering, but not the writing: a directory is never left half-written.
            IReadOnlyList<Artifact> rendered = await Task.Run(() => ArtifactRenderer.Render(topology, files.Texts), cancel)
                .WaitAsync(cancel);
            foreach (string file in Artifacts.Writing.ArtifactSums.Edited(directory))
                report.Warn("artifacts", $"overwriting {Path.Combine(directory, file)}, which was edited after it was rendered");
            WriteResult result = ArtifactWriter.Write(directory, rendered);
            report.Good("artifacts", $"{directory}: {Plural.Of(result.Written.Count, "file")} written, {result.Deleted.Count} deleted");
        }
        return ExitCode.Success;
    }

    private static string DirectoryOf(string manifest, string? output, string cluster) =>
        Path.GetFullPath(Path.Combine(output ?? Path.Combine(Path.GetDirectoryName(Path.GetFullPath(manifest))!, "artifacts"), cluster));
}
