using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Repair;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>The logic of diagnosis and repair. The outage tests run the same repairs on a real swarm.</summary>
public class RepairTests
{
    [Theory, InlineData("postgres"), InlineData("replicator")]
    public void An_internal_password_is_restored(string role) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            (string password, string settings) = (cluster.Roles.Passwords[role], cluster.Patroni.Dynamic.ToJsonString());
            cluster.Roles.Replay(role, "other");

            await FollowAdviceAsync(cluster, "password differs", "deploy");

            Assert.Equal((password, settings), (cluster.Roles.Passwords[role], cluster.Patroni.Dynamic.ToJsonString()));
        });

    [Fact]
    public void A_deployment_keeps_an_application_password_that_doctor_reports() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.MoreObjects);
            cluster.Roles.Replay("report", "other");

            await cluster.DeployAsync(cluster.Manifest);
            Assert.Equal("other", cluster.Roles.Passwords["report"]);

            await FollowAdviceAsync(cluster, "password differs", "secrets rotate report");
        });

    [Fact]
    public void A_dropped_database_is_a_problem_without_a_command() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, InMemoryRun.MoreObjects);
            cluster.Roles.Barriers.Add(new(BarrierKind.Missing, null, "reports"));

            JsonElement first = (await cluster.RunAsync(DoctorCommand.Definition)).Json[0];

            Assert.Equal(("database reports", null), (first.GetProperty("where").GetString(), first.GetProperty("command").GetString()));
        });

    [Theory, InlineData(1), InlineData(4)]
    public void A_removed_label_is_restored_and_its_consequences_name_it(int labels) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            SwarmNode node = (await context.Swarm.NodesAsync(CancellationToken.None))[1];
            await NodeLabels.RemoveAsync(context.Swarm, node, NodeLabels.Names(context.Topology).Take(labels), CancellationToken.None);

            JsonElement findings = await FollowAdviceAsync(cluster, "missing the labels", "deploy");

            JsonElement down = findings.EnumerateArray().Single(static f => f.GetProperty("where").GetString() == "patroni-b");
            Assert.Equal("b", down.GetProperty("cause").GetProperty("where").GetString());
            Assert.True(cluster.Patroni.Runs("patroni-b"));
        });

    [Theory, InlineData("patroni-a patroni-b patroni-c"), InlineData("etcd-a etcd-b etcd-c"), InlineData("etcd-a etcd-b")]
    public void Services_that_were_scaled_down_are_started_without_a_flag(string services) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            foreach (string service in services.Split(' '))
                await ServiceScale.SetAsync(context, $"orders_{service}", 0, CancellationToken.None);

            await FollowAdviceAsync(cluster, "manual change", "deploy");

            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });

    [Fact]
    public void A_removed_service_is_created_again() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using SwarmClient swarm = cluster.Swarm.Connect();
            await swarm.Api.Swarm.RemoveServiceAsync("orders_pgbouncer", CancellationToken.None);

            await FollowAdviceAsync(cluster, "was removed", "deploy");
        });

    [Fact]
    public void Lost_secrets_are_fetched() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            Dictionary<string, string> passwords = EnvFile.Load(context.Secrets.EnvPath).Values();
            Directory.Delete(context.Secrets.FullPath, recursive: true);

            await FollowAdviceAsync(cluster, "secrets are missing", "secrets fetch");

            Assert.Equal(passwords, EnvFile.Load(context.Secrets.EnvPath).Values());
        });

    [Fact]
    public void A_probe_runs_on_a_host_that_has_its_image() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.ForgetCertificates();
            cluster.Refuse("certificates", host: "a");

            Assert.NotEmpty((await cluster.RunAsync(CertsCommand.Definition)).Json.EnumerateArray());
        });

    [Fact]
    public void Start_does_not_wait_for_a_leader_whose_image_is_missing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.StopUntilAsync(CancellationToken.None);
            cluster.Swarm.FailureOf = static (spec, _) => spec.Name == "orders_patroni-a" ? "No such image: patroni" : null;

            await cluster.RefusesAsync(ExitCode.Failed, "orders_patroni-a cannot start", StartCommand.Definition);

            Assert.Equal(3, cluster.Swarm.RunningTasks("orders_haproxy").Count);
            Assert.Contains(
                "a: problem: images are missing",
                (await cluster.RunAsync(DoctorCommand.Definition)).Said,
                StringComparison.Ordinal
            );
        });

    [Fact]
    public void A_failed_probe_causes_no_repair() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.FailureOf = static (spec, _) => spec.Name!.StartsWith("orders-", StringComparison.Ordinal) ? "no network" : null;
            using CommandContext context = cluster.Open(cluster.Manifest);
            ClusterRepair repair = new(context, RepairScope.All);

            await repair.PlanAsync(CancellationToken.None);

            Assert.Empty(repair.Steps);
        });

    [Theory]
    [InlineData(
        "FATAL:  could not access file \"x\"",
        "[7] FATAL:  could not access file \"x\"|FATAL:  the database system is starting up"
    )]
    [InlineData(null, "PANIC:  could not write to file|LOG:  database system is ready to accept connections")]
    [InlineData(null, "FATAL:  role \"x\" does not exist")]
    [InlineData(null, "[ALERT]    (29) : backend 'primary' has no server available!")]
    [InlineData("[ALERT]    (1) : cannot bind socket", "[ALERT]    (1) : cannot bind socket")]
    [InlineData("FATAL:  [2J", "FATAL:  \e[2J")]
    public void The_startup_error_is_the_last_fatal_message_of_the_server(string? expected, string log) =>
        Assert.Equal(expected, LogError.Find(log.Split('|'))?.Text);

    /// <summary>Runs the command of the first finding, which must then be gone.</summary>
    /// <returns>The findings before the repair.</returns>
    internal static async Task<JsonElement> FollowAdviceAsync(InMemoryCluster cluster, string cause, string command)
    {
        JsonElement findings = (await cluster.RunAsync(DoctorCommand.Definition)).Json;
        string printed = findings[0].GetProperty("command").ToString().Split(".dll ")[^1];
        Assert.Contains(cause, findings[0].GetProperty("what").GetString(), StringComparison.Ordinal);
        Assert.StartsWith(command, printed, StringComparison.Ordinal);

        await RunAsync(cluster, printed);

        Assert.DoesNotContain(cause, (await cluster.RunAsync(DoctorCommand.Definition)).Said, StringComparison.Ordinal);
        return findings;
    }

    internal static Task RunAsync(InMemoryCluster cluster, string line) =>
        cluster.RunAsync(
            CommandLine.Commands.Single(c => c.Name == line.Split(' ')[0]),
            [.. line.Split(' ')[1..].Where(static a => a != "--yes"), "--yes"]
        );
}
