using Xunit;

namespace HAPostgres;

/// <summary>What the pages' pairs of manifests do not show.</summary>
public class ProjectRulesTests
{
    private const string Apart = """
        "pgbouncer": { "port": 7432 }, "haproxy": { "primaryPort": 6000, "replicasPort": 6001, "statsPort": 8000 }
        """;

    [Fact]
    public void Two_clusters_that_meet_everywhere_are_one_report_for_each_rule()
    {
        ManifestDiagnostic[] found = Project.Check(Manifest("orders"), Manifest("stock"));

        Assert.Equal(["HAPG1101", "HAPG1103"], found.Select(static d => d.Rule.Id));
        Assert.Contains("6432 on \"a\" (pgbouncer.port)", found[0].Message, StringComparison.Ordinal);
        Assert.Contains("7000 on \"c\" (haproxy.statsPort)", found[0].Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_port_that_no_host_publishes_is_nobodys() =>
        Assert.DoesNotContain(
            "(pgbouncer.port)",
            Project.Check(Manifest("orders", "\"pgbouncer\": { \"published\": false }"), Manifest("stock"))[0].Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Clusters_of_different_swarms_do_not_meet() =>
        Assert.Empty(Project.Check(Manifest("orders", "\"swarm\": \"production\""), Manifest("stock", "\"swarm\": \"test\"")));

    /// <summary>A bucket is the same one from every swarm, and a directory another one on every host.</summary>
    [Theory]
    [InlineData("{ \"s3\": { \"bucket\": \"all\", \"endpoint\": \"s3.example\", \"path\": \"/b\" } }", "HAPG9110")]
    [InlineData("{ \"host\": \"c\", \"directory\": \"/srv/b\" }", null)]
    public void Clusters_of_different_swarms_may_share_what_is_away_from_both(string repository, string? rule)
    {
        string backup = $$""" "backup": { "repositories": [{{repository}}] } """;
        Assert.Equal(
            rule is null ? [] : [rule],
            Project
                .Check(Manifest("orders", $"\"swarm\": \"production\", {backup}"), Manifest("stock", $"\"swarm\": \"test\", {backup}"))
                .Select(static d => d.Rule.Id)
        );
    }

    [Theory]
    [InlineData("/orders", "true", null)]
    [InlineData("/other", "true", "/other .*\"all\".* s3.example:443.* /orders")]
    [InlineData("/orders", "false", "encrypted to true")]
    public void A_standby_cluster_reads_what_the_other_one_writes(string path, string encrypted, string? message)
    {
        string followed = $$""" "swarm": "one", "backup": { "repositories": [{ "s3": { "bucket": "all", "endpoint": "s3.example" } }] } """,
            repository = $$"""{ "s3": { "bucket": "all", "endpoint": "s3.example", "path": "{{path}}" }, "encrypted": {{encrypted}} }""",
            standby = $$""" "swarm": "two", "standbyOf": { "cluster": "orders", "repository": {{repository}} } """;
        string[] found = [.. Project.Check(Manifest("orders", followed), Manifest("dr", standby)).Select(static d => d.Message)];
        if (message is null)
            Assert.Empty(found);
        else
            Assert.Matches(message, Assert.Single(found));
    }

    /// <summary>
    /// What the followed cluster has beside a slot "dr" and a bucket, what its standby cluster has, and what is reported.
    /// </summary>
    [Theory]
    [InlineData(Timezone, Timezone, null)]
    [InlineData(Timezone, "", "HAPG9317")]
    [InlineData("\"pgbouncer\": { \"poolMode\": \"transaction\" }", "", "HAPG9317")]
    [InlineData(Refusal, Refusal, null)]
    [InlineData(Refusal, "", "HAPG9317")]
    [InlineData("", Refusal, null)]
    [InlineData("\"postgres\": { \"parameters\": { \"timezone\": \"UTC\", \"search_path\": \"\\\"$user\\\",public\" } }", "", null)]
    [InlineData("\"postgres\": { \"hba\": [\"# TYPE\", \"hostssl all all all scram-sha-256\"] }", "", null)]
    [InlineData(Refusal, "\"postgres\": { \"hba\": [\"hostssl   all app 10.0.0.0/8   reject # no\"] }", null)]
    [InlineData("", "\"postgres\": { \"databases\": [{ \"name\": \"app\", \"extensions\": [\"pg_trgm\"] }] }", "HAPG9312")]
    [InlineData(Decoded, Decoded, null)]
    [InlineData("", Decoded, null)]
    [InlineData(Decoded, "", "HAPG9312")]
    public void A_standby_cluster_is_ready_to_take_its_place(string first, string second, string? rule) =>
        AssertFollows(first, $"\"slot\": \"dr\", {Hosts}", second, rule);

    [Theory]
    [InlineData("", "", null)]
    [InlineData(", \"region\": \"eu\"", "", "HAPG9318")]
    [InlineData("", ", \"pathStyle\": true", "HAPG9318")]
    [InlineData("", ", \"ownAuthority\": true", "HAPG9318")]
    public void A_standby_cluster_reads_a_bucket_as_it_is_written(string written, string read, string? rule)
    {
        string backup = $"\"backup\": {{ \"repositories\": [{Bucket(written)}] }}";
        AssertFollows(backup, $"\"repository\": {Bucket(read)}", "", rule);
    }

    [Theory]
    [InlineData("\"slot\": \"dr\", ", null)]
    [InlineData("", "HAPG9318")]
    public void A_slot_is_for_the_standby_cluster_that_streams(string slot, string? rule) =>
        AssertFollows($"\"backup\": {{ \"repositories\": [{Bucket("")}] }}", $"{slot}{Hosts}, \"repository\": {Bucket("")}", "", rule);

    /// <summary>What is archived every so often is lost at most, unless it streams.</summary>
    [Theory]
    [InlineData("", "1min", null)]
    [InlineData("", "2min", "HAPG9318")]
    [InlineData($"{Hosts}, \"slot\": \"dr\", ", "2min", null)]
    public void A_standby_cluster_that_reads_the_archive_is_as_old_as_that(string streams, string point, string? rule) =>
        AssertFollows(
            $"\"backup\": {{ \"repositories\": [{Bucket("")}] }}, \"objectives\": {{ \"recoveryPoint\": \"{point}\" }}",
            $"{streams}\"repository\": {Bucket("")}",
            "",
            rule
        );

    [Theory]
    [InlineData("16GB", null)]
    [InlineData("15GB", "HAPG9312")]
    public void A_standby_cluster_has_memory_to_take_over(string memory, string? rule)
    {
        static string Sized(string name, string section, string host, string memory) =>
            Manifest(name, section, $$"""[{ "name": "{{host}}", "memory": "{{memory}}" }]""");
        ManifestDiagnostic[] found = Project.Check(
            Sized("orders", "\"swarm\": \"one\", \"patroni\": { \"slots\": [\"dr\"] }", "a", "64GB"),
            Sized("site2", $$""" "swarm": "two", "standbyOf": { "cluster": "orders", "slot": "dr", {{Hosts}} } """, "b", memory)
        );
        Assert.Equal(rule is null ? [] : [rule], found.Select(static d => d.Rule.Id).Where(static i => i[..6] == "HAPG93"));
    }

    [Fact]
    public void A_standby_cluster_reads_no_backups_that_nobody_takes() =>
        AssertFollows("", $"\"repository\": {Bucket("")}", "", "HAPG9303");

    [Theory]
    [InlineData(""" "postgres": { "databases": [{ "name": "app", "extensions": ["postgis"] }] } """)]
    [InlineData(""" "postgres": { "databases": [{ "name": "app", "locale": "de_DE.UTF-8" }] } """)]
    public void A_standby_cluster_needs_the_packages_of_its_primary(string postgres)
    {
        AssertFollows(postgres, Hosts, "", "HAPG9312");
        AssertFollows(postgres, Hosts, postgres, null);
    }

    private const string Hosts = "\"hosts\": [\"a.example\"]",
        Timezone = "\"postgres\": { \"parameters\": { \"timezone\": \"Europe/Berlin\" } }",
        Decoded = "\"postgres\": { \"parameters\": { \"wal_level\": \"logical\" } }",
        Refusal = "\"postgres\": { \"hba\": [\"hostssl all app 10.0.0.0/8 reject\"] }";

    private static string Bucket(string more) => $$"""{ "s3": { "bucket": "all", "endpoint": "s3.example", "path": "/x"{{more}} } }""";

    private static void AssertFollows(string first, string way, string second, string? rule) =>
        Assert.Equal(
            rule is null ? [] : [rule],
            Project
                .Check(
                    Manifest("orders", $$""" "swarm": "one", "patroni": { "slots": ["dr"] }{{And(first)}} """),
                    Manifest("site2", $$""" "swarm": "two", "standbyOf": { "cluster": "orders", {{way}} }{{And(second)}} """)
                )
                .Select(static d => d.Rule.Id)
        );

    private static string And(string section) => section.Length > 0 ? $", {section}" : "";

    [Fact]
    public void Clusters_on_different_hosts_do_not_meet() =>
        Assert.Empty(Project.Check(Manifest("orders"), Manifest("stock", hosts: """["x", "y", "z"]""")));

    [Fact]
    public void Every_later_manifest_is_held_against_the_first_that_has_the_thing()
    {
        ManifestDiagnostic[] found = Project.Check(
            Manifest("a", "\"labelPrefix\": \"x.\"", """["a"]"""),
            Manifest("b", "\"labelPrefix\": \"x.\"", """["b"]"""),
            Manifest("c", "\"labelPrefix\": \"x.\"", """["c"]""")
        );

        Assert.Equal(
            ["2.hapg.json 1.hapg.json", "3.hapg.json 1.hapg.json"],
            found.Where(static d => d.Rule.Id == "HAPG1102").Select(static d => $"{d.Location.Path} {d.Related[0].Path}")
        );
    }

    [Fact]
    public void The_memory_of_three_clusters_is_added_up()
    {
        const string Hosts = """[{ "name": "a", "memory": "64GB" }]""";
        static string Sized(string name, int port) =>
            Manifest(
                name,
                $$"""
                "pgbouncer": { "port": {{port}} }, "haproxy": { "primaryPort": {{port + 1}}, "replicasPort": {{port
                    + 2}}, "statsPort": {{port + 3}} },
                "patroni": { "dataDirectory": "/data/{{name}}", "resources": { "limits": { "memory": "21GB" } } }
                """,
                Hosts
            );

        ManifestDiagnostic[] found = Project.Check(Sized("one", 6100), Sized("two", 6200), Sized("three", 6300));

        Assert.Equal(
            ("HAPG7102", "3.hapg.json"),
            (Assert.Single(found, static d => d.Rule.Id == "HAPG7102").Rule.Id, found[^1].Location.Path)
        );
        Assert.Matches("one .+ \\+ two .+ \\+ three", found[^1].Message);
    }

    [Fact]
    public void The_second_manifest_may_suppress_what_can_be_suppressed()
    {
        const string Shared = "\"secrets\": { \"names\": { \"ca.crt\": \"company-ca\" } }";
        const string Suppressed = Shared + """, "suppress": [{ "rule": "HAPG8101", "reason": "one authority for the company" }]""";
        Assert.Equal(
            "HAPG8101",
            Assert.Single(Project.Check(Manifest("orders", Shared), Manifest("stock", $"{Shared}, {Apart}", """["x", "y", "z"]"""))).Rule.Id
        );

        Assert.Empty(Project.Check(Manifest("orders", Shared), Manifest("stock", $"{Suppressed}, {Apart}", """["x", "y", "z"]""")));
    }

    [Fact]
    public void A_single_manifest_conflicts_with_nothing_and_its_suppression_of_such_a_rule_is_not_called_unused() =>
        Assert.Empty(Project.Check(Manifest("orders", """ "suppress": [{ "rule": "HAPG8101", "reason": "x" }] """)));

    [Fact]
    public void A_thousand_clusters_are_compared_in_linear_time()
    {
        ClusterTopology one = Samples.Compile(Manifest("orders")).Topology!;
        IEnumerable<ProjectManifest> many = Enumerable
            .Range(0, 1000)
            .Select(i => new ProjectManifest($"{i:0000}", one with { Name = $"c{i}", Swarm = $"s{i}" }, default));

        Assert.Empty(ProjectRules.Check(many));
    }

    private static string Manifest(string name, string sections = "", string hosts = """["a", "b", "c"]""") =>
        $$"""{ "name": "{{name}}", "hosts": {{hosts}}{{(sections.Length > 0 ? "," : "")}} {{sections}} }""";
}
