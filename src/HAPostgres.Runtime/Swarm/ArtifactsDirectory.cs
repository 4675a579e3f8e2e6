using System.Text.RegularExpressions;
using HAPostgres.Artifacts.Writing;
using HAPostgres.Runtime.Output;

namespace HAPostgres.Runtime.Swarm;

/// <summary>The rendered files of a cluster.</summary>
internal sealed partial class ArtifactsDirectory(string path)
{
    public const string StackFileName = "docker-compose.infra.yml";

    private const string TopologyFileName = "topology.json";

    public string FullPath { get; } = Path.GetFullPath(path);

    public string StackPath => File(StackFileName);

    public string File(string relative) => Path.GetFullPath(Path.Combine(FullPath, relative));

    /// <summary>
    /// Finds <c>artifacts/&lt;cluster&gt;</c> in the working directory or above it (where a build puts it), then beside the program (where
    /// a publish puts it) or above that.
    /// </summary>
    /// <exception cref="DeployException">There is none.</exception>
    public static ArtifactsDirectory Find(string? option, string cluster)
    {
        if (option is not null)
            return Named(option);
        return FindNear(cluster)
            ?? throw Missing(
                $"No artifacts/{cluster}/{StackFileName} in {Directory.GetCurrentDirectory()}, in {AppContext.BaseDirectory}, "
                    + "or above one of them."
            );
    }

    /// <summary>
    /// Finds the rendered files of any cluster: the working directory or one above it, or the only directory of <c>artifacts</c> there.
    /// </summary>
    /// <exception cref="DeployException">There is none, or more than one.</exception>
    public static ArtifactsDirectory FindAny(string? option)
    {
        if (option is not null)
            return Named(option);
        string start = Directory.GetCurrentDirectory();
        for (DirectoryInfo? at = new(start); at is not null; at = at.Parent)
        {
            if (Existing(new ArtifactsDirectory(at.FullName)) is { } here)
                return here;
            DirectoryInfo all = new(Path.Combine(at.FullName, "artifacts"));
            ArtifactsDirectory[] below = all.Exists
                ?
                [
                    .. all.EnumerateDirectories()
                        .Select(static d => Existing(new ArtifactsDirectory(d.FullName)))
                        .OfType<ArtifactsDirectory>(),
                ]
                : [];
            if (below is [var only])
                return only;
            string names = string.Join(", ", below.Select(static b => Path.GetFileName(b.FullPath)).Order(StringComparer.Ordinal));
            if (below.Length > 1)
                throw new DeployException(
                    ExitCode.BadUsage,
                    $"{all.FullName} holds {below.Length} clusters: {names}.",
                    "Name the directory of one with --artifacts, or go into it."
                );
        }
        throw Missing($"No {StackFileName} and no artifacts/<cluster> with one in {start} or above.");
    }

    /// <returns>Null where there is none.</returns>
    public static ArtifactsDirectory? FindNear(string cluster)
    {
        foreach (string start in new[] { Directory.GetCurrentDirectory(), AppContext.BaseDirectory })
        {
            for (DirectoryInfo? at = new(start); at is not null; at = at.Parent)
            {
                if (Existing(new ArtifactsDirectory(Path.Combine(at.FullName, "artifacts", cluster))) is { } found)
                    return found;
            }
        }
        return null;
    }

    /// <summary>The cluster that the files were rendered from.</summary>
    /// <exception cref="DeployException">The file is missing, or of another version of HAPostgres.</exception>
    public ClusterTopology ReadTopology()
    {
        string path = File(TopologyFileName);
        try
        {
            return TopologyJson.Read(System.IO.File.ReadAllText(path), known: null);
        }
        catch (FileNotFoundException)
        {
            throw new DeployException(ExitCode.ArtifactsDoNotFit, $"{path} is missing.", "Render the artifacts again.");
        }
        catch (FormatException e)
        {
            throw new DeployException(
                ExitCode.ArtifactsDoNotFit,
                $"{path} does not fit this program, which is HAPostgres {ProductVersion.Full}: {e.Message}. "
                    + (Origin is (_, var version) ? $"HAPostgres {version} rendered it." : "The stack does not say what rendered it."),
                "Use the program of the version that rendered the artifacts, or render them again with this one."
            );
        }
    }

