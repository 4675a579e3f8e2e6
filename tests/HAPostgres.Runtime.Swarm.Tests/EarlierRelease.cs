namespace HAPostgres.Cluster;

/// <summary>The program and the images of release aade93c3, built from the repository's history.</summary>
public sealed class EarlierRelease : IDisposable
{
    private const string Commit = "aade93c3";

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(20);

    private readonly string _clone = Directory.CreateTempSubdirectory("hapostgres-release-").FullName;

    private string Program => $"{_clone}/src/HAPostgres.Cli/bin/Debug/net10.0/hapg.dll";

    /// <returns>The images.</returns>
    internal async Task<string[]> BuildAsync(params int[] versions)
    {
        await UpdateTests.SkipUnlessInHistory(Commit);
        if (!File.Exists(Program))
            await BashAsync(
                $"git archive {Commit} | tar -x -C \"$0\"; "
                    + "dotnet build \"$0/src/HAPostgres.Cli\" --disable-build-servers -p:RunAnalyzers=false"
            );
        string built = await BashAsync(
            string.Join('\n', versions.Select(static v => $"\"$0/templates/images/build.sh\" --pg {v} etcd patroni pgbouncer haproxy"))
        );
        return [.. built.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split(' ')[0]).Distinct()];
    }

    /// <summary>Renders the variant's manifest with this release, and makes the variant run this release's program.</summary>
    internal async Task AdoptAsync(ArtifactsVariant variant)
    {
        string[] build = [Program, "build", "--manifest", $"{variant.Path}/cluster.hapg.json", "--output", $"{_clone}/rendered"];
        (await Shell.Run("dotnet", build, s_limit)).Succeeded();
        variant.OtherProgram = arguments => [Program, .. arguments, "--artifacts", $"{_clone}/rendered/{variant.Topology.Name}"];
    }

    public void Dispose() => Directory.Delete(_clone, recursive: true);

    private async Task<string> BashAsync(string script) =>
        (await Shell.Run("bash", ["-e", "-o", "pipefail", "-c", script, _clone], s_limit)).Succeeded().Output;
}
