using YamlDotNet.RepresentationModel;

namespace HAPostgres.Artifacts.Tests;

/// <summary>The election's configuration and the README must agree on whether the replicas release the leader lock early.</summary>
public class EarlyReleaseTests
{
    private const string SomeLoss = """, "objectives": { "dataLoss": "some" } """;

    [Theory]
    [InlineData(""" "patroni": {} """, "2000", "reach the leader for 2s")]
    [InlineData(""" "patroni": { "ttl": "45s" } """, "4500", "reach the leader for 4500ms")]
    [InlineData(""" "patroni": { "leaderSilenceTimeout": "3s" } """, "3000", "writes can stop for up to 50s")]
    [InlineData(""" "patroni": { "leaderSilenceTimeout": "0s" } """, "0", "because leaderSilenceTimeout is 0s.")]
    [InlineData(""" "patroni": { "synchronousMode": "off" } """ + SomeLoss, "0", "because synchronousMode is off.")]
    [InlineData(""" "postgres": { "parameters": { "synchronous_commit": "local" } } """ + SomeLoss, "0", "does not wait for a replica.")]
    [InlineData(""" "postgres": { "parameters": { "synchronous_commit": "remote_write" } } """, "0", "to flush the commit.")]
    [InlineData(""" "postgres": { "parameters": { "synchronous_commit": "remote_apply" } } """, "2000", "release its lock early")]
    [InlineData(""" "patroni": { "members": ["a"] } """, "0", "no other member can be promoted")]
    [InlineData(""" "patroni": { "members": ["a", "b", "c", { "host": "d", "noFailover": true }] } """, "0", "because member patroni-d")]
    [InlineData(""" "patroni": { "members": ["a", "b", "c", { "host": "d", "failoverPriority": 0 }] } """, "0", "because member patroni-d")]
    [InlineData(
        """ "patroni": { "members": ["a", "b", "c", { "host": "d", "noFailover": true, "noSync": true }] } """,
        "2000",
        "release its lock early"
    )]
    public void The_manifest_decides_whether_the_early_release_applies(string sections, string milliseconds, string explanation)
    {
        ClusterTopology topology = Compile(sections);

        Assert.Equal(milliseconds, Dynamic(topology)["hapostgres_silence"].ToString());
        Assert.Contains(explanation, Readme(topology), StringComparison.Ordinal);
    }

    [Fact]
    public void A_standby_waits_for_the_lock_to_expire_but_is_configured_for_its_promotion()
    {
        ClusterTopology topology = Compile(""" "standbyOf": { "cluster": "main", "hosts": ["db.example.com"] } """);

        Assert.Equal("2000", Dynamic(topology)["hapostgres_silence"].ToString());
        Assert.Contains("because the cluster is a standby.", Readme(topology), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_member_is_mapped_to_the_etcd_member_on_its_host()
    {
        ClusterTopology topology = Compile(""" "etcd": { "members": ["a", { "host": "b", "name": "store" }, "d"] } """);

        Assert.Equal(
            ["patroni-a etcd-a", "patroni-b store", "patroni-d etcd-d"],
            ((YamlMappingNode)Dynamic(topology)["hapostgres_etcd"]).Children.Select(static e => $"{e.Key} {e.Value}")
        );
    }

    private static ClusterTopology Compile(string sections) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c", "d"], {{sections}} }""");

    private static YamlNode Dynamic(ClusterTopology topology) => Example.Yaml("patroni/bootstrap.yml", topology)["bootstrap"]["dcs"];

    private static string Readme(ClusterTopology topology) => Example.Text("README.md", topology).Replace('\n', ' ');
}