    /// <summary>
    /// What is deployed is rendered from the topology, and of the files only the databases' SQL is read. These are what people have
    /// reviewed: where they say something else, one of the two is old, or the edit would be lost.
    /// </summary>
    /// <exception cref="DeployException">A file was edited, or is of another topology than the program.</exception>
    public void Check(ClusterTopology topology, Reporter report)
    {
        string sums = File(ArtifactSums.FileName);
        // The databases' SQL files are taken from here.
        if (!System.IO.File.Exists(sums))
            throw new DeployException(
                ExitCode.ArtifactsDoNotFit,
                $"{sums} is missing, so it is not known whether the artifacts were edited.",
                "Run 'dotnet build' or 'hapg build', which renders them again."
            );
        string[] edited = [.. ArtifactSums.Edited(FullPath).Select(File)];
        if (edited.Length > 0)
            throw new DeployException(
                ExitCode.ArtifactsDoNotFit,
                "The artifacts are not what was rendered from the manifest, which is what is deployed. "
                    + $"Edited: {string.Join(", ", edited)}.",
                "Put the change into the manifest and run 'dotnet build' or 'hapg build', which writes these files again."
            );
        if (Origin is not (var rendered, var version))
            throw new DeployException(
                ExitCode.ArtifactsDoNotFit,
                $"{StackPath} does not say which topology it was rendered from.",
                "Run 'dotnet build' or 'hapg build' to render it."
            );
        string expected = TopologyDigest.Of(topology);
        if (rendered != expected)
            throw new DeployException(
                ExitCode.ArtifactsDoNotFit,
                $"The artifacts do not fit this program: {StackPath} was rendered from topology {Short(rendered)}, the "
                    + $"program was compiled from {Short(expected)}"
                    + (
                        version == ProductVersion.Full
                            ? "."
                            : $", and HAPostgres {version} rendered them, while this program is HAPostgres {ProductVersion.Full}."
                    ),
                "Run 'dotnet build', which renders the one and compiles the other from the same manifest."
            );
        if (version != ProductVersion.Full)
            report.Warn(
                "artifacts",
                $"HAPostgres {version} rendered them, and this program deploys what HAPostgres {ProductVersion.Full} renders from the same "
                    + "manifest. Build with that version to see its files"
            );
    }

    /// <summary>The topology's digest and the version that the stack file was rendered with; null where it does not say.</summary>
    private (string Topology, string Version)? Origin =>
        RenderedFrom().Match(System.IO.File.ReadAllText(StackPath)) is { Success: true } match
            ? (match.Groups["topology"].Value, match.Groups["version"].Value)
            : null;

    /// <param name="file">An SQL file of a database, by its path from the manifest.</param>
    public byte[] ReadSqlFile(string file)
    {
        string rendered = File(SqlFiles.ArtifactOf(file));
        return System.IO.File.Exists(rendered)
            ? System.IO.File.ReadAllBytes(rendered)
            : throw new DeployException(
                ExitCode.ArtifactsDoNotFit,
                $"{rendered} is missing, which the manifest names as {file}.",
                "Run 'dotnet build' or 'hapg build', which take it along."
            );
    }

    private static ArtifactsDirectory Named(string option) =>
        Existing(new ArtifactsDirectory(option)) ?? throw Missing($"{Path.GetFullPath(option)} holds no {StackFileName}.");

    private static ArtifactsDirectory? Existing(ArtifactsDirectory directory) =>
        System.IO.File.Exists(directory.StackPath) ? directory : null;

    private static DeployException Missing(string message) =>
        new(
            ExitCode.ArtifactsDoNotFit,
            message,
            "Run 'dotnet build' or 'hapg build', which render the artifacts, or name their directory with --artifacts."
        );

    private static string Short(string digest) => digest.Length > 12 ? digest[..12] : digest;

    [GeneratedRegex(
        """^x-hapostgres:\s+topology: "(?<topology>[^"]+)"\s+version: "(?<version>[^"]+)"\s*$""",
        RegexOptions.Multiline,
        matchTimeoutMilliseconds: 5000
    )]
    private static partial Regex RenderedFrom();
}
