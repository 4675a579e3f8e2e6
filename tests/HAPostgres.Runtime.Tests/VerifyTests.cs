using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Output;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class VerifyTests
{
    [Theory]
    [InlineData(true, null, "1 of 1 members healthy")]
    [InlineData(false, null, "etcd1: the etcd member does not respond to quorum reads")]
    [InlineData(true, "NOSPACE", "etcd rejects writes (active alarm: NOSPACE). Run 'deploy'")]
    public void The_etcd_check_states_its_findings(bool healthy, string? alarm, string detail)
    {
        EtcdView member = new("etcd1", "", healthy, false, null, "") { Alarms = new[] { alarm }.OfType<string>().ToEquatableArray() };

        Check check = Checklist.Of(Example.Topology, new() { Etcd = Observation.Seen<IReadOnlyList<EtcdView>>([member]) })[0];

        Assert.Equal(("etcd", healthy && alarm is null), (check.Name, check.Passed));
        Assert.StartsWith(detail, check.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, true, "3 of 3 members healthy, with the same data")]
    [InlineData(null, true, "3 of 3 members healthy; could not compare the data of etcd3")]
    [InlineData(1, false, "the etcd members hold different data (etcd1, etcd2 / etcd3)")]
    public void The_etcd_check_compares_the_data(int? copy, bool passes, string detail)
    {
        EtcdView[] members =
        [
            .. ((int?[])[0, 0, copy]).Select(static (c, i) => new EtcdView($"etcd{i + 1}", "", true, false, null, "") { Copy = c }),
        ];

        Check check = Checklist.Of(Example.Topology, new() { Etcd = Observation.Seen<IReadOnlyList<EtcdView>>(members) })[0];

        Assert.Equal(passes, check.Passed);
        Assert.StartsWith(detail, check.Detail, StringComparison.Ordinal);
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
