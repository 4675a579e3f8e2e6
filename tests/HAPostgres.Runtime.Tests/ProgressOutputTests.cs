using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ProgressOutputTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deploy_prints_its_steps_and_prints_service_states_only_if_verbose(bool verbose) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string output = await DeployAsync(cluster, InMemoryRun.RestartsTasks, verbose);
            Assert.Matches(@"step \d+ of \d+: .*patroni-c", output);
            Assert.All(["1/1", "orders_patroni-c updated"], detail =>
                Assert.Equal(verbose, output.Contains(detail, StringComparison.Ordinal))
            );
            Assert.DoesNotContain("waiting: ", output, StringComparison.Ordinal);
        });

    [Fact]
    public void A_slow_deployment_periodically_names_the_service_that_it_waits_for() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.StartTime = TimeSpan.FromSeconds(60);
            string output = await DeployAsync(cluster, InMemoryRun.RestartsTasks, verbose: false);
            Assert.Equal(2, Regex.Count(output, "waiting: orders_patroni-c"));
        });

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_step_with_many_changes_is_short_and_the_plan_lists_them(bool verbose) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] names = [.. Enumerable.Range(1, 9).Select(static i => $"tenant_database_{i}")];
            string databases = string.Join(", ", names.Select(static n => $$"""{ "name": "{{n}}", "owner": "app" }"""));
            string manifest = InMemoryRun.Manifest[..^1] + $$""", "postgres": { "databases": ["app", {{databases}}] } }""";
            string output = await DeployAsync(cluster, manifest, verbose);
            MatchCollection steps = Regex.Matches(output, @"step \d.*");
            Assert.NotEmpty(steps);
            Assert.All(steps, static step => Assert.InRange(step.Length, 1, 140));
            Assert.All(names, name => Assert.Contains($"+ database {name}", output, StringComparison.Ordinal));
            Assert.Equal(verbose, Regex.IsMatch(output, $"details: .*{names[^1]}"));
        });

    [Fact]
    public void Changes_are_classified_without_their_display_text()
    {
        var edited = PlanExample.All;
        PlanExample.Edit(edited[1], "image");
        PlanExample.Edit(edited[1], "environment A");
        edited[1].TaskTemplate!.ContainerSpec!.Secrets =
        [
            new()
            {
                SecretName = "orders_ca",
                File = new() { Name = "ca.crt" },
            },
        ];
        DesiredState desired = PlanExample.Desired(edited);
        desired.Dynamic["postgresql"]!["pg_hba"]![0] = "b";
        Change[] changes =
        [
            .. PlanExample
                .Make(desired, PlanExample.Snapshot(PlanExample.All))
                .Changes.Select(static c => c with { Name = "?", What = "?" }),
        ];

        Assert.Equal("i:2", Assert.Single(changes, static c => c.IsImage).To);
        Assert.Equal("2", Assert.Single(changes, static c => c.IsEnvironmentVariable("A")).To);
        Assert.Contains("orders_ca", Assert.Single(changes, static c => c.IsSecretMount).To, StringComparison.Ordinal);
        Assert.Equal("""["b"]""", Assert.Single(changes, static c => c.IsPgHba).To);
    }

    private static async Task<string> DeployAsync(InMemoryCluster cluster, string manifest, bool verbose)
    {
        using StringWriter output = new();
        using CommandContext context = cluster.Open(manifest) with
        {
            Report = new Reporter(json: false, output, output, redirected: true) { Verbose = verbose },
        };
        await DeployCommand.RunAsync(context, new(), CancellationToken.None);
        return output.ToString();
    }
}
