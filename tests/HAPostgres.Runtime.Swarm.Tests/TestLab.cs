using Xunit;

[assembly: AssemblyFixture(typeof(HAPostgres.Cluster.TestLab))]

namespace HAPostgres.Cluster;

/// <summary>Selects a separate lab for the tests, because the default lab may contain the cluster of the demo or the tutorial.</summary>
public sealed class TestLab : IAsyncLifetime
{
    private FileStream? _reservation;

    public async ValueTask InitializeAsync()
    {
        // After 'lab.sh env', the shell names the default lab explicitly.
        if (Environment.GetEnvironmentVariable("HAPG_LAB") is null or "" or "lab")
        {
            Environment.SetEnvironmentVariable("HAPG_LAB", "test");
            Environment.SetEnvironmentVariable("HAPG_LAB_SUBNET", "198.18.2");
        }

        if (!ClusterTests.Wanted)
            return;
        _reservation = Reserve();
        // An interrupted run leaves its lab running.
        await ExampleSwarm.NewLab().Down();
    }

    public ValueTask DisposeAsync() => _reservation?.DisposeAsync() ?? default;

    /// <summary>The operating system releases the lock when the process exits.</summary>
    internal static FileStream Reserve()
    {
        string name = Environment.GetEnvironmentVariable("HAPG_LAB")!;
        try
        {
            return new FileStream($"/run/hapostgres-tests-{name}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException error)
        {
            throw new InvalidOperationException(
                $"Could not reserve the lab '{name}'. If another test run is using it, wait, or set HAPG_LAB and HAPG_LAB_SUBNET.",
                error
            );
        }
    }
}
