namespace HAPostgres.Images.Tests;

/// <summary>The files in the images, independent of the machine that builds them.</summary>
public class ImageFilesTests
{
    [Theory]
    [InlineData("prometheus", "")]
    [LongData("cli", "")]
    [InlineData("patroni", "-pg15")]
    [InlineData("patroni", "-pg17")]
    [InlineData("patroni", "-pg18")]
    public async Task Images_that_connect_to_public_servers_have_ca_certificates(string name, string suffix)
    {
        string image = $"hapostgres/{name}:{ProductVersion.Text}{suffix}";
        await ToolImage.Find(image);

        (int code, string output) = await Bash(image, "grep --count 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt");

        Assert.True(code == 0, output);
    }

    [LongFact]
    public async Task The_images_share_their_base_layers_and_contain_no_build_tools()
    {
        const string Tools = "compgen -c | grep -Ex '(cc|c[+][+]|cpp|gcc|clang|as|ld|make|patch|pip3?|dpkg-buildpackage)(-[0-9]+)?'";
        Dictionary<string, string[]> layers = [];
        foreach (string name in (string[])["patroni", "pgbouncer", "metrics", "etcd", "haproxy", "prometheus"])
        {
            string image = $"hapostgres/{name}:{ProductVersion.Text}{(name == "patroni" ? "-pg17" : "")}";
            await ToolImage.Find(image);
            Assert.Equal((image, (1, "")), (image, await Bash(image, Tools)));
            layers[name] = (await ToolImage.Docker("image", "inspect", "--format", "{{.RootFS.Layers}}", image)).Output.Split(' ');
        }

        // The layers are Debian, its updates, and Perl.
        Assert.All(layers.Values, l => Assert.Equal(layers["patroni"][..2], l[..2]));
        Assert.All(["pgbouncer", "metrics"], name => Assert.Equal(layers["patroni"][2], layers[name][2]));
    }

    [Fact]
    public async Task Patroni_starts_without_compiling_a_module()
    {
        string image = $"hapostgres/patroni:{ProductVersion.Text}-pg17";
        await ToolImage.Find(image);

        (int code, string output) = await Bash(image, "python3 -v -c 'import patroni.api, patroni.ha, hapg_agent.common.server' 2>&1");

        Assert.True(code == 0, output);
        Assert.Matches(@"code object from .*hapostgres_handover.*\.pyc", output);
        Assert.DoesNotMatch(@"code object from .*\.py\n", output);
    }

    [LongFact]
    public async Task Images_built_from_files_that_only_their_owner_can_read_are_readable()
    {
        await ToolImage.Find($"hapostgres/cli:{ProductVersion.Text}");
        const string Build = """
            umask 077
            context=$(mktemp -d)
            trap 'rm -rf "$context"' EXIT
            cp -R images/. "$context"
            bash "$context/build.sh" --tag test-umask --program src/HAPostgres.Cli/bin/Debug/net11.0 | cut -d ' ' -f 1
            """;
        (int code, string output) = await ToolImage.Command("bash", ["-e", "-o", "pipefail", "-c", Build]);
        Assert.True(code == 0, output);
        string[] images = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        try
        {
            Assert.Equal(7, images.Length);
            foreach (string image in images)
            {
                const string Unreadable = """
                    shopt -s nullglob
                    find /usr /etc/p[a]troni /etc/p[r]ometheus ! -readable ! -type l -o -type d ! -executable
                    find /usr/local/bin -name entrypoint ! -executable -o -name healthcheck ! -executable
                    """;
                Assert.Equal((image, (0, "")), (image, await Bash(image, Unreadable)));
            }
        }
        finally
        {
            await ToolImage.Docker(["image", "rm", .. images, .. images.Select(Resolving.OwnImages.Unqualified)]);
        }
    }

    private static Task<(int Code, string Output)> Bash(string image, string script) =>
        ToolImage.Docker("run", "--rm", "--network=none", "--entrypoint=bash", image, "-c", script);
}
