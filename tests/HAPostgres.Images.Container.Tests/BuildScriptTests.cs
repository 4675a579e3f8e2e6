using HAPostgres.Resolving;

namespace HAPostgres.Images.Tests;

/// <summary>The docker commands that images/build.sh runs.</summary>
public class BuildScriptTests
{
    [Theory]
    [InlineData(15, "debian", "bookworm")]
    [InlineData(17, "debian", "trixie")]
    [InlineData(18, "debian", "forky")]
    [InlineData(15, "pgdg", "trixie")]
    [InlineData(16, "pgdg", "trixie")]
    [InlineData(18, "pgdg", "trixie")]
    public async Task The_script_and_the_compiler_agree_on_name_and_release(int version, string source, string suite)
    {
        using RenderedImages images = new(version, source);

        (int code, string output) = await Build(images, $"--pg {version} patroni haproxy");

        Assert.True(code == 0, output);
        Assert.Equal(suite, OwnImages.SuiteOf(images.Topology, "patroni"));
        Assert.Matches($"DEBIAN={suite} .* --tag {images.Topology.Patroni.Image} ", output);
        Assert.Matches($"DEBIAN=trixie --tag {images.Topology.HAProxy.Image} ", output);
    }

    [Theory]
    [InlineData("--platform linux/arm64 etcd", "true", 0, "pull .*linux/arm64 debian:trixie-slim\nbuild .*linux/arm64")]
    [InlineData("--platform arm etcd", "true", 1, "platform arm is not supported")]
    [InlineData("--platform linux/arm64 etcd", "echo exec format error; false", 1, "qemu-user-static")]
    [InlineData("etcd haproxy", "true", 0, "^build .*--target with-perl .*\nbuild .*--tag")]
    [InlineData("--pg 16 patroni", "true", 1, "images.packageSource")]
    [InlineData("etcd haproxy metrics", "[[ $* != *haproxy* ]]", 1, @"haproxy:\w+ could not be built")]
    public async Task Platforms_and_failures_are_reported(string arguments, string build, int expected, string pattern)
    {
        using RenderedImages images = new(17, "debian");

        (int code, string output) = await Build(images, arguments, build);

        Assert.Equal(expected, code);
        Assert.Matches(pattern, output);
    }

    [Fact]
    public async Task Images_are_built_in_parallel()
    {
        using RenderedImages images = new(17, "debian");
        const string WaitForAll = "echo >>started; until (($(wc -l <started) == 3)); do ((SECONDS < 120)) || return 1; sleep 0.1; done";

        (int code, string output) = await Build(images, "etcd haproxy metrics", WaitForAll);

        Assert.True(code == 0, output);
    }

    [Theory]
    [InlineData("linux-x64", "linux/amd64", "precompiled")]
    [InlineData("linux-x64", "linux/arm64", "portable")]
    [InlineData("win-x64", "linux/amd64", "portable")]
    public async Task The_cli_image_gets_a_build_that_runs_on_its_platform(string runtime, string platform, string expected)
    {
        using RenderedImages images = new(17, "debian");
        Directory.CreateDirectory($"{images.Folder}/tool/portable");
        File.WriteAllText($"{images.Folder}/tool/hapg.deps.json", $$"""{ "name": ".NETCoreApp,Version=v10.0/{{runtime}}" }""");
        File.WriteAllText($"{images.Folder}/tool/hapg.dll", "<precompiled>");
        File.WriteAllText($"{images.Folder}/tool/portable/hapg.dll", "<portable>");
        const string PrintPrograms = """echo "[$(find "${!#}" -name hapg.dll -exec cat {} +)]" >&4""";

        (int code, string output) = await Build(images, $"--platform {platform} --program tool cli", PrintPrograms);

        Assert.True(code == 0, output);
        Assert.Contains($"[<{expected}>]", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stray_file_changes_no_tag()
    {
        using RenderedImages images = new(17, "debian");
        File.WriteAllText($"{images.Folder}/etcd/.DS_Store", "");

        Assert.Contains($"--tag {images.Topology.Etcd.Image} ", (await Build(images, "etcd")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("docker.io/acme", "docker.io/acme/hapostgres-")]
    [InlineData("acme", "docker.io/acme/hapostgres-")]
    [InlineData("index.docker.io/acme/db", "docker.io/acme/db-hapostgres-")]
    [InlineData("localhost/acme", "localhost/acme/hapostgres/")]
    [InlineData("registry:5000", "registry:5000/hapostgres/")]
    public async Task The_script_and_the_compiler_agree_on_the_prefix(string registry, string prefix)
    {
        using RenderedImages images = new(17, "debian");

        Assert.Equal(prefix, OwnImages.PrefixOf(registry));
        Assert.Contains($"--tag {prefix}etcd:", (await Build(images, $"--registry {registry} etcd")).Output, StringComparison.Ordinal);
    }

    /// <param name="build">Runs instead of <c>docker build</c>.</param>
    private static Task<(int Code, string Output)> Build(RenderedImages images, string arguments, string build = "true")
    {
        string script = $$"""
            docker() {
              case $* in
                version* | *Architecture*) echo linux/amd64 ;;
                image*) echo sha256:0123456789abcdef 1000000 ;;
                pull* | *--target*) echo "$*" >&4 ;;
                'build --help') ;;
                build*) echo "$*" >&4; {{build}} ;;
              esac
            }
            dotnet() { :; }
            export -f docker dotnet
            cd "$0" && bash build.sh {{arguments}} 4>&1
            """;
        return Tool.Run("bash", ["-c", script, images.Folder]);
    }
}
