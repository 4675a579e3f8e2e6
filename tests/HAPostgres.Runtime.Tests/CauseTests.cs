using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Objects;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class CauseTests
{
    [Theory]
    [InlineData(0, true, "overlay-blocked", "no packets pass between a and c, between b and c, so 4789/udp")]
    [InlineData(0, false, "overlay-discovery", "between a and c, between b and c on port 7946")]
    [InlineData(0, null, "overlay-blocked", "between a and c, between b and c, and the DNS lookups timed out")]
    [InlineData(1350, true, "overlay-mtu", "between a and c, between b and c: the MTU is 1400, but the network needs 1500")]
    public void A_failure_of_the_overlay_network_explains_what_follows_from_it(int largest, bool? known, string id, string what) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Hosts.Overlay["c"] = new(1450, largest, known);
            cluster.Patroni.Broken.Add("patroni-c");

            CommandAnswer answer = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Contains(what, answer.Json[0].GetProperty("what").GetString(), StringComparison.Ordinal);
            Assert.Contains("doctor: 1 problem,", answer.Said, StringComparison.Ordinal);
            Assert.Equal(id, answer.Json[1].GetProperty("cause").GetProperty("id").GetString());
        });

    [Fact]
    public void A_plan_does_not_list_the_network_of_the_overlay_test() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using var swarm = cluster.Swarm.Connect();
            Dictionary<string, string> labels = new() { ["com.docker.stack.namespace"] = "orders" };
            foreach (string name in (string[])["hapostgres-test-1", "orders_unused"])
                await swarm.Api.Networks.CreateNetworkAsync(
                    new()
                    {
                        Name = name,
                        Driver = "overlay",
                        Labels = labels,
                    },
                    default
                );

            string plan = (await cluster.RunAsync(DeployCommand.Definition, "--dry-run")).Said;

            Assert.Contains("orders_unused", plan, StringComparison.Ordinal);
            Assert.DoesNotContain("hapostgres-test-", plan, StringComparison.Ordinal);
        });

    [Fact]
    public void A_host_that_cannot_run_the_overlay_test_is_unknown() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Hosts.Overlay["c"] = new(1450, 0, true);
            cluster.Refuse("overlay", host: "c");

            string said = (await cluster.RunAsync(DoctorCommand.Definition)).Said;

            Assert.Contains("could not read the overlay network on c", said, StringComparison.Ordinal);
            Assert.DoesNotContain("4789", said, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("could not connect to the primary server: FATAL:  no pg_hba.conf entry for replication connection", false)]
    [InlineData("could not connect to the primary server: FATAL:  number of requested standby connections exceeds max_wal_senders", false)]
    [InlineData("could not start WAL streaming: ERROR:  replication slot \"patroni_c\" does not exist", false)]
    [InlineData("could not map anonymous shared memory: Cannot allocate memory", false)]
    [InlineData("could not receive data from WAL stream: ERROR:  requested WAL segment 0000000100000000 has already been removed", true)]
    [InlineData("requested timeline 3 is not a child of this server's history", true)]
    public void A_replica_error_is_quoted_and_only_a_fault_in_its_data_needs_reinit(string error, bool reinit) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Broken.Add("patroni-c");
            string task = cluster.Swarm.RunningTasks("orders_patroni-c")[0];
            cluster.Swarm.Log("orders_patroni-c", $"2027-01-01T00:00:00Z com.docker.swarm.task.id={task} FATAL:  {error}");

            JsonElement findings = (await cluster.RunAsync(DoctorCommand.Definition)).Json;

            Assert.EndsWith(error, findings[0].GetProperty("what").GetString(), StringComparison.Ordinal);
            Assert.Equal(reinit, $"{findings}".Contains("reinit", StringComparison.Ordinal));
        });

    [Theory, InlineData("leader", "pending restart, parameters of patroni-a, roles and databases"), InlineData("standby_leader", "")]
    public void Values_that_the_primary_cluster_owns_are_no_drift_on_a_standby(string role, string failed)
    {
        ClusterTopology topology = RenderedManifest
            .Of("""{ "name": "orders", "hosts": ["a"], "postgres": { "roles": ["shop"] } }""")
            .Topology;
        var view = ClusterView.Parse(
            $$"""
            { "members": [{ "name": "patroni-a", "role": "{{role}}", "state": "running", "timeline": 1, "pending_restart": true,
              "pending_restart_reason": { "max_connections": { "old_value": "9000", "new_value": "100" } } }] }
            """
        );
        var objects = DeclaredItems
            .Of(topology)
            .ToDictionary(static i => i.Key, static i => i.Key.What == "connectionLimit" ? "8000" : i.Value);
        IReadOnlyDictionary<string, ServerSetting> settings = topology.Postgres.Parameters.ToDictionary(
            static p => p.Name,
            static p => new ServerSetting("string", null, p.Name == "max_connections" ? "9000" : p.Value, false, false, false)
        );
        ClusterState state = new()
        {
            Members = Observation.Seen(view),
            Objects = Observation.Seen(new DeclaredObjects(objects, view.IsStandby)),
            Settings = Observation.Seen(
                new ServerSettings(new[] { ("patroni-a", settings) }.ToDictionary(), new Dictionary<string, string>())
            ),
        };

        Assert.Equal(failed, string.Join(", ", Checklist.Of(topology, state).Where(static c => !c.Passed).Select(static c => c.Name)));
    }
}
