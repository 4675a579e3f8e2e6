using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Status;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class VerifyTests
{
    [Theory]
    [InlineData("etcd1 etcd2 etcd3", "", true, "3 of 3 members healthy")]
    [InlineData("etcd1 etcd3", "etcd2", false, "2 of 3 members healthy; unhealthy: etcd2")]
    [InlineData("etcd3", "etcd1 etcd2", false, "1 of 3 members healthy; unhealthy: etcd1, etcd2; no quorum")]
    public void Etcd_s_check_names_the_members_that_are_not_healthy(string healthy, string silent, bool passes, string detail)
    {
        IEnumerable<EtcdView> Views(string names, bool healthy) =>
            names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => new EtcdView(name, "", healthy, false, null, ""));

        Check check = ClusterChecks.Etcd([.. Views(healthy, true), .. Views(silent, false)], quorum: 2);

        Assert.Equal(new Check("etcd", passes, detail), check);
    }

    [Fact]
    public void An_etcd_that_takes_no_writes_fails_its_check_although_all_members_answer()
    {
        Check check = ClusterChecks.Etcd([new EtcdView("etcd1", "", true, true, null, "") { Alarms = EquatableArray.Of("NOSPACE") }], 1);

        Assert.Equal(new Check("etcd", false, "1 of 1 members healthy; etcd rejects writes (active alarm: NOSPACE)"), check);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_step_that_came_to_its_end_without_success_is_not_summed_up_as_ok(bool found)
    {
        Reporter report = new(json: true);

        bool result = await report.StepAsync("verify", () => Task.FromResult(found), static found => found);

        Assert.Equal(found, result);
        Assert.Equal(found, Assert.Single(report.Steps).Passed);
    }
}
