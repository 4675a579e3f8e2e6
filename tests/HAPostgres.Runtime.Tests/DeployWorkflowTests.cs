using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class DeployWorkflowTests
{
    [LongTheory]
    [InlineData(InMemoryRun.MoreObjects, "create secrets: role_report_password")]
    [InlineData(InMemoryRun.Five, "label nodes: d, e")]
    [InlineData(InMemoryRun.WithPrometheus, "prometheus.crt")]
    [InlineData(InMemoryRun.NewImage, "pull missing images")]
    public void An_edit_needs_no_setup_and_plan_and_dry_run_list_its_steps(string manifest, string step) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d", "e");
            using CommandContext context = cluster.Open(manifest);
            (string, string) before = (cluster.Picture(), File.ReadAllText(context.Secrets.EnvPath));
            string[] planned = [.. (await Deployment.PreviewAsync(context, CancellationToken.None)).Steps.Select(static s => $"{s}")];
            Assert.Contains(planned, s => s.Contains(step, StringComparison.Ordinal));
            Assert.Equal(planned, await StepsAsync(cluster, "--dry-run"));
            Assert.Equal(before, (cluster.Picture(), File.ReadAllText(context.Secrets.EnvPath)));

            Assert.Equal(planned, await StepsAsync(cluster, "--yes"));

            Assert.Empty(await StepsAsync(cluster));
            await cluster.SetupAsync(manifest);
            Assert.Empty(await StepsAsync(cluster));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unreadable_leader_stops_a_deployment_unless_it_has_been_replaced(bool replaced) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            string former = cluster.Patroni.Leader!;
            Func<JobRequest, JobAnswer> answer = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                if (job.Request is not ServerSettings.Request)
                    return answer(job);
                // The members have already been listed.
                if (replaced && cluster.Patroni.Leader == former)
                    cluster.Patroni.Promote(cluster.Patroni.Synchronous.First());
                return cluster.Patroni.Settings([.. job.Members.Where(m => m != former)], loginError: null);
            };

            Task<CommandAnswer> deploy = cluster.RunAsync(DeployCommand.Definition, "--yes");

            if (replaced)
                Assert.Equal(2, Regex.Count((await deploy).Said, "Comparing the cluster"));
            else
                Assert.Contains(former, (await Assert.ThrowsAsync<DeployException>(() => deploy)).Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_deployment_stops_if_the_leader_changes_during_every_read() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            Func<JobRequest, JobAnswer> answer = cluster.Swarm.RunJob;
            int changes = 0;
            cluster.Swarm.RunJob = job =>
            {
                // The settings become readable eventually, so a deployment that kept reading would succeed.
                if (job.Request is not ServerSettings.Request || ++changes > 100)
                    return answer(job);
                cluster.Patroni.Promote(CommandRun.Members[changes % 3]);
                return cluster.Patroni.Settings([], loginError: null);
            };

            await cluster.RefusesAsync(ExitCode.Failed, "could not be read", DeployCommand.Definition, "--yes");
        });

    [Fact]
    public void A_first_deployment_lists_its_SQL_files() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.WithSqlFiles);
            Assert.Equal(await StepsAsync(cluster, "--dry-run"), await StepsAsync(cluster));
        });

    [Fact]
    public void A_password_that_is_in_use_is_not_generated_under_a_new_name() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext _ = cluster.Open(
                InMemoryRun.Manifest[..^1] + """, "secrets": { "names": { "rewind_password": "x" } } }"""
            );
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "secret x is missing", DeployCommand.Definition, "--yes");
        });

    [Fact]
    public void A_lost_label_is_left_to_setup_if_the_data_on_the_node_cannot_be_confirmed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            var nodes = await context.Swarm.NodesAsync(CancellationToken.None);
            await NodeLabels.RemoveAsync(context.Swarm, nodes[^1], NodeLabels.Names(context.Topology), CancellationToken.None);
            cluster.Refuse("facts");
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "no node is labeled", DeployCommand.Definition, "--yes");
        });

    [Fact]
    public void Restarts_that_the_parameter_of_an_extension_may_require_are_approved_with_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext _ = cluster.Open(InMemoryRun.Reloads.Replace("work_mem", "custom.memory", StringComparison.Ordinal));

            CommandAnswer answer = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Contains("may require a switchover", answer.Said, StringComparison.Ordinal);
            Assert.Equal(2, cluster.Patroni.Timeline);
        });

    private static async Task<string[]> StepsAsync(InMemoryCluster cluster, params string[] arguments) =>
        [
            .. (await cluster.RunAsync(DeployCommand.Definition, arguments))
                .Json.GetProperty("steps")
                .EnumerateArray()
                .Select(static s => s.GetProperty("text").GetString()!),
        ];
}
