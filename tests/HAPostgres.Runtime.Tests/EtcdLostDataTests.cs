using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Etcd;
using Xunit;
using SwarmTaskStatus = Docker.DotNet.Models.TaskStatus;

namespace HAPostgres.Runtime.Tests;

/// <summary>A member of etcd has lost its volume where its container says so last, and not where one said so before it ran.</summary>
public class EtcdLostDataTests
{
    private const int Lost = (int)EtcdExit.Refused;

    private static readonly DateTime s_updated = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void What_the_last_container_that_ended_says_counts()
    {
        Assert.Equal(EtcdExit.Refused, EtcdExits.Of(s_updated, [Task(TaskState.Failed, Lost)]));
        Assert.Equal(EtcdExit.Refused, EtcdExits.Of(s_updated, [Task(TaskState.Starting), Task(TaskState.Failed, Lost)]));
        Assert.Null(EtcdExits.Of(s_updated, [Task(TaskState.Failed, 1), Task(TaskState.Failed, Lost)]));
        Assert.Null(EtcdExits.Of(s_updated, []));
    }

    [Theory, InlineData(TaskState.Failed, 2), InlineData(TaskState.Complete, 0)]
    public void A_panic_or_a_normal_exit_counts_only_if_it_repeats(TaskState state, int code)
    {
        Assert.Null(EtcdExits.Of(s_updated, [Task(state, code), Task(TaskState.Shutdown)]));
        Assert.Equal((EtcdExit)code, EtcdExits.Of(s_updated, [Task(TaskState.Starting), Task(state, code), Task(state, code)]));
    }

    [Fact]
    public void Two_reboots_are_no_removal()
    {
        TaskResponse stopped = Task(TaskState.Complete);
        stopped.Status!.Timestamp = stopped.CreatedAt + TimeSpan.FromDays(1);

        Assert.Null(EtcdExits.Of(s_updated, [Task(TaskState.Starting), stopped, stopped]));
    }

    [Fact]
    public void A_member_that_ran_since_has_its_volume()
    {
        Assert.Null(EtcdExits.Of(s_updated, [Task(TaskState.Running), Task(TaskState.Failed, Lost)]));
        // Stopped by hand, as by docker service scale.
        Assert.Null(EtcdExits.Of(s_updated, [Task(TaskState.Shutdown), Task(TaskState.Failed, Lost)]));
    }

    [Fact]
    public void What_was_said_before_the_service_was_changed_is_of_the_past()
    {
        // Scaled to nothing: Swarm removes the task that ran, and keeps those that failed.
        TaskResponse before = Task(TaskState.Failed, Lost);
        before.CreatedAt = s_updated.AddMinutes(-5);
        Assert.Null(EtcdExits.Of(s_updated, [before]));
        Assert.Null(EtcdExits.Of(s_updated, [Task(TaskState.Starting), before]));
        Assert.Equal(EtcdExit.Refused, EtcdExits.Of(s_updated, [Task(TaskState.Failed, Lost), before]));
    }

    [Theory]
    [InlineData(Lost, true)]
    [InlineData(1, false)]
    public void The_plan_waits_for_the_container_on_a_replacement_host(int exitCode, bool removes) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await ReplaceHostAsync(clock, TimeSpan.FromHours(1));
            using CommandContext context = cluster.Open(InMemoryRun.Manifest);

            Task<IReadOnlyList<EtcdStep>> plan = new EtcdMembership(context).PlanAsync(remove: false, CancellationToken.None);
            await clock.PassAsync(TimeSpan.FromSeconds(30));
            cluster.Swarm.Exit("orders_etcd-c", exitCode);

            Assert.Equal(removes, (await plan).Any(static s => s is { Kind: EtcdStepKind.RemoveLost, Member: "etcd-c" }));
        });

    /// <summary>A host with a new address is a new node, but it has kept its volume.</summary>
    [Fact]
    public void The_plan_stops_waiting_when_the_member_joins() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReplaceHostAsync(clock, TimeSpan.FromSeconds(20));
            cluster.Raft.Volumes[("d", "etcd-c")] = cluster.Raft.Volumes[("c", "etcd-c")];
            using CommandContext context = cluster.Open(InMemoryRun.Manifest);

            Task<IReadOnlyList<EtcdStep>> plan = new EtcdMembership(context).PlanAsync(remove: false, CancellationToken.None);
            await clock.PassAsync(TimeSpan.FromSeconds(5));
            Assert.False(plan.IsCompleted);
            await clock.PassAsync(TimeSpan.FromSeconds(25));

            Assert.True(plan.IsCompleted);
            Assert.Empty(await plan);
        });

    private static async Task<InMemoryCluster> ReplaceHostAsync(TimeProvider clock, TimeSpan startTime)
    {
        InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c", "d");
        cluster.Swarm.SetState("c", "down");
        cluster.Swarm.StartTime = startTime;
        await cluster.SetupAsync(InMemoryRun.Manifest, ("c", "d"));
        return cluster;
    }

    private static TaskResponse Task(TaskState state, long exitCode = 0) =>
        new()
        {
            CreatedAt = s_updated.AddSeconds(1),
            Status = new SwarmTaskStatus
            {
                State = state,
                ContainerStatus = new ContainerStatus { ContainerID = "id", ExitCode = exitCode },
            },
        };
}
