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

    public Task<string[]> DockerAsync(string[] arguments, CancellationToken cancel) =>
        programs.RunAsync(command(["docker", .. arguments]), cancel);

    /// <returns>Those of the images that the engine has, by name.</returns>
    public async Task<Dictionary<string, StoredImage>> FindAsync(IEnumerable<string> images, CancellationToken cancel)
    {
        string[] all = await NamesAsync(cancel);
        return await InspectAsync([.. images.Intersect([.. all, .. all.Select(static i => $"docker.io/{i}")])], cancel);
    }

    /// <returns>The layers of each HAPostgres image, if an archive for this engine may omit them.</returns>
    public async Task<string[][]> ReusableLayersAsync(CancellationToken cancel)
    {
        // The containerd image store, whose driver is "overlayfs", rejects an archive with missing layers.
        if (await DockerAsync(["info", "--format", "{{.Driver}}"], cancel) is not [.., "overlay2"])
            return [];
        IEnumerable<string> own = (await NamesAsync(cancel)).Where(static n =>
            n.Contains("hapostgres", StringComparison.Ordinal) && !n.EndsWith(":<none>", StringComparison.Ordinal)
        );
        return [.. (await InspectAsync([.. own.Distinct()], cancel)).Values.Select(static i => i.Layers.Trim('[', ']').Split(' '))];
    }

    private Task<string[]> NamesAsync(CancellationToken cancel) =>
        DockerAsync(["image", "ls", "--format", "{{.Repository}}:{{.Tag}}"], cancel);

    private async Task<Dictionary<string, StoredImage>> InspectAsync(string[] present, CancellationToken cancel)
    {
        if (present.Length == 0)
            return [];
        string[] lines = await DockerAsync(
            ["image", "inspect", "--format", "{{.Os}}/{{.Architecture}}|{{.RootFS.Layers}}", .. present],
            cancel
        );

        return present
            .Zip(lines.Select(static l => l.Split('|')))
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

    public Task SaveAsync(IEnumerable<string> images, Action<Stream> read, CancellationToken cancel) =>
        programs.ReadAsync(command(["docker", "save", .. images]), read, cancel);

    /// <summary>An engine names an image only after it has received all of it, so an interrupted copy leaves the image missing.</summary>
    public async Task LoadAsync(Action<Stream> write, CancellationToken cancel)
    {
        // The containerd image store names an image before it unpacks it, and "docker load" exits with 0 if that fails.
        const string Prefix = "Error unpacking image ";
        string[] output = await programs.WriteAsync(command(["docker", "load", "--quiet"]), write, cancel);
        string[] errors = [.. output.Where(static line => line.StartsWith(Prefix, StringComparison.Ordinal))];
        if (errors.Length == 0)
            return;
        string[] removal = ["image", "rm", .. errors.Select(static line => line[Prefix.Length..].Split(": ")[0])];
        bool removed = (await Observation.OfAsync(() => DockerAsync(removal, cancel), cancel)).IsSeen(out _, out _);
        throw DeployException.Failed(removed ? errors[0] : $"{errors[0]}. Run 'docker {string.Join(' ', removal)}' on {name}");
    }
}

/// <param name="Layers">Identifies the content. An image's ID does not, because it depends on the engine's image store.</param>
internal sealed record StoredImage(string Platform, string Layers);
