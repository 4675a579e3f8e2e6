using Xunit;

[assembly: AssemblyFixture(typeof(HAPostgres.Cluster.TestLab))]

namespace HAPostgres.Cluster;

/// <summary>Selects a separate lab for the tests, because the default lab may contain the cluster of the demo or the tutorial.</summary>
public sealed class TestLab : IAsyncLifetime
{
    public async ValueTask InitializeAsync()
    {
        // After 'lab.sh env', the shell names the default lab explicitly.
        if (Environment.GetEnvironmentVariable("HAPG_LAB") is null or "" or "lab")
        {
            Environment.SetEnvironmentVariable("HAPG_LAB", "test");
            Environment.SetEnvironmentVariable("HAPG_LAB_SUBNET", "198.18.2");
        }

        // An interrupted run leaves its lab running.
        if (ClusterTests.Wanted)
            await ExampleSwarm.NewLab().Down();
    }

    public ValueTask DisposeAsync() => default;
}
