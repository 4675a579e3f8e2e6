using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Dev;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The comparison of the manifest's hosts with their nodes, and the changes of derived sizes in a plan.</summary>
public class HostSizeTests
{
    private const string Plain = """["a", "b", "c"]""";

    [Fact]
    public void Setup_and_doctor_print_lines_that_remove_the_warning() =>
        VirtualTime.Run(static async clock =>
        {
            const string Hosts = """["a", { "name": "b", "disk": "500GB", "failureDomain": "rack \"é\" [1]" }, "c"]""";
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest(Hosts));
            foreach (var node in cluster.Swarm.Nodes)
                node.Description!.Resources = new() { MemoryBytes = 32_050L << 20, NanoCPUs = 8_000_000_000 };

            CommandAnswer setup = await cluster.RunAsync(SetupCommand.Definition, "--yes");
            CommandAnswer doctor = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal(ExitCode.Success, setup.ExitCode);
            Assert.Empty(doctor.Problems());
            Assert.Equal("warning", $"{Assert.Single(Findings(doctor)).GetProperty("severity")}");
            Assert.Contains("a, b, c have 32GB of memory instead of the assumed 4GB and 8 CPUs", doctor.Said, StringComparison.Ordinal);
            Assert.Equal(Lines(doctor.Said), Lines(setup.Said));

            string pasted = $$"""{ "name": "orders", {{Lines(setup.Said)}} }""";
            ClusterTopology topology = Compile(pasted);
            Assert.Equal("5GB", topology.Postgres.FindParameter("shared_buffers")!.Value);
            Assert.Equal(Compile(Manifest(Hosts)).Hosts[1] with { Memory = ByteSize.FromGigabytes(32), Cpus = 8 }, topology.Hosts[1]);
            cluster.Open(pasted).Dispose();
            Assert.DoesNotContain("\"hosts\"", (await cluster.RunAsync(UpCommand.Definition, "--yes")).Said, StringComparison.Ordinal);
            Assert.Empty(Findings(await cluster.RunAsync(DoctorCommand.Definition)));
        });

    [Theory]
    [InlineData("32GB", 8, 32_050, 8, null)]
    [InlineData("30GB", 7, 32_050, 8, null)]
    [InlineData("4GB", 2, 3_660, 2, null)]
    [InlineData("1GB", 1, 460, 1, null)]
    [InlineData("4GB", 2, 24_102, 2, "24GB 2")]
    [InlineData("32GB", 8, 15_990, 8, "16GB 8")]
    [InlineData("30GB", 8, 32_050, 7, "30GB 7")]
    [InlineData("4GB", 2, 257_500, 64, "256GB 64")]
    [InlineData("4GB", 2, 30_100, 8, "30GB 8")]
    [InlineData("4GB", 2, 1_750, 1, "2GB 1")]
    [InlineData("4GB", 2, 460, 1, "1GB 1")]
    public void A_size_that_differs_much_is_corrected_in_an_overlay(string memory, int cpus, int megabytes, int cores, string? expected)
    {
        string manifest = Manifest(
            $"[{string.Join(", ", "abc".Select(h => $$"""{ "name": "{{h}}", "memory": "{{memory}}", "cpus": {{cpus}} }"""))}]"
        );
        HostSizeMismatch? found = HostSizeMismatch.Find(Compile(manifest), _ => Node(megabytes, cores));
        ClusterTopology? pasted = found is null ? null : Compile(manifest, $"{{ {Lines(found.Remedy)} }}");
        Assert.Equal(expected, pasted is null ? null : $"{pasted.Hosts[2].Memory} {pasted.Hosts[2].Cpus}");
        Assert.Null(pasted is null ? null : HostSizeMismatch.Find(pasted, _ => Node(megabytes, cores)));
    }

    [Fact]
    public void A_node_that_is_down_or_has_reported_no_size_is_unknown()
    {
        ClusterTopology topology = Compile(Manifest("""["a", { "name": "b", "memory": "64GB" }, "c", "d"]"""));
        Dictionary<string, SwarmNode> nodes = new() { ["a"] = Node(0, 0), ["b"] = Node(16_000, 4) with { Ready = false } };
        Assert.Null(HostSizeMismatch.Find(topology, nodes.GetValueOrDefault));

        nodes["d"] = Node(16_000, 4);
        string remedy = HostSizeMismatch.Find(topology, nodes.GetValueOrDefault)!.Remedy;
        Assert.Equal(topology.Hosts.Take(3), Compile(Manifest(Plain), $"{{ {Lines(remedy)} }}").Hosts.Take(3));
    }

    [Theory]
    [InlineData("""{ "memory": "8GB", "cpus": 4 }""", 32_050, false)]
    [InlineData("""{ "memory": "8GB" }""", 32_050, true)]
    [InlineData("""{ "cpus": 4 }""", 32_050, true)]
    [InlineData("""{ "memory": "1GB", "cpus": 4 }""", 1_900, true)]
    public void Explicit_limits_replace_the_size_of_a_larger_server(string limits, int megabytes, bool warns)
    {
        ClusterTopology topology = Compile(Manifest(Plain), $$"""{ "patroni": { "resources": { "limits": {{limits}} } } }""");
        Assert.Equal(warns, HostSizeMismatch.Find(topology, _ => Node(megabytes, 8)) is not null);
    }

    [Fact]
    public void The_lines_for_the_CPUs_do_not_conflict_with_an_explicit_memory_limit()
    {
        const string Limited =
            $$"""{ "name": "orders", "hosts": {{Plain}}, "patroni": { "resources": { "limits": { "memory": "29GB" } } } }""";
        string remedy = HostSizeMismatch.Find(Compile(Limited), static _ => Node(32_050, 8))!.Remedy;
        Assert.Null(HostSizeMismatch.Find(Compile(Limited, $"{{ {Lines(remedy)} }}"), static _ => Node(32_050, 8)));
    }

    [Fact]
    public void The_demo_and_a_development_cluster_may_use_a_part_of_a_large_machine()
    {
        ClusterTopology demo = Compile(Read("cluster.hapg.json"), Read("cluster.hapg.lab.json"));
        Assert.Null(HostSizeMismatch.Find(demo, static _ => Node(64_000, 16)));
        Assert.Null(HostSizeMismatch.Find(DevTopology.Of(demo, 20000), static _ => Node(1_900, 1)));

        static string Read(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "example", name));
    }

    [Fact]
    public void A_plan_shows_the_changed_sizes_and_its_old_values_keep_them() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await WithPreviousSizesAsync(clock);
            string plan = await cluster.PlanTextAsync(cluster.Manifest);
            Assert.Contains("patroni.resources.limits.memory changes from 5GB to 20GB", plan, StringComparison.Ordinal);
            Assert.Contains("backup.archiveQueue changes from 10GB to 50GB", plan, StringComparison.Ordinal);
            Assert.Contains("setting shared_buffers: 1280MB -> 5GB", plan, StringComparison.Ordinal);

            string kept = await cluster.PlanTextAsync(WithDeployedSizes(cluster.Manifest, plan));
            Assert.DoesNotContain(" changes from ", kept, StringComparison.Ordinal);
            // The stored topology differs, because this test has changed the hosts' sizes.
            Assert.Matches(@"^\+ config orders_topology_", Assert.Single(kept.Split('\n'), static l => l is ['+' or '-' or '~', ..]));
        });

    [Fact]
    public void A_manifest_that_suppresses_HAPG7049_is_rejected_and_the_advice_keeps_the_sizes() =>
        VirtualTime.Run(static async clock =>
        {
            // The simulated cluster has the sizes that release 0.4 deployed for this manifest.
            using InMemoryCluster cluster = await OnLargeNodesAsync(clock, Read("updated.hapg.json"));
            ClusterTopology stored = TopologyJson.Read(Read("topology.json"), Compile(cluster.Manifest));
            AssertSameSizes(stored, Compile(cluster.Manifest));

            CompilationResult rejected = ManifestCompiler.Compile(new("cluster.hapg.json", Read("cluster.hapg.json")));
            Assert.Equal(
                ["HAPG0009", "HAPG7002"],
                rejected.Diagnostics.Where(static d => d.Rule.Severity == RuleSeverity.Error).Select(static d => d.Rule.Id).Order()
            );
            Assert.Contains(rejected.Diagnostics, static d => d.Message.Contains("#keep-the-deployed-sizes", StringComparison.Ordinal));

            JsonObject corrected = JsonNode.Parse(Read("cluster.hapg.json"))!.AsObject();
            corrected.Remove("suppress");
            ManifestEdit lower = rejected.Diagnostics.Single(static d => d.Rule.Id == "HAPG7002").Advice[0].Single();
            Set(corrected, lower.Path, JsonNode.Parse(lower.Json!)!);
            string plan = await cluster.PlanTextAsync(corrected.ToJsonString());
            AssertSameSizes(stored, Compile(WithDeployedSizes(corrected.ToJsonString(), plan)));

            CommandAnswer deploy = await cluster.RunAsync(DeployCommand.Definition, "--yes");
            Assert.Contains("etcd.resources.limits.memory changes from 512MB to 2GB", deploy.Said, StringComparison.Ordinal);

            static string Read(string file) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "releases/86ee1f2b/smallest", file));

            static void AssertSameSizes(ClusterTopology expected, ClusterTopology actual)
            {
                // Release 0.4 did not derive max_connections from the memory.
                Assert.Equal(
                    ["max_connections"],
                    expected.Postgres.Parameters.Except(actual.Postgres.Parameters).Select(static p => p.Name)
                );
                Assert.Equal(Sizes(expected), Sizes(actual));
            }

            static object[] Sizes(ClusterTopology t) =>
                [
                    t.Patroni.Resources,
                    t.Patroni.SharedMemory,
                    t.Etcd.Resources,
                    t.PgBouncer.Resources,
                    t.HAProxy.Resources,
                    t.Backup!.Resources,
                    t.Backup.ArchiveQueue,
                ];
        });

    [Fact]
    public void The_replicas_get_more_worker_processes_before_the_leader() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await WithPreviousSizesAsync(clock);
            (string leader, int starts) = (cluster.Patroni.Leader!, cluster.Patroni.Starts.Count);

            CommandAnswer deploy = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Contains("setting max_worker_processes: 8 -> 16", deploy.Said, StringComparison.Ordinal);
            Assert.Equal([false, false, true], cluster.Patroni.Starts.Skip(starts).Distinct().Select(m => m == leader));
            Assert.Contains("plan: no changes", await cluster.PlanTextAsync(cluster.Manifest), StringComparison.Ordinal);
        });

    private static async Task<InMemoryCluster> OnLargeNodesAsync(TimeProvider clock, string manifest)
    {
        InMemoryCluster cluster = new(clock, "a", "b", "c", "d");
        foreach (var node in cluster.Swarm.Nodes)
            node.Description!.Resources = new() { MemoryBytes = 32L << 30, NanoCPUs = 16_000_000_000 };
        await cluster.SetupAsync(manifest);
        await cluster.DeployAsync(manifest);
        cluster.Settle();
        return cluster;
    }

    /// <summary>Three large hosts and a small backup host. The services run with the sizes of the small one.</summary>
    private static async Task<InMemoryCluster> WithPreviousSizesAsync(TimeProvider clock)
    {
        const string Small = """ "memory": "8GB", "cpus": 2, "disk": "100GB" """;
        InMemoryCluster cluster = await OnLargeNodesAsync(clock, Sized(Small));
        cluster.Open(Sized(""" "memory": "32GB", "cpus": 16, "disk": "500GB" """)).Dispose();
        return cluster;

        static string Sized(string size) =>
            $$"""
                { "name": "orders",
                  "hosts": [{ "name": "a", {{size}} }, { "name": "b", {{size}} }, { "name": "c", {{size}} }, { "name": "d", {{Small}} }],
                  "patroni": { "members": ["a", "b", "c"] }, "pgbouncer": { "hosts": ["a", "b", "c"] },
                  "backup": { "repositories": [{ "host": "d" }] } }
                """;
    }

    /// <summary>Follows "Keep the deployed sizes" in docs/sizing.md.</summary>
    private static string WithDeployedSizes(string text, string plan)
    {
        JsonNode manifest = JsonNode.Parse(text)!;
        foreach (Match note in Regex.Matches(plan, @"note: (\S+) changes from (\S+)"))
        {
            (string path, string value) = (note.Groups[1].Value, note.Groups[2].Value);
            Set(manifest, path, path.EndsWith(".cpus", StringComparison.Ordinal) ? JsonNode.Parse(value)! : value);
        }
        foreach (Match line in Regex.Matches(plan, @"setting (max_wal_size|max_slot_wal_keep_size): (\S+)"))
            Set(manifest, $"postgres.parameters.{line.Groups[1].Value}", line.Groups[2].Value);
        return manifest.ToJsonString();
    }

    private static void Set(JsonNode manifest, string path, JsonNode value)
    {
        string[] keys = path.Split('.');
        keys[..^1].Aggregate(manifest, static (parent, key) => parent[key] ??= new JsonObject())[keys[^1]] = value;
    }

    private static string Manifest(string hosts) => $$"""{ "name": "orders", "hosts": {{hosts}} }""";

    private static string Lines(string output) => Assert.Single(Regex.Matches(output, @"(?ms)^  ""hosts"": \[.*?^  \],")).Value;

    private static IEnumerable<JsonElement> Findings(CommandAnswer doctor) =>
        doctor.Json.EnumerateArray().Where(static f => $"{f.GetProperty("id")}" == "host-size");

    private static SwarmNode Node(long megabytes, int cpus) =>
        SwarmNode.From(new() { ID = "node" }) with
        {
            Ready = true,
            Memory = ByteSize.FromMegabytes(megabytes),
            NanoCpus = cpus * 1_000_000_000L,
        };

    private static ClusterTopology Compile(string manifest, string overlay = "{}")
    {
        CompilationResult result = ManifestCompiler.Compile(new("cluster.hapg.json", manifest), new("cluster.hapg.lab.json", overlay));
        Assert.False(result.HasErrors, string.Join('\n', result.Diagnostics));
        return result.Topology!;
    }
}
