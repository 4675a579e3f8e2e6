using System.Diagnostics;

namespace HAPostgres.Runtime.Swarm;

/// <summary>
/// The images of one Docker Engine. It uses the docker command, which reports an engine's error even in the middle of an upload.
/// </summary>
/// <param name="name">For messages, such as "node2".</param>
/// <param name="command">Makes a command line run against this engine.</param>
internal sealed class ImageEngine(ILocalPrograms programs, string name, Func<string[], ProcessStartInfo> command)
{
    public string Name => name;

    public ProcessStartInfo Command(params string[] line) => command(line);

    public Task<string[]> DockerAsync(string[] arguments, CancellationToken cancel) =>
        programs.RunAsync(command(["docker", .. arguments]), cancel);

    /// <returns>Those of the images that the engine has, by name.</returns>
    public async Task<Dictionary<string, StoredImage>> FindAsync(IEnumerable<string> images, CancellationToken cancel)
    {
        string[] all = await DockerAsync(["image", "ls", "--format", "{{.Repository}}:{{.Tag}}"], cancel);
        string[] present = [.. images.Intersect([.. all, .. all.Select(static i => $"docker.io/{i}")])];
        if (present.Length == 0)
            return [];
        string[] lines = await DockerAsync(
            ["image", "inspect", "--format", "{{.Os}}/{{.Architecture}}|{{.RootFS.Layers}}", .. present],
            cancel
        );
        // A login script may print lines before the answer.
        return present
            .Zip(lines.TakeLast(present.Length).Select(static l => l.Split('|')))
            .ToDictionary(static p => p.First, static p => new StoredImage(p.Second[0], p.Second[^1]));
    }

    /// <param name="pull">Whether to read the registry's image instead of the local one.</param>
    /// <returns>A line "name\tversion" for each package, sorted by name.</returns>
    public async Task<string[]> PackagesAsync(string image, string platform, bool pull, CancellationToken cancel)
    {
        string[] run = ["run", "--rm", "--network=none", $"--platform={platform}", pull ? "--pull=always" : "--pull=never"];
        var lines = await Observation.OfAsync(() => DockerAsync([.. run, "--entrypoint=dpkg-query", image, "--show"], cancel), cancel);
        return
        [
            .. lines
                .Need($"The packages of {image} on {name}", "Fix the cause, then run the command again.")
                .Where(static l => l.Contains('\t', StringComparison.Ordinal)),
        ];
    }

    /// <summary>An engine names an image only after it has received all of it, so an interrupted copy leaves the image missing.</summary>
    public Task CopyToAsync(ImageEngine target, IEnumerable<string> images, Action<long> progress, CancellationToken cancel) =>
        programs.PipeAsync(command(["docker", "save", .. images]), target.Command("docker", "load", "--quiet"), progress, cancel);
}

/// <param name="Layers">Identifies the content. An image's ID does not, because it depends on the engine's image store.</param>
internal sealed record StoredImage(string Platform, string Layers);
