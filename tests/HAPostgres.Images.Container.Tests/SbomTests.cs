using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>images/sbom.sh names what an image is made of, so that scanners find what concerns it.</summary>
public class SbomTests
{
    [Fact]
    public async Task Debians_packages_are_named_with_their_source_packages()
    {
        string image = $"hapostgres/haproxy:{ProductVersion.Text}";
        (_, string installed) = await ToolImage.Run(
            image,
            "dpkg-query -Wf '${Version}\n' libssl3t64; dpkg-query -W | wc -l",
            new Dictionary<string, string>()
        );
        string[] facts = installed.Split('\n');

        JsonElement[] components = await Components(image);

        Assert.Equal(int.Parse(facts[1], CultureInfo.InvariantCulture), components.Count(c => Text(c, "type") == "library"));
        JsonElement library = Assert.Single(components, c => Text(c, "name") == "libssl3t64");
        Assert.Equal(facts[0], Text(library, "version"));
        string version = Regex.Escape(facts[0].Replace("+", "%2B", StringComparison.Ordinal));
        Assert.Matches(
            $"^pkg:deb/debian/libssl3t64@{version}\\?arch=[a-z0-9]+&distro=debian-[^&]+&upstream=openssl%40{version}$",
            Text(library, "purl")
        );
    }

    [Fact]
    public async Task The_programs_own_packages_are_named_too()
    {
        string image = $"hapostgres/cli:{ProductVersion.Text}";
        await ToolImage.Find(image);

        string?[] packages = [.. (await Components(image)).Select(c => Text(c, "purl"))];

        Assert.Contains($"pkg:nuget/Microsoft.NETCore.App@{Environment.Version}", packages);
        Assert.Contains(packages, p => p?.StartsWith("pkg:nuget/YamlDotNet@", StringComparison.Ordinal) == true);
        Assert.DoesNotContain(packages, p => p?.StartsWith("pkg:nuget/HAPostgres", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task An_image_that_is_not_here_gives_no_empty_list()
    {
        (int code, string output) = await ToolImage.Command("bash", ["images/sbom.sh", "hapostgres/etcd:never"]);

        Assert.Equal(1, code);
        Assert.Contains("hapostgres/etcd:never was not found", output, StringComparison.Ordinal);
    }

    private static async Task<JsonElement[]> Components(string image)
    {
        (int code, string output) = await ToolImage.Command("bash", ["images/sbom.sh", image]);
        Assert.True(code == 0, output);
        return [.. JsonElement.Parse(output).GetProperty("components").EnumerateArray()];
    }

    private static string? Text(JsonElement component, string property) =>
        component.TryGetProperty(property, out JsonElement value) ? value.GetString() : null;
}
