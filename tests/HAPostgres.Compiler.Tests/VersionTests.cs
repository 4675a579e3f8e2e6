using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres;

/// <summary>Directory.Build.props has the release line; what people copy has to follow.</summary>
public partial class VersionTests
{
    [Theory]
    [InlineData("src/HAPostgres.Build/README.md")]
    public void Documents_name_the_packages_of_this_version(string document)
    {
        string[] versions =
        [
            .. Reference().Matches(File.ReadAllText(Path.Combine(Samples.Root, document))).Select(static m => m.Groups[1].Value),
        ];
        Assert.NotEmpty(versions);
        // "0.4.*" takes the newest build of the line.
        Assert.All(versions, static version => Assert.Contains(version, new[] { ProductVersion.Text, $"{ProductVersion.Text[..^2]}.*" }));
    }

    [Fact]
    public void The_version_sorts_above_earlier_releases_and_is_stable_without_tags()
    {
        Assert.True(Version.Parse(ProductVersion.Full.Split('-')[0]) >= new Version(0, 4), ProductVersion.Full);
        Assert.DoesNotContain($"{ProductVersion.Text}-alpha", ProductVersion.Full, StringComparison.Ordinal);
        Assert.EndsWith($"/cli:{ProductVersion.Full}", Samples.Compile(Samples.Example.Text).Topology!.CliImage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcd", "", "")]
    [InlineData("patroni", "-pg17", "__init__.py common/* election/* member/* patches/* repository/*")]
    [InlineData("pgbouncer", "", "__init__.py common/__init__.py common/service.py common/tls.py pooler/*")]
    [InlineData("haproxy", "", "")]
    public void An_image_is_named_by_what_it_is_made_of(string kind, string suffix, string modules)
    {
        string folder = Path.Combine(Samples.Root, "images");
        bool shares = File.ReadAllText(Path.Combine(folder, kind, "Dockerfile")).Contains("COPY shared/", StringComparison.Ordinal);
        string list = string.Concat(
            new[] { kind, shares ? "shared" : kind }
                .Distinct()
                .SelectMany(f => Directory.GetFiles(Path.Combine(folder, f), "*", SearchOption.AllDirectories))
                .Concat(
                    modules
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .SelectMany(m => Directory.GetFiles(Path.Combine(folder, "agent", "hapg_agent"), m))
                )
                .Select(f => (Name: Path.GetRelativePath(folder, f).Replace('\\', '/'), Hash: Sha256(File.ReadAllBytes(f))))
                .OrderBy(static f => f.Name, StringComparer.Ordinal)
                .Select(static f => $"{f.Hash}  {f.Name}\n")
        );
        ClusterTopology topology = Samples.Compile("""{ "name": "orders", "hosts": ["a", "b", "c"] }""").Topology!;

        Assert.Contains(
            $"127.0.0.1:1/hapostgres/{kind}:{Sha256(System.Text.Encoding.UTF8.GetBytes(list))[..12]}{suffix}",
            new[] { topology.Etcd.Image, topology.Patroni.Image, topology.PgBouncer.Image, topology.HAProxy.Image }
        );
    }

    private static string Sha256(byte[] data) => Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(data));

    [GeneratedRegex("<PackageReference Include=\"HAPostgres[^\"]*\" Version=\"([^\"]*)\"")]
    private static partial Regex Reference();
}
