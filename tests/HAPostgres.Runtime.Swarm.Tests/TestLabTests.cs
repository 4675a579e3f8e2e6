using Xunit;

namespace HAPostgres.Cluster;

public sealed class TestLabTests
{
    [Fact]
    public void The_tests_use_neither_the_engines_nor_the_addresses_of_the_demo()
    {
        Lab lab = ExampleSwarm.NewLab();

        Assert.NotEqual("unix:///run/hapostgres/lab/node1/docker.sock", lab.EngineOf("node1"));
        Assert.NotEqual("198.51.100.11", lab.AddressOf("node1"));
    }

    [Fact]
    public void A_second_run_cannot_reserve_the_lab()
    {
        ClusterTests.SkipUnlessWanted();
        Assert.Contains("HAPG_LAB", Assert.Throws<InvalidOperationException>(TestLabs.Reserve).Message, StringComparison.Ordinal);
    }
}
