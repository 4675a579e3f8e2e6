using Xunit;

namespace HAPostgres;

public class StrictModeTests
{
    private const string Pair = """ "members": ["a", "b"] """;

    [Theory]
    [InlineData("", "", true)]
    [InlineData("", """ "dataLoss": "none" """, true)]
    [InlineData(""" "synchronousMode": "on" """, "", true)]
    [InlineData("", """ "dataLoss": "some" """, false)]
    [InlineData(""" "synchronousModeStrict": true """, """ "dataLoss": "some" """, true)]
    [InlineData(""" "synchronousMode": "off" """, """ "dataLoss": "some" """, false)]
    [InlineData(Pair + """, "synchronousModeStrict": true """, "", true)]
    [InlineData(Pair, """ "dataLoss": "some" """, false)]
    public void Commits_wait_for_a_replica_unless_the_manifest_accepts_a_loss(string patroni, string objectives, bool waits)
    {
        CompilationResult result = Compile(patroni, objectives);

        Assert.Empty(result.Diagnostics);
        Assert.Equal(waits, result.Topology!.Patroni.SynchronousModeStrict);
    }

    [Fact]
    public void A_single_member_needs_no_choice() =>
        Assert.False(Compile(""" "members": ["a"] """, "").Topology!.Patroni.SynchronousModeStrict);

    [Theory]
    [InlineData("HAPG2007", Pair, "")]
    [InlineData("HAPG2007", Pair, """ "dataLoss": "none" """)]
    [InlineData("HAPG2007", Pair, """ "recoveryTime": "60s" """)]
    [InlineData("HAPG9002", """ "synchronousModeStrict": false """, "")]
    [InlineData("HAPG9002", Pair + """, "synchronousModeStrict": false """, "")]
    public void An_open_or_contradictory_choice_is_one_error_that_offers_both_edits(string rule, string patroni, string objectives)
    {
        ManifestDiagnostic error = Assert.Single(Compile(patroni, objectives).Diagnostics);

        Assert.Equal((rule, RuleSeverity.Error), (error.Rule.Id, error.Rule.Severity));
        Assert.Equal(["patroni.synchronousModeStrict", "objectives.dataLoss"], error.Advice.Select(static edits => edits[0].Path));
    }

    [Fact]
    public void A_pair_that_waits_has_no_recovery_time_for_either_host()
    {
        ClusterTopology pair = Compile(Pair + """, "synchronousModeStrict": true """, "").Topology!;

        FaultEstimate[] ofHosts =
        [
            .. RecoveryEstimate.Of(pair).Faults.Where(static f => f.Fault.Contains("'s host", StringComparison.Ordinal)),
        ];

        Assert.Equal([null, null, null], ofHosts.Select(static f => f.WritesStop));
    }

    [Theory]
    [InlineData("HAPG2005")]
    [InlineData("HAPG2008")]
    [InlineData("HAPG3040")]
    [InlineData("HAPG7104")]
    public void A_manifest_may_suppress_a_deleted_rule(string rule) =>
        Assert.Empty(
            Samples
                .Compile(
                    $$"""
                    { "name": "orders", "hosts": ["a", "b", "c"],
                      "suppress": [{ "rule": "HAPG9104", "reason": "a test" }, { "rule": "{{rule}}", "reason": "a test" }] }
                    """
                )
                .Diagnostics
        );

    private static CompilationResult Compile(string patroni, string objectives) =>
        Samples.Compile(
            $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "patroni": { {{patroni}} },
              "objectives": { {{objectives}} }, {{Samples.NoBackup}} }
            """
        );
}
