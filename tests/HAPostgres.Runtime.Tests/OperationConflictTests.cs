using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class OperationConflictTests
{
    [Theory]
    [InlineData(nameof(OperationKind.Rotation))]
    [InlineData(nameof(OperationKind.Promote))]
    public void Up_with_a_restore_has_the_conflicts_of_a_deployment(string kind) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            await LeaveUnfinishedAsync(context, Enum.Parse<OperationKind>(kind));

            await cluster.RefusesAsync(ExitCode.Failed, $"'up' cannot run: {kind}", UpCommand.Definition, "--yes", "--restore", "orders");
        });

    [LongTheory]
    [InlineData(InMemoryRun.Manifest, 1, "Finish it.")]
    [InlineData(InMemoryRun.Reloads, 0, "This operation replaces it.")]
    public void A_deployment_reports_an_unfinished_restart_and_replaces_it_only_if_it_has_steps(
        string manifest,
        int left,
        string warning
    ) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            using CommandContext context = cluster.Open(manifest);
            await LeaveUnfinishedAsync(context, OperationKind.Restart);

            Assert.Contains(warning, (await OperationCase.RunAsync(cluster, "deploy")).Said, StringComparison.Ordinal);
            Assert.Equal(left, (await UnfinishedOperation.ReadAsync(context, CancellationToken.None)).Count);
        });

    private static Task LeaveUnfinishedAsync(CommandContext context, OperationKind kind)
    {
        UnfinishedOperation record = new(kind, $"{kind}", "Finish it.", default, "step 1 of 2", JsonSerializer.SerializeToElement(0));
        return UnfinishedOperation.Journal(context).ChangeAsync(_ => [record], CancellationToken.None);
    }
}
