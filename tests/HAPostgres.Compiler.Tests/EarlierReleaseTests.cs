using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres;

/// <summary>What earlier releases compiled and stored in swarms: tests/releases has it as they wrote it.</summary>
public class EarlierReleaseTests
{
    private static readonly string s_releases = Path.Combine(Samples.Root, "tests", "releases");

    /// <summary>Release and cluster, as in "711f517/rich".</summary>
    public static TheoryData<string> Clusters =>
        [
            .. Directory
                .GetFiles(s_releases, "topology.json", SearchOption.AllDirectories)
                .Select(static f => Path.GetRelativePath(s_releases, Path.GetDirectoryName(f)!).Replace('\\', '/')),
        ];

    [Theory]
    [MemberData(nameof(Clusters))]
    public void Its_topology_is_read_whole(string cluster)
    {
        string text = Read(cluster, "topology.json");

        ClusterTopology read = TopologyJson.Read(text, Other);

        // The number of a role's pools was derived from its databases. No limit depends on it.
        Assert.DoesNotContain(Missing(JsonNode.Parse(text), JsonNode.Parse(TopologyJson.Write(read)), cluster), static path =>
            !path.Contains(".rolePools[0].count:", StringComparison.Ordinal)
        );
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void What_it_did_not_have_is_not_taken_from_the_manifest_of_today(string cluster)
    {
        ClusterTopology today = Samples
            .Compile(
                """
                {
                  "name": "other", "hosts": ["x", "y", "z"], "networks": { "encrypted": true },
                  "backup": { "repositories": [{ "host": "z" }] }, "monitoring": { "enabled": true }
                }
                """
            )
            .Topology!;
        JsonNode stored = JsonNode.Parse(Read(cluster, "topology.json"))!;

        ClusterTopology read = TopologyJson.Read(stored.ToJsonString(), today);

        Assert.Equal(stored["backup"] is not null, read.Backup is not null);
        Assert.Equal(stored["monitoring"] is not null, read.Monitoring is not null);
        Assert.Equal(stored["networks"]!["encrypted"]?.GetValue<bool>() ?? false, read.Networks.Encrypted);
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void Changes_of_its_cluster_are_compared(string cluster)
    {
        ClusterTopology wanted = Compile(cluster);
        ClusterTopology deployed = TopologyJson.Read(Read(cluster, "topology.json"), wanted);

        Assert.DoesNotContain(TopologyChanges.Check(deployed, wanted), static f => f.Rule.Severity == RuleSeverity.Error);
        Assert.Contains(TopologyChanges.Check(deployed, wanted with { Postgres = wanted.Postgres with { Version = 18 } }), static f =>
            f.Rule.Id == "HAPG3202"
        );
    }

    [Theory]
    [MemberData(nameof(Clusters))]
    public void Its_manifest_compiles(string cluster) => Assert.NotNull(Compile(cluster));

    [Fact]
    public void The_settings_of_release_0_4_still_exist()
    {
        string page = File.ReadAllText(Path.Combine(Samples.Root, "docs", "settings.md"));

        Assert.DoesNotContain(File.ReadLines(Path.Combine(s_releases, "settings.txt")), s =>
            !page.Contains($"\n| `{s}` |", StringComparison.Ordinal)
        );
    }

    private static ClusterTopology Compile(string cluster)
    {
        CompilationResult result = Samples.Compile(Read(cluster, ManifestOf(cluster)));
        Assert.DoesNotContain(result.Diagnostics, static d => d.Rule.Severity == RuleSeverity.Error);
        return result.Topology!;
    }

    private static string ManifestOf(string cluster) =>
        File.Exists(Path.Combine(s_releases, cluster, "updated.hapg.json")) ? "updated.hapg.json" : "cluster.hapg.json";

    private static string Read(string cluster, string file) => File.ReadAllText(Path.Combine(s_releases, cluster, file));

    private static ClusterTopology Other => Samples.Compile("""{ "name": "other", "hosts": ["x", "y", "z"] }""").Topology!;

    /// <summary>Places of values that the second does not have as the first has them.</summary>
    private static IEnumerable<string> Missing(JsonNode? stored, JsonNode? read, string path) =>
        (stored, read) switch
        {
            (JsonObject s, JsonObject r) => s.SelectMany(p => Missing(p.Value, r[p.Key], $"{path}.{p.Key}")),
            (JsonArray s, JsonArray r) when s.Count == r.Count => s.SelectMany((item, i) => Missing(item, r[i], $"{path}[{i}]")),
            // The text omits an optional value that is false or empty.
            (not null, null) when stored.ToJsonString() is "false" or "[]" => [],
            _ => JsonNode.DeepEquals(stored, read) ? [] : [$"{path}: {stored?.ToJsonString()} is {read?.ToJsonString()}"],
        };
}
