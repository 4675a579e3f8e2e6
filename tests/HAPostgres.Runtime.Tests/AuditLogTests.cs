using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What <c>history --commands</c> knows of the commands that were run.</summary>
public class AuditLogTests
{
    private static readonly CommandGuard s_changes = SetupCommand.Definition.Guard;

    [Fact]
    public void A_command_is_recorded_when_it_begins_and_gets_its_exit_code_when_it_ends() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);

            Assert.Equal(["first: "], await RunAsync(cluster, s_changes, "first", _ => RecordsAsync(cluster)));
            await RunAsync(cluster, CommandGuard.Reads, "only looks", Done);
            await RunAsync(cluster, s_changes, "fails", static _ => Task.FromResult(ExitCode.Failed));
            await Assert.ThrowsAsync<DeployException>(() =>
                RunAsync<ExitCode>(cluster, s_changes, "throws", static _ => throw new DeployException(ExitCode.TimedOut, "late"))
            );
            await cluster.DeployAsync(InMemoryRun.Reloads);

            Assert.Equal(["first: 0", "fails: 1", "throws: 8"], await RecordsAsync(cluster));
        });

    [Fact]
    public void The_oldest_records_go_and_all_go_with_the_stack() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            for (int i = 0; i <= AuditLog.Kept; i++)
                await RunAsync(cluster, s_changes, $"{i}", Done);
            Assert.Equal(Enumerable.Range(1, AuditLog.Kept).Select(static i => $"{i}: 0"), await RecordsAsync(cluster));
            Assert.Single(cluster.Swarm.Names, static n => n.Contains("_audit_", StringComparison.Ordinal));

            await cluster.RemoveAsync(InMemoryRun.Manifest);
            await RunAsync(cluster, s_changes, "without a stack", Done);

            Assert.Empty(await RecordsAsync(cluster));
        });

    [Fact]
    public void A_command_runs_where_its_record_cannot_be_written() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.BeforeChange = static (_, name) =>
            {
                if (name.Contains("_audit_", StringComparison.Ordinal))
                    throw new IOException("the manager is gone");
            };

            Assert.Equal(ExitCode.Success, await RunAsync(cluster, s_changes, "repairs", Done));

            Assert.Empty(await RecordsAsync(cluster));
        });

    private static Task<ExitCode> Done(CancellationToken cancel) => Task.FromResult(ExitCode.Success);

    private static async Task<T> RunAsync<T>(
        InMemoryCluster cluster,
        CommandGuard guard,
        string line,
        Func<CancellationToken, Task<T>> work
    )
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        return await AuditLog.RunAsync(context, new("test", guard, false, false), line, work, CancellationToken.None);
    }

    private static async Task<string[]> RecordsAsync(InMemoryCluster cluster) =>
        [
            .. (await cluster.RunAsync(HistoryCommand.Definition, "--commands"))
                .Json.EnumerateArray()
                .Select(static r => $"{r.GetProperty("command")}: {r.GetProperty("exitCode")}"),
        ];
}
