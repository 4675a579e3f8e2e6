using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Workflows;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class WorkflowRunnerTests
{
    [Theory]
    [InlineData(Effect.Switchover, Effect.Switchover, null, true)]
    [InlineData(Effect.Nothing, Effect.Reload, null, true)]
    [InlineData(Effect.RestartOfReplica, Effect.Switchover, null, false)]
    [InlineData(Effect.RestartOfReplica, Effect.Switchover, 'y', true)]
    [InlineData(Effect.RestartOfReplica, Effect.Switchover, 'n', false)]
    // Approval to drop a database covers neither downtime nor other data.
    [InlineData(Effect.DataAtRisk, Effect.RestartOfLeader, null, false)]
    [InlineData(Effect.DataAtRisk, Effect.DataAtRisk, null, false)]
    public void An_added_step_runs_only_if_its_effect_is_approved(Effect planned, Effect added, char? answer, bool runs) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            Reporter report = new(json: false, TextWriter.Null, TextWriter.Null, redirected: true);
            using CommandContext context = cluster.Open(InMemoryRun.Manifest) with
            {
                Report = answer is { } key
                    ? new Reporter(json: false) { Console = new Terminal(report.Console, $"{key}"), Interactive = true }
                    : report,
            };
            GrowingWorkflow workflow = new(planned, added);

            Exception? failure = await Record.ExceptionAsync(() => new WorkflowRunner(context).RunAsync(workflow, CancellationToken.None));

            Assert.Equal(runs ? ["first", "second"] : ["first"], workflow.Executed);
            Assert.Equal(runs ? null : ExitCode.NotConfirmed, ((DeployException?)failure)?.ExitCode);
            Assert.Equal(runs ? 0 : 1, (await UnfinishedOperation.ReadAsync(context, CancellationToken.None)).Count);
        });

    [Fact]
    public void A_restart_of_replicas_stops_if_one_of_them_becomes_the_leader_and_resumes_with_that_member() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Once(before: false, "orders-api-", () => cluster.Patroni.Promote("patroni-b"));
            string[] arguments = ["patroni-b", "patroni-c", "--yes"];

            await cluster.RefusesAsync(ExitCode.NotConfirmed, "more disruptive", RestartCommand.Definition, arguments);

            Assert.Equal("patroni-b", cluster.Patroni.Leader);
            Assert.Equal(["patroni-b"], (await cluster.RunAsync(RestartCommand.Definition, arguments)).Strings("restarted"));
        });

    [Fact]
    public void A_dry_run_takes_no_lock_and_leaves_no_history() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext holder = cluster.Open(cluster.Manifest);
            await using ClusterLock held = await ClusterLock.TakeAsync(holder, "reload", false, CancellationToken.None);
            var parsed = CommandRun.Parse("stop --dry-run");
            using CommandContext context = cluster.Open(cluster.Manifest) with { Options = GlobalOptions.Read(parsed) };

            Assert.Equal(ExitCode.Success, await StopCommand.Definition.RunAsync(context, parsed, CancellationToken.None));

            Assert.Empty(await AuditLog.ReadAsync(context, CancellationToken.None));
        });

    [Fact]
    public void A_command_without_steps_rejects_a_dry_run_instead_of_running() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            await cluster.RefusesAsync(ExitCode.BadUsage, "no steps", RestoreCommand.Definition, "--verify", "--dry-run");
            await cluster.RefusesAsync(ExitCode.BadUsage, "no steps", SecretsCommand.Definition, "fetch", "--dry-run");
        });

    /// <summary>Plans a second step once the first has run.</summary>
    private sealed class GrowingWorkflow(Effect first, Effect second) : IWorkflow<bool>
    {
        public List<string> Executed { get; } = [];

        public OperationKind Kind => OperationKind.Restart;

        public Task<bool> ObserveAsync(UnfinishedOperation? unfinished, CancellationToken cancel) => Task.FromResult(false);

        public Task<bool> RefreshAsync(bool state, Step? finished, CancellationToken cancel) => Task.FromResult(finished is not null);

        public IEnumerable<Step> Plan(bool state) => [state ? Named("second", second) : Named("first", first)];

        public IEnumerable<Confirmation> Confirmations(bool state) => [new("Continue?")];

        public Checkpoint Checkpoint(bool state) => new("a test", "Run it again.");

        private Step Named(string name, Effect effect) => new("test", name, name, effect, _ =>
            {
                Executed.Add(name);
                return Task.CompletedTask;
            });
    }
}
