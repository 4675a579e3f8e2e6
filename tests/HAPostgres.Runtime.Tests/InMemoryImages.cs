using System.Diagnostics;
using System.Formats.Tar;
using System.Text.Json;
using System.Text.Json.Nodes;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Runtime.Tests;

/// <summary>Simulates ssh and docker. The content of an image is the version of its only package.</summary>
internal sealed class InMemoryImages(InMemoryCluster cluster) : ILocalPrograms
{
    public const string Local = "local";
    public const string Manager = "ssh://ops@a:2222";

    public Dictionary<(string Engine, string Image), StoredImage> Images { get; } = [];

    /// <summary>The version that a build installs, by kind of image. The default is 1.</summary>
    public Dictionary<string, string> Versions { get; } = [];

    /// <summary>Each call as "engine: command line".</summary>
    public List<string> Calls { get; } = [];

    public List<string> Built { get; } = [];

    /// <summary>The error of a call, or null.</summary>
    public Func<string, string?> FailureOf { get; set; } = static _ => null;

    /// <summary>The host that answers a connection to a host.</summary>
    public Func<string, string> Route { get; set; } = static host => host;

    public Task<string[]> RunAsync(ProcessStartInfo program, CancellationToken cancel)
    {
        if (program.ArgumentList is ["-G", ..] || program.FileName == "dotnet")
            return Task.FromResult<string[]>([]);
        (string engine, string[] line) = Parse(program);
        switch (line)
        {
            // Like a remote builder, this one stores no image without --load.
            case ["docker", "build", "--platform", var platform, .. var options, "--tag", var image, _] when options.Contains("--load"):
                Built.Add(ImageBuild.KindOf(image));
                Images[(engine, image)] = new(platform, Versions.GetValueOrDefault(Built[^1], "1"));
                break;
            case ["docker", "tag", var from, var to]:
                Images[(engine, to)] = Images[(engine, from)];
                break;
            case ["docker", "image", "rm", _, .. var names]:
                Array.ForEach(names, n => Images.Remove((engine, n)));
                break;
            case ["docker", "push", _, var image]:
                cluster.Swarm.Objects.Registry[image] = $"sha256:{Images[(engine, image)].Layers}";
                break;
        }
        return Task.FromResult<string[]>(
            line switch
            {
                ["docker", "build", "--help"] => ["--load"],
                ["docker", "info", _, "{{.Driver}}"] => ["overlay2"],
                ["docker", "info", ..] => [cluster.Swarm.Nodes.Single(n => n.Description!.Hostname == engine).ID],
                ["docker", "image", "ls", ..] => [.. Images.Keys.Where(k => k.Engine == engine).Select(static k => k.Image)],
                ["docker", "image", "inspect", _, _, .. var names] =>
                [
                    .. names.Select(n => Images[(engine, n)]).Select(static i => $"{i.Platform}|{i.Layers}"),
                ],
                ["docker", "run", .., var image, _] => [$"libssl\t{Images[(engine, image)].Layers}"],
                _ => [],
            }
        );
    }

    /// <summary>Saves images that consist only of a configuration.</summary>
    public Task ReadAsync(ProcessStartInfo program, Action<Stream> read, CancellationToken cancel)
    {
        (string engine, string[] line) = Parse(program);
        string[] none = [];
        Dictionary<string, object> files = line[2..]
            .ToDictionary(static i => i, object (i) => new { image = Images[(engine, i)], rootfs = new { diff_ids = none } });
        files["manifest.json"] = line[2..]
            .Select(i => new
            {
                Config = i,
                RepoTags = new[] { i },
                Layers = none,
            });
        using MemoryStream archive = new();
        using (TarWriter writer = new(archive, leaveOpen: true))
        {
            foreach ((string name, object content) in files)
                writer.WriteEntry(
                    new PaxTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(content)),
                    }
                );
        }
        archive.Position = 0;
        read(archive);
        return Task.CompletedTask;
    }

    public Task<string[]> WriteAsync(ProcessStartInfo program, Action<Stream> write, CancellationToken cancel)
    {
        string engine = Parse(program).Engine;
        using MemoryStream archive = new();
        write(archive);
        archive.Position = 0;
        Dictionary<string, JsonNode> files = [];
        using TarReader reader = new(archive);
        while (reader.GetNextEntry() is { } entry)
            files[entry.Name] = JsonNode.Parse(entry.DataStream!)!;
        foreach (JsonNode? image in files["manifest.json"].AsArray())
            Images[(engine, $"{image!["RepoTags"]![0]}")] = files[$"{image["Config"]}"]["image"].Deserialize<StoredImage>()!;
        return Task.FromResult<string[]>([]);
    }

    private (string Engine, string[] Line) Parse(ProcessStartInfo program)
    {
        string[] line = [program.FileName, .. program.ArgumentList.Select(static w => w.Trim('\''))];
        int end = Array.IndexOf(line, "--");
        string engine =
            end > 0
                ? Route(cluster.Swarm.Nodes.FirstOrDefault(n => n.Status!.Addr == line[end + 1])?.Description!.Hostname ?? line[end + 1])
            : program.Environment["DOCKER_HOST"] == Manager ? "a"
            : Local;
        Calls.Add($"{engine}: {string.Join(' ', line)}");
        return FailureOf(Calls[^1]) is { } failure ? throw DeployException.Failed(failure) : (engine, end > 0 ? line[(end + 2)..] : line);
    }
}
