using Xunit;

namespace HAPostgres;

/// <summary>What the pages' pairs of manifests do not show.</summary>
public class TopologyChangesTests
{
    private const string Five = """["a", "b", "c", "d", "e"]""";

    [Fact]
    public void No_change_is_no_finding_whatever_the_cluster() =>
        Assert.All(Rules.RuleCatalogue.Rules.Select(static r => Samples.Compile(RulePage.Of(r.Descriptor.Id).Good).Topology!), static t =>
            Assert.Empty(TopologyChanges.Check(t, t))
        );

    [Theory]
    [InlineData("hapostgres/patroni:1-pg17", false)]
    [InlineData("hapostgres/patroni:0-pg17", true)]
    public void The_local_name_of_a_deployed_image_is_not_a_new_image(string deployed, bool reported) =>
        Assert.Equal(
            reported,
            Check(
                    $$""" "patroni": { "image": "{{deployed}}" } """,
                    """ "images": { "tag": "1" }, "postgres": { "parameters": { "work_mem": "7MB" } } """
                )
                .Any(static f => f.Rule.Id == "HAPG7201")
        );

    [Fact]
    public void A_default_that_changes_with_the_image_is_not_reported()
    {
        ClusterTopology deployed = Compile(
                """ "images": { "tag": "0" }, "postgres": { "parameters": { "tcp_keepalives_idle": 60 } } """,
                Five
            ),
            wanted = Compile(""" "images": { "tag": "1" } """, Five);

        Assert.DoesNotContain(TopologyChanges.Check(deployed, wanted), static f => f.Rule.Id == "HAPG7201");
    }

    [Theory]
    [InlineData("""["a", "b", "c", "d", "e"]""")] // two more
    [InlineData("""["b", "c", "d"]""")] // one for another
    public void Etcd_may_change_while_its_quorum_stays(string members) =>
        Assert.DoesNotContain(Check(Etcd("""["a", "b", "c"]"""), Etcd(members)), static f => f.Rule.Id == "HAPG6201");

