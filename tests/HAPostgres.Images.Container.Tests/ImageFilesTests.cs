namespace HAPostgres.Images.Tests;

/// <summary>The files in the images, independent of the machine that builds them.</summary>
public class ImageFilesTests
{
    [Theory]
    [InlineData("prometheus", "")]
    [InlineData("cli", "")]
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
    public async Task Images_built_from_files_that_only_their_owner_can_read_are_readable()
    {
        await ToolImage.Find($"hapostgres/cli:{ProductVersion.Text}");
        const string Build = """
            umask 077
            context=$(mktemp -d)
            trap 'rm -rf "$context"' EXIT
            cp -R templates/images/. "$context"
            bash "$context/build.sh" --tag test-umask --program src/HAPostgres.Cli/bin/Debug/net10.0 | cut -d ' ' -f 1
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
