using System.CommandLine;
using HAPostgres.Artifacts.Writing;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Checking;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Commands;

/// <summary>The one command that needs no swarm: it looks at manifests alone.</summary>
internal static class CheckCommand
{
    private static readonly Option<bool> s_sarif = new("--sarif") { Description = "Write diagnostics to standard output as SARIF 2.1.0." };

    /// <param name="compiled">The cluster that the program was compiled for; null for one that reads the rendered files of any.</param>
    public static Command Build(ClusterTopology? compiled)
    {
        DetailedCommand command = new(
            "check",
            "Validate the manifest and print all diagnostics, including warnings that an incremental build does not repeat. Also "
                + "reports edited artifacts. Does not require Docker.",
            """
            Examples:
              check                                print all diagnostics
              check --sarif > findings.sarif       write a report for code scanning
              check --manifest a.hapg.json --manifest b.hapg.json

            Exit codes: 0 no errors; 1 errors or edited artifacts; 3 invalid usage or
            unreadable manifest.
            """
        );
        foreach (Option option in ManifestOptions.All.Append(s_sarif))
            command.Options.Add(option);
        command.SetAction(
            (parsed, cancel) =>
            {
                RunOptions run = GlobalOptions.Read(parsed);
                bool sarif = parsed.GetValue(s_sarif);
                Reporter report = new(run.Json || sarif);
                return FailureReport.GuardAsync(
                    command.Name,
                    report,
                    run.Verbose,
                    async () =>
                    {
                        Usage.RejectConflict(run.Json && sarif, "--json and --sarif are mutually exclusive.");
                        ManifestCheck check = await ManifestCheck.RunAsync(() => ManifestOptions.Read(parsed, compiled?.Name), cancel);
                        await Console.Out.WriteAsync(
                            sarif ? SarifLog.Write(check)
                            : run.Json ? FindingsJson.Write(check)
                            : FindingsText.Write(check)
                        );
                        if (compiled is not null)
                            WarnOfAnotherState(check, compiled, report);
                        return check.Errors > 0 | Edited(Artifacts(run.Artifacts, check, compiled), report)
                            ? ExitCode.Failed
                            : ExitCode.Success;
                    },
                    cancel
                );
            }
        );
        return command;
    }

    /// <summary>Those that were rendered at all: a manifest alone can be checked, too.</summary>
    private static IEnumerable<ArtifactsDirectory> Artifacts(string? option, ManifestCheck check, ClusterTopology? compiled)
    {
        if (option is not null)
            return [ArtifactsDirectory.FindAny(option)];
        IEnumerable<string> clusters = compiled is null
            ? check.Results.Select(static r => r.Topology?.Name).OfType<string>()
            : [compiled.Name];
        return clusters.Select(ArtifactsDirectory.FindNear).OfType<ArtifactsDirectory>();
    }

    private static bool Edited(IEnumerable<ArtifactsDirectory> artifacts, Reporter report)
    {
        string[] edited = [.. artifacts.SelectMany(static a => ArtifactSums.Edited(a.FullPath).Select(a.File))];
        foreach (string file in edited)
            report.Bad("artifacts", $"{file} was edited. 'deploy' rejects it, and the next build overwrites it.");
        return edited.Length > 0;
    }

    private static void WarnOfAnotherState(ManifestCheck check, ClusterTopology topology, Reporter report)
    {
        foreach (
            CompilationResult result in check.Results.Where(r =>
                !r.HasErrors && r.Topology?.Name == topology.Name && TopologyDigest.Of(r.Topology) != TopologyDigest.Of(topology)
            )
        )
            report.Warn(
                "executable",
                "built from a different version of this manifest or for another environment; run 'dotnet build' to update it"
            );
    }
}
