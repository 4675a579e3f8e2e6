using System.Security.Cryptography;
using System.Text;
using YamlDotNet.RepresentationModel;

namespace HAPostgres.Artifacts.Tests;

public class StackTests
{
    [Fact]
    public void The_stack_carries_the_digest_of_its_topology() =>
        Assert.Equal(TopologyDigest.Of(Example.Topology), Example.Stack().Scalar("x-hapostgres/topology"));

    [Fact]
    public void The_stack_carries_its_topology_as_a_config_that_no_container_reads()
    {
        Assert.Equal("./topology.json", Example.Stack().Scalar("configs/topology/file"));
        Assert.Matches("^saasodoo-db-infra_topology_[0-9a-f]{12}$", Example.Stack().Scalar("configs/topology/name")!);
        Assert.All(Example.Services(), static s =>
            Assert.DoesNotContain(s.Service.At("configs") as YamlSequenceNode ?? [], static c => c.Scalar("source") == "topology")
        );
        Assert.Equal(
            Example.Topology,
            TopologyJson.Read(Example.Text("topology.json"), Example.Compile("""{ "name": "other", "hosts": ["x"] }"""))
        );
    }

    [Fact]
    public void The_example_has_three_members_of_etcd_and_Patroni_a_pooler_a_proxy_and_a_repository() =>
        Assert.Equal(
            ["etcd1", "etcd2", "etcd3", "patroni-node1", "patroni-node2", "patroni-node3", "pgbouncer", "haproxy", "backup-node3"],
            Example.Stack().At("services")!.Keys()
        );

    [Theory]
    [InlineData("", "6432", "5000 5001 7000")]
    [InlineData("\"pgbouncer\": { \"published\": false }", "", "5000 5001 7000")]
    [InlineData("\"haproxy\": { \"published\": false }", "6432", "7000")]
    public void Hosts_publish_what_the_manifest_says(string settings, string pool, string proxy)
    {
        ClusterTopology topology = Example.Compile(
            $$"""{ "name": "orders", "hosts": ["a", "b", "c"]{{(settings.Length > 0 ? ", " : "")}}{{settings}} }"""
        );
        Assert.Equal((pool, proxy), (Published("pgbouncer"), Published("haproxy")));

        string Published(string service) =>
            string.Join(
                ' ',
                (Example.Stack(topology).At($"services/{service}/ports") as YamlSequenceNode ?? []).Select(static p =>
                    p.Scalar("published")
                )
            );
    }

    [Fact]
    public void Every_member_is_pinned_to_its_host() =>
        Assert.Equal(["node.labels.patroni == node2"], Example.Stack().Scalars("services/patroni-node2/deploy/placement/constraints"));

    [Fact]
    public void Every_service_is_reached_by_its_tasks_addresses() =>
        Assert.All(Example.Services(), static s => Assert.Equal("dnsrr", s.Service.Scalar("deploy/endpoint_mode")));

    /// <summary>What pgBackRest is told, and what decides beside the repository which backups go.</summary>
    [Theory]
    [InlineData("", 4, "", true, 10L << 30)]
    [InlineData(""", "retention": { "full": 7, "days": 30 }, "archiveQueue": "3GB" """, 7, "30", true, 3L << 30)]
    [InlineData(""", "encrypted": false """, 4, "", false, 10L << 30)]
    public void Backups_are_kept_encrypted_and_queued_as_the_manifest_says(
        string settings,
        int full,
        string days,
        bool encrypted,
        long queue
    )
    {
        ClusterTopology topology = Example.Compile(
            $$"""
            {
              "name": "orders", "hosts": ["a", "b", "c"],
              "backup": { "repositories": [{ "host": "c" }, { "s3": { "bucket": "orders", "endpoint": "s3.example" } }]{{settings}} }
            }
            """
        );
        foreach ((int number, string name) in new[] { (1, "backup-c"), (2, "backup-s3") })
        {
            string[] lines = Example.Text($"pgbackrest/repositories/{name}.conf", topology).Split('\n');
            Assert.Contains($"repo{number}-retention-full={full}", lines);
            Assert.Contains($"repo{number}-retention-history=365", lines);
            Assert.Equal(encrypted, lines.Contains($"repo{number}-cipher-type=aes-256-cbc"));
            YamlNode service = Example.Stack(topology).At($"services/{name}")!;
            Assert.Equal(($"{full}", days), (service.Scalar("environment/HAPG_KEEP_FULL"), service.Scalar("environment/HAPG_KEEP_DAYS")));
            Assert.Equal(encrypted, ((YamlSequenceNode)service["secrets"]).Any(static m => m.Scalar("target") == "backup_passphrase"));
        }
        Assert.Contains($"archive-push-queue-max={queue}", Example.Text("pgbackrest/member.conf", topology).Split('\n'));
    }

