using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows.Setup;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What <c>setup</c>, <c>plan</c> and <c>deploy</c> make of what is in an image.</summary>
public class ImageContentsTests
{
    private const string Another = "hapostgres/patroni:another-pg17";

    private static readonly JobAnswer s_running = Contents("17.6");

    [Theory]
    [InlineData(null, false, "postgres 17.6 -> 17.7, patroni 4.0.7 (unchanged)")]
    [InlineData("the extension vector", false, $"reject {Another}: it is missing the extension vector")]
    [InlineData(null, true, $"versions of {Another}: broken")]
    public void A_plan_says_which_versions_run_and_which_will(string? lacks, bool fails, string note) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            JobAnswer answer = fails ? new("{", 1, "broken") : Contents("17.7", lacks is null ? [] : [lacks]);
            cluster.Contents = image => image == Another ? answer : s_running;

            Assert.Contains(note, await NotesAsync(cluster), StringComparison.Ordinal);
        });

    [Fact]
    public void A_plan_makes_no_host_pull_an_image() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            List<string> asked = [];
            cluster.Hosts.MissingImage = Another;
            cluster.Contents = image =>
            {
                asked.Add(image);
                return s_running;
            };

            Assert.Contains("no available host has the image", await NotesAsync(cluster), StringComparison.Ordinal);
            Assert.DoesNotContain(Another, asked);
        });

    [Fact]
    public void No_member_is_stopped_for_an_image_that_lacks_what_the_stack_needs() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Contents = static image => image == Another ? Contents("17.7", "patroni", "curl") : s_running;
            string before = cluster.Picture();

            foreach (
                Func<Task> run in new Func<Task>[]
                {
                    () => cluster.SetupAsync(InMemoryRun.NewImage),
                    () => cluster.DeployAsync(InMemoryRun.NewImage),
                }
            )
            {
                DeployException refused = await Assert.ThrowsAsync<DeployException>(run);
                Assert.StartsWith($"Image {Another} is missing patroni, curl.", refused.Message, StringComparison.Ordinal);
            }
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void No_pooler_is_updated_if_the_unchanged_Patroni_image_lacks_the_pooling_module() =>
        VirtualTime.Run(static async clock =>
        {
            const string Before = $$"""
                { "name": "orders", "hosts": ["a", "b", "c"], "patroni": { "image": "{{Another}}" },
                  "pgbouncer": { "poolMode": "transaction", "image": "pooler:1" } }
                """;
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Before);
            cluster.Contents = static image => image == Another ? Contents("17.7", "the library plugins/hapostgres_pooling") : s_running;

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() =>
                cluster.DeployAsync(Before.Replace("pooler:1", "pooler:2", StringComparison.Ordinal))
            );

            Assert.StartsWith($"Image {Another} is missing the library", refused.Message, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData(true, "pg_config: not found")]
    [InlineData(false, "does not contain the module hapostgres_commit")]
    public void An_image_that_cannot_be_inspected_or_has_no_commit_module_gets_a_warning(bool fails, string warning) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Contents = _ =>
                fails ? new("", 127, "pg_config: not found") : JobAnswer.Of(new ImageContents([], []) { LacksCommitModule = true });
            using StringWriter said = new();
            using CommandContext context = cluster.Open(cluster.Manifest) with
            {
                Report = new Reporter(true, said, said, redirected: true),
            };

            await ClusterSetup.RunAsync(context, [], CancellationToken.None);

            Assert.Contains(warning, $"{said}", StringComparison.Ordinal);
        });

    private static JobAnswer Contents(string postgres, params string[] lacks) =>
        JobAnswer.Of(new ImageContents(lacks, [new("postgres", postgres), new("patroni", "4.0.7")]));

    private static async Task<string> NotesAsync(InMemoryCluster cluster)
    {
        using CommandContext context = cluster.Open(InMemoryRun.NewImage);
        return string.Join('\n', (await PlanCommand.MakeAsync(context, CancellationToken.None)).Notes);
    }
}