    /// <summary>Each letter is the host of one member, and a space separates two deployments.</summary>
    [Theory]
    [InlineData("a", "b", "first add two members", "abc bcd")]
    [InlineData("abc", "a", "Keep at least 3", "abc")]
    [InlineData("abcde", "a", "Keep at least 3", "abc")]
    [InlineData("abc", "ade", "Change at most 1", "abd ade")]
    public void The_advice_for_a_broken_quorum_leads_to_accepted_changes(string deployed, string wanted, string advice, string steps)
    {
        ChangeFinding found = Assert.Single(Check(On(deployed), On(wanted)), static f => f.Rule.Id == "HAPG6201");
        Assert.Contains(advice, found.Message, StringComparison.Ordinal);

        foreach (string next in steps.Split(' '))
        {
            Assert.False(Samples.Compile($$"""{ "name": "orders", "hosts": {{Five}}, {{On(next)}} }""").HasErrors);
            Assert.DoesNotContain(Check(On(deployed), On(next)), static f => f.Rule.Id == "HAPG6201");
            deployed = next;
        }

        static string On(string hosts) => Etcd($"[{string.Join(", ", hosts.Select(static h => $"\"{h}\""))}]");
    }

    [Fact]
    public void A_host_that_leaves_is_one_finding_that_names_both_members()
    {
        ChangeFinding found = Assert.Single(Check("", "", """["a", "b", "c"]""", """["a", "b"]"""), static f =>
            f.Rule.Severity == RuleSeverity.Error
        );

        Assert.Equal(("HAPG1201", "--remove-members"), (found.Rule.Id, found.Permission));
        Assert.Contains("patroni-c", found.Message, StringComparison.Ordinal);
        Assert.Contains("etcd-c", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_permits_a_lower_version() =>
        Assert.Null(
            Assert
                .Single(Check("\"postgres\": { \"version\": 18 }", "\"postgres\": { \"version\": 15 }"), static f =>
                    f.Rule.Id == "HAPG3201"
                )
                .Permission
        );

    [Theory]
    [InlineData("", "registry.example.org/etcd:v3.6.5", "Deploy 3.5.26")] // from the product's own 3.5.16
    [InlineData("registry.example.org/etcd:3.5.25", "registry.example.org/etcd:3.6.0-debian-11", "Deploy 3.5.26")]
    [InlineData("registry.example.org/etcd:3.5.26", "registry.example.org/etcd:3.6.5", null)]
    [InlineData("registry.example.org/etcd:3.5.26", "registry.example.org/etcd:3.7.0", "Deploy 3.6")]
    [InlineData("registry.example.org/etcd:3.6.5", "registry.example.org/etcd:3.7.0", null)]
    [InlineData("registry.example.org/etcd:3.6.5", "", "written by 3.6")]
    [InlineData("registry.example.org/etcd:stable", "registry.example.org/etcd:3.6.5", null)] // deploy looks into the databases
    [InlineData("", "registry.example.org/etcd:3.5.30", null)]
    public void Etcds_version_goes_up_step_by_step(string before, string now, string? remedy)
    {
        ChangeFinding? found = Check(Image(before), Image(now)).FirstOrDefault(static f => f.Rule.Id == "HAPG6203");
        Assert.Equal(remedy is null, found is null);
        Assert.Contains(remedy ?? "", found?.Message ?? "", StringComparison.Ordinal);

        static string Image(string image) => image.Length == 0 ? "" : $$"""  "etcd": { "image": "{{image}}" } """;
    }

    [Theory]
    [InlineData("", """ "networks": { "mtu": 1400 } """, "HAPG7202: networks.mtu .* automatic selection to 1400")]
    [InlineData(
        """ "networks": { "backend": { "subnet": "10.9.1.0/24" } } """,
        "",
        "HAPG7202: networks.backend.subnet .*from 10.9.1.0/24 to"
    )]
    [InlineData(
        "",
        """ "networks": { "application": { "subnet": "10.9.1.0/24" } } """,
        "HAPG7203: networks.application.subnet .* to 10.9.1.0/24"
    )]
    // The network is new, and can have any.
    [InlineData("", """ "etcd": { "hostPort": 2380 }, "networks": { "etcdHosts": { "subnet": "10.9.1.0/24" } } """, null)]
    public void A_network_keeps_its_addresses_and_its_MTU(string before, string now, string? finding)
    {
        ChangeFinding? found = Check(before, now).FirstOrDefault(static f => f.Rule.Id is "HAPG7202" or "HAPG7203");
        Assert.Equal(finding is null, found is null);
        Assert.Matches($"^{finding ?? ": "}", $"{found?.Rule.Id}: {found?.Message}");
    }

    [Fact]
    public void A_member_that_moves_is_named_with_both_places()
    {
        string message = Assert
            .Single(
                Check(
                    """ "patroni": { "members": [{ "name": "pg1", "host": "a" }, { "name": "pg2", "host": "b" }] } """,
                    """ "patroni": { "members": [{ "name": "pg1", "host": "a" }, { "name": "pg2", "host": "c" }] } """
                )
            )
            .Message;

        Assert.Contains("pg2 from /var/lib/patroni/b on \"b\" to /var/lib/patroni/c on \"c\"", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"version\": 2")]
    [InlineData("\"names\": { \"superuser_password\": \"other\" }")]
    [InlineData("\"names\": { \"ca.crt\": \"other\" }")]
    public void A_secret_that_cannot_be_rotated_is_kept(string secrets)
    {
        ChangeFinding[] found = [.. Check("", $"\"secrets\": {{ {secrets} }}").Where(static f => f.Rule.Id == "HAPG8201")];

        Assert.NotEmpty(found);
        Assert.All(found, static f => Assert.Null(f.Permission));
    }

    /// <summary>They are changed in the bucket first, and a cluster that could not follow would archive nothing.</summary>
    [Fact]
    public void Credentials_of_a_bucket_may_change()
    {
        const string Backup = """ "backup": { "repositories": [{ "s3": { "bucket": "orders", "endpoint": "s3.example" } }] } """;
        Assert.Empty(
            Check(Backup, $$"""{{Backup}}, "secrets": { "names": { "backup-s3_key": "new-key", "backup-s3_secret": "new-secret" } }""")
        );
    }

    [Fact]
    public void A_repository_keeps_its_passphrase()
    {
        const string Backup = """ "backup": { "repositories": [{ "host": "c" }] } """;
        ChangeFinding found = Assert.Single(Check(Backup, $$"""{{Backup}}, "secrets": { "names": { "backup_passphrase": "other" } }"""));
        Assert.Equal("HAPG8201", found.Rule.Id);
        Assert.Contains("backups cannot be read", found.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{ "host": "b" }""", """{ "host": "c" }""", "cannot be restored until the first full backup")]
    [InlineData("""{ "host": "b" }, { "host": "c" }""", """{ "host": "c" }""", "only those backups")]
    [InlineData("""{ "host": "b" }""", null, "WAL archiving")]
    [InlineData("""{ "host": "b" }, { "host": "c" }""", """{ "host": "c" }, { "host": "b", "name": "other" }""", null)]
    [InlineData(null, """{ "host": "b" }""", null)]
    public void What_a_repository_holds_does_not_follow_the_manifest(string? before, string? now, string? says)
    {
        ChangeFinding? found = Check(Backup(before), Backup(now)).SingleOrDefault();
        Assert.Equal(says is null, found is null);
        Assert.Contains(says ?? "", found?.Message ?? "", StringComparison.Ordinal);
        Assert.Null(found?.Permission);

        static string Backup(string? repositories) =>
            repositories is null ? "" : $$""" "backup": { "repositories": [{{repositories}}] } """;
    }

    /// <summary>By its place, whatever else of it is edited.</summary>
    [Fact]
    public void Encryption_cannot_change_where_a_repository_gets_another_name() =>
        Assert.Equal(
            "HAPG9201",
            Assert
                .Single(
                    Check(
                        """ "backup": { "repositories": [{ "host": "c" }] } """,
                        """ "backup": { "repositories": [{ "host": "c", "name": "other" }], "encrypted": false } """
                    )
                )
                .Rule.Id
        );

    [Fact]
    public void Secrets_of_a_layout_before_are_no_hindrance()
    {
        ClusterTopology wanted = Compile("", Five);
        ClusterTopology deployed = wanted with
        {
            Secrets = wanted
                .Secrets.Where(static s => s.Variable.Length > 0 || s.Key == "ca.crt")
                .Append(
                    wanted.Secrets[0] with
                    {
                        Name = "orders_server.crt_v1",
                        Target = "server.crt",
                        Kind = SecretKind.Certificate,
                        Variable = "",
                    }
                )
                .ToEquatableArray(),
        };

        Assert.DoesNotContain(TopologyChanges.Check(TopologyJson.Read(TopologyJson.Write(deployed), wanted), wanted), static f =>
            f.Rule.Id == "HAPG8201"
        );
    }

    [Fact]
    public void What_was_deployed_is_read_back_from_its_text_before_it_is_compared()
    {
        ClusterTopology wanted = Compile("\"postgres\": { \"version\": 17 }", """["a", "b", "c"]""");
        string deployed = TopologyJson.Write(Compile("\"postgres\": { \"version\": 18 }", """["a", "b", "c"]"""));

        Assert.Equal("HAPG3201", Assert.Single(TopologyChanges.Check(TopologyJson.Read(deployed, wanted), wanted)).Rule.Id);
    }

    [Theory]
    [InlineData(""" "patroni": { "members": ["a", "b"] }, """, "requires three members")]
    [InlineData(""" "standbyOf": { "cluster": "shop", "hosts": ["a.example"], "slot": "orders" }, """, "a standby cluster")]
    public void A_confirmation_permits_an_upgrade_but_does_not_replace_a_prerequisite(string both, string message)
    {
        both += """ "backup": { "repositories": [{ "host": "c" }] } """;
        EquatableArray<ChangeFinding> found = Check(both, $$"""{{both}}, "postgres": { "version": 18 }""");

        Assert.Equal("--confirm", Assert.Single(found, static f => f.Rule.Id == "HAPG3202").Permission);
        ChangeFinding missing = Assert.Single(found, static f => f.Rule.Id == "HAPG3208");
        Assert.Contains(message, missing.Message, StringComparison.Ordinal);
        Assert.Null(missing.Permission);
    }

    private static string Etcd(string members) => $"\"etcd\": {{ \"members\": {members} }}";

    private static EquatableArray<ChangeFinding> Check(string before, string now, string hostsBefore = Five, string hostsNow = Five) =>
        TopologyChanges.Check(Compile(before, hostsBefore), Compile(now, hostsNow));

    private static ClusterTopology Compile(string section, string hosts) =>
        Samples.Compile($$"""{ "name": "orders", "hosts": {{hosts}}{{(section.Length > 0 ? "," : "")}} {{section}} }""").Topology!;
}