    /// <summary>The internal network has no way out, and nothing else of the stack gets one.</summary>
    [Fact]
    public void The_service_of_a_bucket_alone_has_a_way_out_and_the_buckets_credentials()
    {
        ClusterTopology topology = Example.Compile(
            """
            {
              "name": "orders",
              "hosts": ["a", "b", "c"],
              "backup": { "repositories": [{ "host": "c" }, { "s3": { "bucket": "orders", "endpoint": "s3.example" } }] }
            }
            """
        );
        Assert.Equal("false", Example.Stack(topology).Scalar("networks/repository-egress/internal"));
        Assert.Equal(["backup-s3"], Example.Services(topology).Where(s => Reaches(s.Service)).Select(static s => s.Name));
        Assert.Equal(
            ["backup-s3"],
            Example.Services(topology).Where(static s => Mounts(s.Service, "backup-s3_secret")).Select(static s => s.Name)
        );
        Assert.Equal(
            ["node.labels.orders.repository == true"],
            Example.Stack(topology).Scalars("services/backup-s3/deploy/placement/constraints")
        );
        Assert.Contains(
            "repo2-s3-bucket=orders\n",
            Example.Text("pgbackrest/repositories/backup-s3.conf", topology),
            StringComparison.Ordinal
        );
        Assert.Contains("| `orders_repository-egress` |", Example.Text("README.md", topology), StringComparison.Ordinal);
        Assert.DoesNotContain("-s3", Example.Text("pgbackrest/repositories/backup-c.conf", topology), StringComparison.Ordinal);

        static bool Reaches(YamlNode service) => service.At("networks/repository-egress") is not null;
        static bool Mounts(YamlNode service, string secret) =>
            ((YamlSequenceNode)service["secrets"]).Any(m => m.Scalar("target") == secret);
    }

    [Fact]
    public void A_cluster_that_follows_an_archive_reads_it_by_one_service_which_alone_has_the_credentials()
    {
        ClusterTopology topology = Example.Compile(
            """
            {
              "name": "copy", "hosts": ["a", "b", "c"],
              "standbyOf": { "cluster": "orders", "repository": { "s3": { "bucket": "orders", "endpoint": "s3.example" } } }
            }
            """
        );
        Assert.Equal(
            [ServiceNames.Upstream],
            Example.Services(topology).Where(static s => s.Service.At("networks/repository-egress") is not null).Select(static s => s.Name)
        );
        Assert.Equal(
            [ServiceNames.Upstream],
            Example
                .Services(topology)
                .Where(static s =>
                    ((YamlSequenceNode)s.Service["secrets"]).Any(m => m.Scalar("target") is "upstream_secret" or "backup_passphrase")
                )
                .Select(static s => s.Name)
        );
        YamlNode standby = Example.Yaml("patroni/bootstrap.yml", topology).At("bootstrap/dcs/standby_cluster")!;
        Assert.Null(standby.At("host"));
        Assert.Equal(["basebackup", "upstream"], standby.Scalars("create_replica_methods"));
        Assert.DoesNotContain("listen upstream", Example.Text("haproxy/haproxy.cfg", topology), StringComparison.Ordinal);
    }

