using HAPostgres.InMemory;
using HAPostgres.Runtime.Proxies;
using HAPostgres.Runtime.Rollout;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The whole of <c>deploy</c>, from the command to the engine's calls, on a swarm in memory.</summary>
public class DeployTests
{
    private static readonly TimeSpan s_start = TimeSpan.FromSeconds(5);

    [Fact]
    public void A_first_deployment_makes_a_cluster_that_a_second_one_leaves_alone() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            Assert.Equal(["patroni-a", "patroni-b", "patroni-c"], cluster.Patroni.Running);
            Assert.Equal(3, cluster.Etcd!.Members.Count(static m => m.Votes));
            List<string> changes = cluster.Record();
            await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.NotEmpty(changes);
            Assert.DoesNotContain(changes, static c => c.Contains("orders_", StringComparison.Ordinal));
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void An_edit_that_restarts_takes_the_replicas_first_and_hands_over_once() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            using ServiceWatch watch = new(cluster);
            cluster.Swarm.StartTime = s_start;
            await cluster.DeployAsync(InMemoryRun.Restarts);
            Assert.Equal(["patroni-c", "patroni-b", "patroni-a"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
            Assert.Equal(2, cluster.Patroni.Timeline);
            watch.AssertServed(leastMembers: 2);
        });

