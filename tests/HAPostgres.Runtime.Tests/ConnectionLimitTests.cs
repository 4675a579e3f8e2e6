using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What 'plan', 'deploy' and 'doctor' do about connection limits.</summary>
public class ConnectionLimitTests
{
    private const string Queued = "10.0.0.9:4000 replicas-clients -> patroni-b -:-, 3002 ms, 0 bytes, sQ";

    [Theory]
    [InlineData("session")]
    [InlineData("transaction")]
    public void Twenty_new_roles_and_databases_replace_no_task_and_lower_no_limit(string mode) =>
        VirtualTime.Run(async clock =>
        {
            string pooler = $$""" "poolMode": "{{mode}}", "readPools": true """;
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest(pooler));
            string[] before = Tasks(cluster);
            string[] options = ["", """, "connectionLimit": 90"""];
            var roles = Enumerable
                .Range(1, 20)
                .Select(i => $$""", { "name": "t{{i}}"{{(i == 2 ? ", \"poolSize\": 60" : options[i % 2])}} }""");
            var databases = Enumerable.Range(3, 20).Select(i => $$""", { "name": "d{{i}}"{{options[i % 2]}} }""");
            cluster.Open(Manifest(pooler, string.Concat(roles), string.Concat(databases))).Dispose();

            CommandAnswer deploy = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.True(deploy.ExitCode == ExitCode.Success, deploy.Said);
            Assert.DoesNotContain("is lowered", deploy.Said, StringComparison.Ordinal);
            Assert.Equal(before, Tasks(cluster));
            Assert.Contains("no changes", await cluster.PlanTextAsync(cluster.Manifest), StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(""" "expectedPools": 4 """, "", "of each proxy to the leader (haproxy.maxDirectConnections) is lowered from 169 to 94")]
    [InlineData(""" "defaultPoolSize": 20 """, "", "of each pool is lowered from 124 to 20")]
    [InlineData(""" "maxConnectionsPerSource": 50 """, "", "(pgbouncer.maxConnectionsPerSource) is lowered from 107 to 50")]
    [InlineData("", """, { "name": "jobs", "connectionLimit": 5 }""", "of role jobs is lowered from 466 to 5")]
    [InlineData("", """, { "name": "jobs", "poolSize": 2 }""", "of each pool of role jobs is lowered from 124 to 2")]
    public void A_plan_names_a_lowered_limit(string pooler, string roles, string expected) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest("", """, "jobs" """));

            string plan = await cluster.PlanTextAsync(Manifest(pooler, roles is "" ? """, "jobs" """ : roles));

            Assert.Contains(expected, plan, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("haproxy", "source-limit: 10.0.0.9 has reached the limit of primary-clients", 0, "problem", "10.0.0.9 (haproxy.maxConn")]
    [InlineData("pgbouncer", "source-limit: 10.0.0.9 has reached the limit of 107", 5, "warning", "10.0.0.9 (pgbouncer.maxConn")]
    [InlineData("pgbouncer", "source-limit: 10.0.0.9 has reached the limit of 107", 11, null, null)]
    [InlineData("haproxy", Queued, 0, "warning", "haproxy.maxDirectConnections")]
    [InlineData(
        "haproxy",
        "10.0.0.9:4000 [10/Jan/2027:00:49:20.836] primary-clients primary/patroni-a 3001/-1/3002 0 sQ 9/9/8/8/0 0/0",
        0,
        "warning",
        "haproxy.maxDirectConnections"
    )]
    [InlineData("haproxy", "10.0.0.9:4000 primary-clients -> <NOSRV> -:-, 0 ms, 0 bytes, SC", 0, null, null)]
    [InlineData(
        "pgbouncer",
        "[1] WARNING C-0x5: a/a@10.0.0.9:1 pooler error: no more connections allowed (max_client_conn)",
        0,
        "warning",
        "maxCli"
    )]
    [InlineData("patroni-b", "[7] app@app FATAL:  sorry, too many clients already", 0, "warning", "max_connections")]
    [InlineData("patroni-b", "[7] app@app FATAL:  remaining connection slots are reserved for roles", 0, "warning", "max_connections")]
    [InlineData("patroni-a", "[7] app@app FATAL:  too many connections for role \"app\"", 0, "warning", "role app (connectionLimit)")]
    [InlineData("patroni-a", "[7] app@app FATAL:  too many connections for database \"app\"", 0, "warning", "database app (")]
    [InlineData("patroni-a", "[7] app@app STATEMENT:  SELECT 'FATAL:  sorry, too many clients already'", 0, null, null)]
    public void Doctor_names_the_limit_of_a_recent_rejection(string service, string line, int minutes, string? severity, string? limit) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string time = $"{new ClusterState().At.AddMinutes(-minutes):s}Z";
            var lines = cluster.Swarm.RunningTasks($"orders_{service}").Select(task => $"{time} com.docker.swarm.task.id={task} {line}\n");
            cluster.Swarm.Log($"orders_{service}", string.Concat(lines));

            JsonElement findings = (await cluster.RunAsync(DoctorCommand.Definition)).Json;

            JsonElement[] found = [.. findings.EnumerateArray().Where(static f => $"{f.GetProperty("id")}" == "clients-rejected")];
            Assert.Equal(severity, found.Select(static f => f.GetProperty("severity").GetString()).SingleOrDefault());
            Assert.All(found, f => Assert.Contains(limit!, $"{f.GetProperty("what")}", StringComparison.Ordinal));
        });

    [Fact]
    public void Unavailable_logs_are_one_warning()
    {
        var unavailable = Observation.NotSeen<Rejection[]>("no log from the host");

        var findings = Findings.Of(Example.Topology, new() { Rejections = [unavailable, unavailable] });

        Finding finding = Assert.Single(findings, static f => f.What.Contains("no log from the host", StringComparison.Ordinal));
        Assert.Equal(("rejections-unknown", Severity.Warning), (finding.Id, finding.Severity));
    }

    private static string[] Tasks(InMemoryCluster cluster) =>
        [.. cluster.Swarm.Services.Select(static s => s.Spec!.Name!).Order(StringComparer.Ordinal).SelectMany(cluster.Swarm.RunningTasks)];

    private static string Manifest(string pooler, string roles = "", string databases = "") =>
        $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { {{pooler}} }, "monitoring": { "prometheus": "c" },
              "backup": { "repositories": [{ "host": "c" }] },
              "postgres": { "roles": ["app"{{roles}}], "databases": ["app"{{databases}}] } }
            """;
}
