using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows.Removal;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class RemoveCommandTests
{
    [Theory]
    [InlineData]
    [InlineData("--yes")]
    [InlineData("--confirm", "delete all data")]
    [InlineData("--confirm", "orders", "--yes")]
    public void All_data_is_deleted_only_after_the_phrase_is_typed(params string[] arguments) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string before = cluster.Picture();
            await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                "the deletion of all data was not confirmed",
                RemoveCommand.Definition,
                ["--all-data", .. arguments]
            );
            Assert.Equal(before, cluster.Picture());
        });

    [Theory]
    [InlineData("--yes")]
    [InlineData("--all-data", "--confirm", ClusterRemoval.Confirmation)]
    public void The_record_of_an_unfinished_operation_is_removed(params string[] arguments) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            UnfinishedOperation restart = new(OperationKind.Restart, "a restart", "", clock.GetUtcNow(), "", JsonElement.Parse("{}"));
            await UnfinishedOperation.Journal(context).ChangeAsync(_ => [restart], CancellationToken.None);

            await cluster.RunAsync(RemoveCommand.Definition, arguments);

            Assert.Empty(await context.Swarm.Api.Configs.ListConfigsAsync(CancellationToken.None));
        });

    /// <summary>Who deletes the passwords next would lose the backups too.</summary>
    [Fact]
    public void Backups_outlive_all_data_and_what_opens_them_is_named() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(
                clock,
                """{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "host": "c" }] } }"""
            );
            using StringWriter output = new();
            using CommandContext context = cluster.Open(cluster.Manifest) with
            {
                Report = new Reporter(json: false, output, output, redirected: true),
            };
            RemoveOptions everything = new()
            {
                EtcdVolumes = true,
                AllData = true,
                Confirm = ClusterRemoval.Confirmation,
            };
            await RemoveCommand.RunAsync(context, everything, CancellationToken.None);
            string said = string.Join(' ', output.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
            Assert.Contains("kept: /var/lib/pgbackrest/orders on \"c\". Keep the passphrase in", said, StringComparison.Ordinal);
        });
}
