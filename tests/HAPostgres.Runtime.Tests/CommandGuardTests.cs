using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What stands before every command that acts on a running cluster, each tried in a state in which it must not act.</summary>
public class CommandGuardTests
{
    private static readonly Dictionary<string, (CommandDefinition Command, string[] Arguments)> s_commands = new()
    {
        ["switchover"] = (SwitchoverCommand.Definition, ["--yes"]),
        ["failover"] = (FailoverCommand.Definition, ["--to", "patroni-b", "--confirm", "patroni-b", "--yes"]),
        ["restart"] = (RestartCommand.Definition, ["--yes"]),
        ["reinit"] = (ReinitCommand.Definition, ["patroni-c", "--confirm", "patroni-c"]),
        ["pause"] = (PauseCommand.Definition, ["--yes"]),
        ["resume"] = (ResumeCommand.Definition, []),
        ["restore"] = (RestoreCommand.Definition, ["--confirm", "orders"]),
        ["drill"] = (DrillCommand.Definition, ["--yes"]),
    };

    public static TheoryData<string> All => [.. s_commands.Keys];

    [Theory, MemberData(nameof(All))]
    public void While_another_command_is_at_work_it_is_refused(string name) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.StartTime = TimeSpan.FromSeconds(20);
            Task deploy = cluster.DeployAsync(InMemoryRun.RestartsTasks);
            DeployException refused = await RefusedAsync(cluster, name, ExitCode.Failed, "'deploy'");
            Assert.Contains("Nothing was changed", refused.Message, StringComparison.Ordinal);
            await deploy;
            Assert.Equal(2, cluster.Patroni.Timeline);
            Assert.Empty(cluster.Patroni.Copies);
            Assert.False(cluster.Patroni.Paused);
        });

    [Theory, InlineData("switchover"), InlineData("restart"), InlineData("reinit"), InlineData("restore"), InlineData("drill")]
    public void In_maintenance_mode_what_needs_Patroni_is_refused(string name) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Paused = true;
            string before = cluster.Picture();
            DeployException refused = await RefusedAsync(
                cluster,
                name,
                ExitCode.Failed,
                $"'{name}' cannot run while orders is in maintenance mode"
            );
            Assert.Contains("'resume'", refused.Remedy, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    [Theory, InlineData("switchover"), InlineData("restart"), InlineData("reinit"), InlineData("pause"), InlineData("drill")]
    public void While_Swarm_updates_a_member_no_other_is_touched(string name) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Swarm.StartTime = TimeSpan.FromHours(1);
            await cluster.InterruptAsync(InMemoryRun.RestartsTasks, after: "update orders_patroni-c");
            // An update by 'docker service update' or by an earlier release leaves no record.
            using CommandContext context = cluster.Open(cluster.Manifest);
            await UnfinishedOperation.Journal(context).ChangeAsync(static _ => [], CancellationToken.None);
            string before = cluster.Picture();
            await RefusedAsync(cluster, name, ExitCode.Failed, "Swarm is updating patroni-c");
            Assert.Equal(before, cluster.Picture());
        });

    [Theory]
    [InlineData("switchover", ExitCode.PreconditionMissing, "maintenance mode of orders could not be read")]
    [InlineData("restart", ExitCode.PreconditionMissing, "maintenance mode of orders could not be read")]
    [InlineData("reinit", ExitCode.PreconditionMissing, "maintenance mode of orders could not be read")]
    [InlineData("drill", ExitCode.PreconditionMissing, "maintenance mode of orders could not be read")]
    [InlineData("failover", ExitCode.Failed, "cluster state could not be read")]
    [InlineData("pause", ExitCode.Failed, "cluster state could not be read")]
    [InlineData("resume", ExitCode.Failed, "cluster state could not be read")]
    public void Where_the_clusters_state_cannot_be_read_nothing_is_changed(string name, ExitCode code, string words) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Patroni.Silent.UnionWith(CommandRun.Members);
            string before = cluster.Picture();
            DeployException refused = await RefusedAsync(cluster, name, code, words);
            Assert.Contains("patroni-b: no response", refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    [Theory, InlineData("switchover"), InlineData("restart"), InlineData("pause"), InlineData("drill")]
    public void Without_a_terminal_to_ask_on_nothing_is_changed(string name) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string before = cluster.Picture();
            DeployException refused = await cluster.RefusesAsync(ExitCode.NotConfirmed, "Not confirmed", s_commands[name].Command);
            Assert.Contains("--yes", refused.Remedy, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void A_switchover_of_another_program_is_waited_for() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string other = await cluster.LeaveJobAsync("switchover");
            Task<CommandAnswer> restart = cluster.RunAsync(RestartCommand.Definition, "patroni-c", "--yes");
            await clock.PassAsync(TimeSpan.FromSeconds(20));
            Assert.Equal(3, cluster.Patroni.Starts.Count);
            cluster.Swarm.RemoveService(other);
            Assert.Contains(other, (await restart).Said, StringComparison.Ordinal);
            Assert.Equal(["patroni-c"], cluster.Patroni.Starts.Skip(3));
        });

    [Fact]
    public void A_switchover_of_another_program_that_does_not_end_refuses_the_next_command() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string other = await cluster.LeaveJobAsync("switchover");
            string before = cluster.Picture();
            await cluster.RefusesAsync(
                ExitCode.TimedOut,
                $"(job {other}) is still in progress after 30 s",
                RestartCommand.Definition,
                "--yes",
                "--timeout",
                "30s"
            );
            Assert.Equal(before, cluster.Picture());
        });

    [Theory]
    [InlineData("--yes", "held by .*since [^,]+Z.*taken over from .*since [^,]+Z")]
    [InlineData("--yes --break-lock", "taken over from .*as requested")]
    public void What_a_killed_program_left_behind_is_cleaned_up_before_the_next_command(string options, string takeover) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] before = [.. cluster.Swarm.Names];
            // Any number of lock renewals can precede the probe.
            await new Interruption(Step: 0, Killed: true, Prefix: "orders-member-probe-").RunAsync(cluster, _ =>
                cluster.RunAsync(SwitchoverCommand.Definition, "--yes")
            );
            Assert.Contains("service orders-deploy-lock", cluster.Swarm.Names);
            Assert.Contains(cluster.Swarm.Names, static n => n.StartsWith("service orders-member-probe-", StringComparison.Ordinal));
            foreach (string pooler in cluster.Poolers.Addresses)
                cluster.Poolers.Pause(pooler);
            CommandAnswer answer = await cluster.RunAsync(RestartCommand.Definition, ["patroni-c", .. options.Split(' ')]);
            Assert.Matches($"(?s){takeover}", answer.Said);
            Assert.Contains("resumed 3 poolers", answer.Said, StringComparison.Ordinal);
            Assert.Empty(cluster.Poolers.Paused);
            Assert.Equal(before, cluster.Swarm.Names);
        });

    private static Task<DeployException> RefusedAsync(InMemoryCluster cluster, string name, ExitCode code, string words) =>
        cluster.RefusesAsync(code, words, s_commands[name].Command, s_commands[name].Arguments);
}
