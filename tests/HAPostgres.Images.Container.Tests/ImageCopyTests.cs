using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Images.Tests;

/// <summary>Copies two small images that share a layer of 1 MB. The target is the same engine, after the images are removed.</summary>
public sealed class ImageCopyTests : IAsyncLifetime
{
    private const int SharedBytes = 1 << 20;

    private readonly string _folder = Directory.CreateTempSubdirectory("hapostgres-").FullName;
    private readonly string _repository = $"127.0.0.1:1/hapostgres/test-copy-{Guid.NewGuid():N}";
    private string _engine = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string First => $"{_repository}:first";

    private string Second => $"{_repository}:second";

    private long Received => new FileInfo($"{_folder}/received").Length;

    public async ValueTask InitializeAsync()
    {
        const string Build = """
            cd "$0"
            head -c 1M /dev/urandom >shared
            touch first second last
            for tag in first second; do
              printf 'FROM scratch\nCOPY shared /\nCOPY %s /\nCOPY last /\n' $tag | docker build --quiet --tag "$1:$tag" --file - .
            done
            docker save --output saved "$1"
            docker image rm "$1:first" "$1:second"
            """;
        (int code, string output) = await ToolImage.Command("bash", ["-ec", Build, _folder, _repository]);
        Assert.True(code == 0, output);
        _engine = (await ToolImage.Command("printenv", ["DOCKER_HOST"])).Output.Trim();
    }

    public async ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        if (_engine.Length > 0)
            await ToolImage.Docker("image", "rm", First, Second);
    }

    [LongFact]
    public async Task A_host_receives_only_the_images_and_layers_that_it_needs()
    {
        ImageEngine host = Target("a", """tee received | "$@" """);

        Assert.Empty(await CopyAsync((host, First)));
        Assert.Equal([First], (await host.FindAsync([First, Second], Cancel)).Keys);
        Assert.True(Received > SharedBytes);

        Assert.Empty(await CopyAsync((host, Second)));
        Assert.Equal(2, (await host.FindAsync([First, Second], Cancel)).Values.Distinct().Count());
        bool containerd = (await ToolImage.Docker("info")).Output.Contains("io.containerd.snapshotter", StringComparison.Ordinal);
        Assert.Equal(containerd, Received > SharedBytes);
    }

    [LongFact]
    public async Task A_stalled_host_and_an_interrupted_stream_do_not_affect_another_host()
    {
        ImageEngine stalled = Target("a", "until [[ -e loaded ]] || ((SECONDS > 120)); do sleep 0.1; done; cat loaded >&2; exit 1"),
            interrupted = Target("b", """head -c 1024 | "$@" """),
            healthy = Target("c", """ "$@" && echo disk failure >message && mv message loaded""");

        string[] failures = await CopyAsync((stalled, First), (interrupted, First), (healthy, Second));

        Assert.Collection(
            failures,
            static f => Assert.EndsWith("to a: disk failure.", f, StringComparison.Ordinal),
            static f => Assert.Contains("to b: ", f, StringComparison.Ordinal)
        );
        Assert.Equal([Second], (await healthy.FindAsync([First, Second], Cancel)).Keys);
    }

    [LongFact]
    public async Task An_image_that_was_not_unpacked_is_an_error_and_stays_missing()
    {
        ImageEngine full = Target("a", $""" "$@" && echo "Error unpacking image {First}: apply layer error: no space left on device" """);

        Assert.Contains("no space left", Assert.Single(await CopyAsync((full, First), (full, Second))), StringComparison.Ordinal);
        Assert.Equal([Second], (await full.FindAsync([First, Second], Cancel)).Keys);
    }

    [LongFact]
    public void Progress_counts_a_shared_layer_once()
    {
        using ImageArchive archive = new();
        using FileStream saved = File.OpenRead($"{_folder}/saved");
        archive.Read(saved);
        int sent = 0;

        archive.Write(Stream.Null, [First, Second], [], bytes => sent += bytes);

        Assert.InRange(sent, SharedBytes, 2 * SharedBytes);
    }

    private Task<string[]> CopyAsync(params (ImageEngine Target, string Image)[] copies) =>
        new ImageCopy(Engine("source", "cat saved"), copies.ToLookup(static c => c.Target, static c => c.Image)).RunAsync(Cancel);

    /// <summary>Lists only this test's images, because other tests remove theirs at any time.</summary>
    private ImageEngine Target(string name, string load) =>
        Engine(name, $"""case $2/$3 in load/*) {load} ;; image/ls) "$@" {_repository} ;; *) "$@" ;; esac""");

    private ImageEngine Engine(string name, string script) =>
        new(new LocalPrograms(), name, line =>
            new("bash", ["-c", script, "bash", .. line]) { WorkingDirectory = _folder, Environment = { ["DOCKER_HOST"] = _engine } }
        );
}
