using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Images;

/// <summary>The temporary build context of the cli image: hapg, and the .NET runtime for the image's platform.</summary>
/// <param name="images">The rendered images directory. NuGet.config is looked up from there.</param>
internal sealed class CliContext(ILocalPrograms programs, string images) : IDisposable
{
    private const string Program = "hapg.dll";

    private const string Portable = "portable";

    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("hapostgres-cli-");

    /// <summary>The directory of a published hapg. Null if it has to be downloaded, because this is a deployment project.</summary>
    public static string? LocalProgram =>
        Environment.GetEnvironmentVariable("HAPG_PROGRAM") is { Length: > 0 } configured ? configured
        : File.Exists(Path.Combine(AppContext.BaseDirectory, Program)) ? AppContext.BaseDirectory
        : null;

    /// <returns>The directory for <c>docker build</c>.</returns>
    public async Task<string> StageAsync(string? program, string platform, CancellationToken cancel)
    {
        string runtime = platform == "linux/arm64" ? "linux-arm64" : "linux-x64";
        program = Path.GetFullPath(program ?? await DownloadAsync(cancel), Path.GetDirectoryName(images)!);
        // A ReadyToRun package runs only on its own platform, and includes a portable build for the others.
        string dependencies = File.ReadAllText(Path.Combine(program, "hapg.deps.json"));
        if (Directory.Exists(Path.Combine(program, Portable)) && !dependencies.Contains($"/{runtime}\",", StringComparison.Ordinal))
            program = Path.Combine(program, Portable);

        DirectoryInfo context = _work.CreateSubdirectory("context");
        Copy(new(program), context.CreateSubdirectory("program"));
        Copy(new(Path.Combine(images, "shared")), context.CreateSubdirectory("shared"));

        string project = _work.CreateSubdirectory("runtime").FullName;
        File.Copy(Path.Combine(images, "cli", "runtime.csproj.in"), Path.Combine(project, "runtime.csproj"));
        File.WriteAllText(Path.Combine(project, "Program.cs"), "return;");
        await DotNetAsync(
            ["build", project, "--runtime", runtime, "--disable-build-servers"],
            $"Microsoft.NETCore.App.Runtime.{runtime}",
            cancel
        );
        return context.FullName;
    }

    public void Dispose() => _work.Delete(recursive: true);

    private static void Copy(DirectoryInfo source, DirectoryInfo target)
    {
        foreach (FileInfo file in source.EnumerateFiles())
            file.CopyTo(Path.Combine(target.FullName, file.Name));
        foreach (DirectoryInfo directory in source.EnumerateDirectories().Where(static d => d.Name != Portable))
            Copy(directory, target.CreateSubdirectory(directory.Name));
    }

    private async Task<string> DownloadAsync(CancellationToken cancel)
    {
        string tool = Path.Combine(_work.FullName, "tool");
        await DotNetAsync(
            ["tool", "install", "HAPostgres.Cli", "--version", ProductVersion.Full, "--tool-path", tool],
            $"HAPostgres.Cli {ProductVersion.Full}",
            cancel
        );
        return Path.GetDirectoryName(Directory.EnumerateFiles(tool, Program, SearchOption.AllDirectories).MinBy(static p => p.Length))!;
    }

    private async Task DotNetAsync(string[] arguments, string package, CancellationToken cancel)
    {
        try
        {
            await programs.RunAsync(
                new("dotnet", arguments) { WorkingDirectory = images, Environment = { ["RestoreRootConfigDirectory"] = images } },
                cancel
            );
        }
        catch (DeployException e)
        {
            throw DeployException.Failed(
                $"it requires the .NET SDK and a source in NuGet.config that has {package}: {e.Message}",
                cause: e
            );
        }
    }
}
