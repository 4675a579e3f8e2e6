using Xunit.v3;

namespace HAPostgres.Cluster;

/// <summary>A lab that tests share in any order. A test that damages it fails, and the next test gets a new lab.</summary>
public abstract class SharedSwarm : LabCluster, INotifyTestLifecycleAsync, IAsyncDisposable
{
    private bool _booted;
    private bool _reusable;

    protected SharedSwarm()
        : this(new ExampleSwarm()) { }

    private SharedSwarm(ExampleSwarm swarm)
        : base(swarm.Lab, swarm.Topology) => Swarm = swarm;

    internal ExampleSwarm Swarm { get; }

    public async ValueTask OnTestStartingAsync(IXunitTest test)
    {
        if (test.SkipReason is not null || _reusable)
            return;
        ClusterTests.SkipUnlessWanted();
        await DisposeAsync();
        _booted = true;
        await Swarm.Boot();
        await Prepare();
        _reusable = true;
    }

    public async ValueTask OnTestFinishedAsync(IXunitTest test)
    {
        if (test.SkipReason is not null || !_reusable)
            return;
        _reusable = false;
        _reusable = await VerifyAfterTest();
    }

    public async ValueTask DisposeAsync()
    {
        if (_booted)
            await Swarm.Lab.Down();
        _booted = false;
        GC.SuppressFinalize(this);
    }

    /// <summary>Brings a new lab into the state that the tests expect.</summary>
    protected abstract Task Prepare();

    /// <summary>Throws if the test has damaged the lab.</summary>
    /// <returns>Whether the next test can use the lab.</returns>
    protected abstract Task<bool> VerifyAfterTest();
}
