using HAPostgres.Cluster;
using HAPostgres.Faults.Running;
using Xunit;

namespace HAPostgres.Faults;

public class FaultTimingTests
{
    [Fact]
    public void Five_runs_are_spread_over_the_renewal_period() =>
        Assert.Equal(
            [110.5, 111.5, 107.5, 108.5, 109.5],
            Enumerable
                .Range(0, 5)
                .Select(static run => FaultTiming.Injection(At(100), At(5), FaultTiming.Phase(run, 5), At(107)).TotalSeconds)
        );

    [Theory]
    [InlineData(2, 11.0, 13.0, true)]
    [InlineData(1, 11.0, 13.0, false)]
    [InlineData(2, 11.0, 12.9, false)]
    [InlineData(2, 5.0, 9.0, false)]
    public void Every_client_must_work_for_two_seconds_after_a_failover(int timeline, double first, double last, bool resumed)
    {
        Attempt[] writer = [Done(1, 1), Done(10, timeline), Done(14, timeline)],
            application = [Done(1, 0), Done(first, 0), Done(last, 0)];

        Assert.Equal(resumed, FaultTiming.HaveResumed([writer, application], formerTimeline: 1));
    }

    private static Attempt Done(double second, int timeline) => new(0, At(second), At(second), Outcome.Acknowledged, timeline);

    private static TimeSpan At(double second) => TimeSpan.FromSeconds(second);
}