    /// <summary>The files and configs of hosts and repositories stand beside others that have fixed names.</summary>
    [Fact]
    public void A_host_and_a_repository_may_be_named_like_a_file_of_the_stack()
    {
        ClusterTopology topology = Example.Compile(
            """
            {
              "name": "orders",
              "hosts": ["bootstrap", "post-bootstrap", "c"],
              "backup": { "repositories": [{ "name": "member", "host": "c" }, { "name": "upstream-member", "host": "bootstrap" }] }
            }
            """
        );
        string[] files = [.. ArtifactRenderer.Render(topology).Select(static a => a.RelativePath)];
        Assert.Equal(files.Distinct(), files);
        Assert.Contains("repo1-host=member.", Example.Text("pgbackrest/member.conf", topology), StringComparison.Ordinal);
        Assert.Contains("[orders]", Example.Text("pgbackrest/repositories/member.conf", topology), StringComparison.Ordinal);
    }

    [Fact]
    public void Secrets_come_from_outside_and_only_the_services_user_reads_them()
    {
        Assert.All(((YamlMappingNode)Example.Stack().At("secrets")!).Children.Values, static s =>
            Assert.Equal("true", s.Scalar("external"))
        );
        Assert.All(Example.Services(), static s => Assert.All((YamlSequenceNode)s.Service["secrets"], static m =>
            {
                Assert.Equal("0400", m.Scalar("mode"));
                Assert.Equal("999", m.Scalar("uid"));
            }));
    }

    [Theory]
    [InlineData("pgbouncer")]
    [InlineData("haproxy")]
    public void Pool_and_proxy_have_the_full_name_that_documents_and_certificates_use(string service)
    {
        string name = $"{service}.{Example.Topology.Domain}";
        Assert.Equal([name], Example.Stack().Scalars($"services/{service}/networks/{Example.Topology.Networks.Application}/aliases"));
        Assert.Contains($"`{name}:", Example.Text("README.md"), StringComparison.Ordinal);
        Assert.DoesNotContain($"`{service}:", Example.Text("README.md"), StringComparison.Ordinal);
    }

    [Fact]
    public void No_document_tells_clients_to_check_less_than_the_name() =>
        Assert.All(Example.Artifacts.Where(static a => a.RelativePath.EndsWith(".md", StringComparison.Ordinal)), static a =>
            Assert.DoesNotMatch("sslmode=(?!verify-full)|SSL Mode=(?!VerifyFull)", a.Text)
        );

    [Fact]
    public void Every_string_is_quoted_so_that_no_reader_takes_it_for_a_number()
    {
        Assert.Contains("max-file: \"5\"", Example.Text("docker-compose.infra.yml"), StringComparison.Ordinal);
        Assert.Contains("fsync: \"on\"", Patroni("""{ "fsync": "on" }"""), StringComparison.Ordinal);
    }

    [Fact]
    public void Patroni_waits_as_long_as_its_settings_need() =>
        Assert.Equal(
            $"{Example.Topology.Patroni.StopGracePeriod.Seconds}s",
            Example.Stack().Scalar("services/patroni-node1/stop_grace_period")
        );

    [Theory]
    [InlineData("session", "session", "SIGQUIT")]
    [InlineData("transaction", "transaction", "SIGINT")]
    [InlineData("transaction", "session", "SIGQUIT")]
    public void A_pooler_ends_in_the_way_that_its_pool_modes_allow(string mode, string ofRole, string signal)
    {
        ClusterTopology topology = Example.Compile(
            $$"""
            {
              "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { "poolMode": "{{mode}}" },
              "postgres": { "roles": ["app", { "name": "jobs", "poolMode": "{{ofRole}}" }] }
            }
            """
        );
        Assert.Equal(signal, Example.Stack(topology).Scalar("services/pgbouncer/stop_signal"));
    }

    [Fact]
    public void A_long_name_still_gives_config_names_that_swarm_takes()
    {
        ClusterTopology topology = Example.Topology with { Name = new string('x', 50) };
        foreach (YamlNode config in ((YamlMappingNode)Example.Stack(topology)["configs"]).Children.Values)
            Assert.InRange(config.Scalar("name")!.Length, 1, 64);
    }

    [Fact]
    public void A_config_is_named_after_its_content()
    {
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Example.Text("haproxy/haproxy.cfg"))));
        Assert.Equal($"saasodoo-db-infra_haproxy_cfg_{hash[..12]}", Example.Stack().Scalar("configs/haproxy_cfg/name"));
    }

    private static string Patroni(string parameters) =>
        Example.Text(
            "patroni/bootstrap.yml",
            Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "parameters": {{parameters}} } }""")
        );
}