    [Fact]
    public void A_setting_that_shrinks_restarts_the_leader_first_and_in_place() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            await cluster.DeployAsync(InMemoryRun.Shrinks);
            // In place, and last of all in a container with other limits, after a switchover.
            Assert.Equal(["patroni-a", "patroni-c", "patroni-b", "patroni-a", "patroni-a"], cluster.Patroni.Starts.Skip(3));
            Assert.Equal(2, cluster.Patroni.Timeline);
        });

    [Fact]
    public void New_tasks_take_the_replicas_first_and_the_old_leader_last() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            using ServiceWatch watch = new(cluster);
            cluster.Swarm.StartTime = s_start;
            await cluster.DeployAsync(InMemoryRun.RestartsTasks);
            // The old leader twice: as a replica of the new one, and in its new container.
            Assert.Equal(["patroni-c", "patroni-b", "patroni-a", "patroni-a"], cluster.Patroni.Starts.Skip(3));
            watch.AssertServed(leastMembers: 2);
        });

    [Fact]
    public void An_edit_that_is_a_reload_restarts_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            await cluster.DeployAsync(InMemoryRun.Reloads);
            Assert.Equal("7MB", (string?)cluster.Patroni.Dynamic["postgresql"]!["parameters"]!["work_mem"]);
            Assert.Equal(3, cluster.Patroni.Starts.Count);
            Assert.Equal("patroni-a", cluster.Patroni.Leader);
        });

    [Fact]
    public void New_roles_databases_and_extensions_are_made_once_and_without_a_restart() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            List<string> changes = cluster.Record();
            await cluster.SetupAsync(InMemoryRun.MoreObjects);
            await cluster.DeployAsync(InMemoryRun.MoreObjects);
            Assert.Single(changes, static c => c.StartsWith("create orders-objects-", StringComparison.Ordinal));
            changes.Clear();
            await cluster.DeployAsync(InMemoryRun.MoreObjects);
            Assert.DoesNotContain(changes, static c => c.Contains("objects", StringComparison.Ordinal));
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    [Fact]
    public void SQL_files_run_once_each_in_order_and_from_where_one_failed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            cluster.Catalog.BrokenFile = ("sql/b.sql", "verifier");
            DeployException failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.WithSqlFiles));
            Assert.Contains("sql/b.sql did not run in database app", failed.Message, StringComparison.Ordinal);
            cluster.Catalog.BrokenFile = ("sql/b.sql", "rolled-back");
            failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.WithSqlFiles));
            Assert.Contains("sql/b.sql failed in database app", failed.Message, StringComparison.Ordinal);
            (cluster.Catalog.BrokenFile, cluster.Catalog.UnansweredFile) = (null, "sql/b.sql");
            failed = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(InMemoryRun.WithSqlFiles));
            Assert.Contains("unknown whether sql/b.sql ran in database app", failed.Message, StringComparison.Ordinal);
            await cluster.DeployAsync(InMemoryRun.WithSqlFiles);
            await cluster.DeployAsync(InMemoryRun.WithSqlFiles);
            Assert.Equal(["c.sql", "sql/b.sql", "a.sql"], cluster.Catalog.SqlFiles.Select(static f => f.File));
            Assert.Equal(3, cluster.Patroni.Starts.Count);
            Assert.DoesNotContain(cluster.Swarm.Names, static n => n.Contains("_sql_", StringComparison.Ordinal));
        });

    [Fact]
    public void Monitoring_comes_and_goes_without_a_restart_of_a_member() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            List<string> changes = cluster.Record();
            await cluster.SetupAsync(InMemoryRun.Monitored);
            await cluster.DeployAsync(InMemoryRun.Monitored);
            Assert.Contains("create orders_metrics", changes);
            changes.Clear();
            await cluster.DeployAsync(InMemoryRun.Manifest);
            Assert.Contains("remove orders_metrics", changes);
            Assert.Equal(3, cluster.Patroni.Starts.Count);
        });

    /// <summary>Only the swarm knows where its hosts are, and a container does not read its host's own list.</summary>
    [Fact]
    public void Prometheus_comes_with_the_addresses_of_the_proxies_and_goes_with_its_data() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Monitored, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.WithPrometheus);
            await cluster.DeployAsync(InMemoryRun.WithPrometheus);
            Assert.Equal(
                cluster.Swarm.Nodes.Select(SwarmNode.From).Select(static n => $"{n.Address} {n.Hostname}"),
                cluster.Swarm.Inspect("orders_prometheus").Spec!.TaskTemplate!.ContainerSpec!.Hosts
            );
            Assert.Equal(3, cluster.Patroni.Starts.Count);
            await cluster.RemoveAsync(InMemoryRun.WithPrometheus);
            Assert.Contains(new("prometheus", "/var/lib/prometheus/orders"), cluster.Hosts.Deleted);
        });

    [Fact]
    public void A_rollback_returns_to_what_ran_before_in_the_same_order() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            string before = cluster.Patroni.Dynamic.ToJsonString();
            await cluster.DeployAsync(InMemoryRun.Restarts);
            Assert.NotEqual(before, cluster.Patroni.Dynamic.ToJsonString());
            using ServiceWatch watch = new(cluster);
            cluster.Swarm.StartTime = s_start;
            await cluster.DeployAsync(InMemoryRun.Restarts, new DeployOptions { Rollback = true });
            Assert.Equal(before, cluster.Patroni.Dynamic.ToJsonString());
            watch.AssertServed(leastMembers: 2);
        });

    /// <summary>The program was compiled with another port since, on which nobody listens once the previous stack is back.</summary>
    [Fact]
    public void A_rollback_is_judged_by_what_it_returns_to() =>
        VirtualTime.Run(static async clock =>
        {
            const string OtherPort = """
                { "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "synchronousMode": "on" }, "haproxy": { "primaryPort": 5500 } }
                """;
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            await cluster.DeployAsync(OtherPort);
            HashSet<string> asked = [];
            Func<JobRequest, JobAnswer> answer = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                if (job.Request is PublishedPorts.Request ports)
                    asked.UnionWith(ports.Postgres.Concat(ports.Https).Select(static e => e.Split(':')[1]));
                return answer(job);
            };
            await cluster.DeployAsync(OtherPort, new DeployOptions { Rollback = true });
            Assert.Equal(["5000", "5001", "6432", "7000"], asked.Order());
        });

    /// <summary>Each host pulls its own then, as it does without this program.</summary>
    [Fact]
    public void A_new_image_is_rolled_out_also_where_the_hosts_do_not_say_whether_they_have_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            bool asked = false;
            cluster.Swarm.FailureOf = (spec, _) =>
            {
                bool probe = spec.Name!.StartsWith("orders-probe-", StringComparison.Ordinal);
                asked |= probe;
                return probe ? "task: non-zero exit (1)" : null;
            };
            await cluster.DeployAsync(InMemoryRun.NewImage);
            Assert.True(asked);
            Assert.Equal(3, cluster.Patroni.Starts.Skip(3).Distinct().Count());
        });

    [Fact]
    public void An_image_of_a_registry_is_pinned_to_its_content_until_the_manifest_names_another() =>
        VirtualTime.Run(static async clock =>
        {
            static string Manifest(string tag, string cpus = "") =>
                $$"""
                    { "name": "orders", "hosts": ["a", "b", "c"], "etcd": { "image": "registry.example.org/etcd:{{tag}}"{{cpus}} } }
                    """;
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            Dictionary<string, string> registry = cluster.Swarm.Objects.Registry;
            registry["registry.example.org/etcd:1"] = "sha256:aa";
            await cluster.SetupAsync(Manifest("1"));
            await cluster.DeployAsync(Manifest("1"));
            Assert.Equal("registry.example.org/etcd:1@sha256:aa", Image());

            // Somebody pushes under the same tag.
            registry["registry.example.org/etcd:1"] = "sha256:bb";
            await cluster.DeployAsync(Manifest("1", """, "resources": { "limits": { "cpus": 0.5 } }"""));
            Assert.Equal("registry.example.org/etcd:1@sha256:aa", Image());

            registry["registry.example.org/etcd:2"] = "sha256:cc";
            await cluster.DeployAsync(Manifest("2"));
            Assert.Equal("registry.example.org/etcd:2@sha256:cc", Image());

            // Its registry does not have it: the hosts may.
            await cluster.DeployAsync(Manifest("3"));
            Assert.Equal("registry.example.org/etcd:3", Image());

            string? Image() => cluster.Swarm.Inspect("orders_etcd-a").Spec!.TaskTemplate!.ContainerSpec!.Image;
        });
}
