namespace HAPostgres.Images.Tests;

/// <summary>Where the images get their packages, and which versions they accept.</summary>
public class PackageSourceTests
{
    [LongFact]
    public async Task Pgdg_is_verified_with_its_key_and_pinned()
    {
        await ToolImage.Find("debian:trixie-slim");
        using RenderedImages images = new(18, "pgdg");
        string script = Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests/local-pgdg.sh");
        string[] mounts = [$"--volume={images.Folder}:/images:ro", $"--volume={script}:/test.sh:ro"];

        (int code, string output) = await ToolImage.Docker([
            "run",
            "--rm",
            "--network=host",
            .. mounts,
            "debian:trixie-slim",
            "bash",
            "/test.sh",
        ]);

        Assert.True(code == 0, output);
        Assert.Equal(
            """
            key B97B0AFCAA1A47F044F244A07FCC7D46ACCC4CF8
            another key: is not signed
            postgresql-15 15.1-1.pgdg13
            postgresql-16 16.2-1.pgdg13
            postgresql-17 17.0-1.pgdg13
            pgbackrest Debian
            postgresql-18 18.1-1.pgdg13
            pgbackrest 2.99-1.pgdg13
            update: postgresql-16
            unreachable: error
            """,
            output.Trim()
        );
    }

    [Theory]
    [InlineData("3.0 3.1", 0)]
    [InlineData("3.1 3.2", 1)]
    [InlineData("2.8 3.0", 1)]
    public async Task Only_versions_in_the_range_are_accepted(string range, int expected)
    {
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/haproxy:{ProductVersion.Text}",
            $"bash /test.sh bash 5 99 haproxy {range}",
            new Dictionary<string, string> { ["/test.sh"] = Example.Text("images/shared/require-versions.sh") }
        );

        Assert.Equal((expected, expected == 1), (code, output.Contains("provides haproxy 3.0", StringComparison.Ordinal)));
    }
}
