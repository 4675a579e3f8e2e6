using HAPostgres.Json;
using Xunit;

namespace HAPostgres;

/// <summary>If one mistake causes several diagnostics, its cause comes first.</summary>
public class CauseTests
{
    public static TheoryData<string> Manifests => ["plain", "objectives", "example"];

    [Fact]
    public void Two_etcd_members_are_reported_without_their_consequences()
    {
        string manifest = ManifestText.Edit(Samples.Example.Text, new ManifestEdit("etcd.members[2]", null));

        ManifestDiagnostic found = Assert.Single(Samples.Compile(manifest).Diagnostics);

        Assert.Equal("HAPG6001", found.Rule.Id);
        Assert.Contains("\"node3\" to etcd.members", found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""["a", "b"]""", "HAPG6001")]
    [InlineData("""["a"]""", "HAPG1006")]
    public void Too_few_hosts_are_reported_before_the_objective(string hosts, string cause) =>
        Assert.Equal(
            cause,
            Samples
                .Compile($$"""{ "objectives": { "recoveryTime": "60s" }, "name": "orders", "hosts": {{hosts}}, {{Samples.NoBackup}} }""")
                .Diagnostics[0]
                .Rule.Id
        );

    [Fact]
    public void Two_hosts_are_reported_once() =>
        Assert.Equal(
            "HAPG6001",
            Assert.Single(Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b"], {{Samples.NoBackup}} }""").Diagnostics).Rule.Id
        );

    private static string WithExpiringLock =>
        ManifestText.Edit(ManifestCorpus.Plain, new("objectives.recoveryTime", "\"60s\""), new("patroni.leaderSilenceTimeout", "\"0s\""));

    [Theory]
    [InlineData("patroni.ttl", "120s")]
    [InlineData("patroni.primaryStartTimeout", "5min")]
    [InlineData("haproxy.checkInterval", "30s")]
    public void A_timeout_that_defeats_the_objective_is_reported_once_at_its_value(string path, string value)
    {
        string manifest = ManifestText.Set(WithExpiringLock, path, value);

        ManifestDiagnostic found = Assert.Single(Samples.Compile(manifest).Diagnostics);

        Assert.Equal(("HAPG9001", path), (found.Rule.Id, found.Place));
        Assert.Empty(Samples.Compile(ManifestText.Edit(manifest, found.Advice[0])).Diagnostics);
    }

    [Fact]
    public void Advice_omits_an_option_that_leaves_another_error_at_the_same_value()
    {
        string manifest = ManifestText.Set(WithExpiringLock, "patroni.loopWait", "20s");

        ManifestDiagnostic found = Assert.Single(Samples.Compile(manifest).Diagnostics);

        Assert.EndsWith("these settings. Lower patroni.loopWait to 10s", found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Manifests))]
    public void The_first_diagnostic_of_a_single_mistake_is_at_the_changed_value(string name)
    {
        string correct = name switch
        {
            "plain" => ManifestCorpus.Plain,
            "objectives" => """{ "objectives": { "recoveryTime": "50s", "dataLoss": "none", "restoreTime": "1h" },"""
                + ManifestCorpus.Plain[1..],
            _ => Samples.Example.Text,
        };
        Assert.Empty(Samples.Compile(correct).Diagnostics);
        List<string> wrong = [];
        int several = 0;

        foreach ((string path, string manifest) in ManifestCorpus.WithEachSetting(correct, parameters: LongTests.Wanted))
        {
            EquatableArray<ManifestDiagnostic> found = Samples.Compile(manifest).Diagnostics;
            // A setting whose section lacks a required value has two mistakes.
            if (found.Count < 2 || found.Any(static d => d.Rule == SyntaxRules.MissingValue))
                continue;
            several++;
            JsonNode changed = ManifestText.Values(ManifestText.Parse(manifest)).Single(v => v.Path == path).Value;
            SourceLocation value = changed.Span.ToLocation();
            // MSBuild repeats the warnings before the errors in its summary.
            ManifestDiagnostic[] firsts = [found[0], .. found.Where(static d => d.Rule.Severity == RuleSeverity.Warning).Take(1)];
            if (found.Any(d => IsAt(d.Location)) && !firsts.All(d => IsAt(d.Location)))
                wrong.Add($"{path} = {manifest.Substring(value.Offset, value.Length)}: {string.Join(", ", found.Select(Describe))}");

            bool IsAt(SourceLocation location) => location.Offset >= value.Offset && location.Offset < value.Offset + value.Length;
        }

        Assert.NotEqual(0, several);
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private static string Describe(ManifestDiagnostic diagnostic) => $"{diagnostic.Rule.Id} at {diagnostic.Place}";
}
