using Xunit;

[assembly: AssemblyFixture(typeof(HAPostgres.Cluster.TestLab))]

namespace HAPostgres.Cluster;

/// <summary>Reserves the tests' lab for the whole run.</summary>
public sealed class TestLab : IAsyncLifetime
{
    private FileStream? _reservation;

    public async ValueTask InitializeAsync()
    {
        TestLabs.Select();
        if (!ClusterTests.Wanted)
            return;
        _reservation = TestLabs.Reserve();
        // An interrupted run leaves its lab running.
        await ExampleSwarm.NewLab().Down();
    }

    public ValueTask DisposeAsync() => _reservation?.DisposeAsync() ?? default;
}
