using System.Net;
using Docker.DotNet;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

public class ClusterLockTests
{
    /// <summary>Several renewals of the lock.</summary>
    private static readonly TimeSpan s_bound = TimeSpan.FromSeconds(30);

    [Fact]
    public void Another_command_is_refused_with_the_holders_name_and_command() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await using ClusterLock held = await TakeAsync(swarm, breakLock: false);
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() =>
                GuardedAsync(swarm, "reinit", static (_, _) => throw new InvalidOperationException("it began"))
            );
            Assert.Equal(ExitCode.Failed, refused.ExitCode);
            Assert.Contains("'deploy'", refused.Message, StringComparison.Ordinal);
            Assert.Contains(Environment.MachineName, refused.Message, StringComparison.Ordinal);
            Assert.Contains("--break-lock", refused.Remedy, StringComparison.Ordinal);
            Assert.False(held.Lost);
        });

    // User, host name and process number are the same here, as in two containers of one image.
    [Fact]
    public void Two_runs_of_one_user_host_and_process_do_not_take_each_others_lock_for_their_own() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await using ClusterLock first = await TakeAsync(swarm, breakLock: false);
            await using ClusterLock second = await TakeAsync(swarm, breakLock: true);
            await clock.PassAsync(s_bound);
            Assert.True(first.Lost && first.Held.IsCancellationRequested);
            Assert.False(second.Held.IsCancellationRequested);
            Assert.Single(swarm.Services);
        });

    // If the second command removed the job, the first would see a failed job and continue with its error handling.
    [Fact]
    public void A_command_whose_lock_is_broken_stops_and_removes_its_own_job_before_the_next_one_starts() =>
        VirtualTime.Run(static async clock =>
        {
            // Without a ready node, the job stays pending.
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            swarm.SetState("a", "down");
            SwarmJob job = new()
            {
                Purpose = "pending",
                Image = "orders",
                Script = "true",
            };
            Task first = GuardedAsync(swarm, "remove", (context, cancel) => context.Jobs.RunAsync(job, cancel));
            await clock.PassAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(2, swarm.Services.Count);

            await GuardedAsync(swarm, "setup", (_, _) => Task.FromResult(Assert.Single(swarm.Services)), breakLock: true);

            Assert.Contains("took the lock", (await Assert.ThrowsAsync<DeployException>(() => first)).Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_command_whose_lock_is_taken_does_not_release_it() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            Task remove = GuardedAsync(swarm, "remove", (_, cancel) => Task.Delay(s_bound, clock, cancel));
            await clock.PassAsync(TimeSpan.FromSeconds(1));
            await using ClusterLock other = await TakeAsync(swarm, breakLock: true);
            await Assert.ThrowsAsync<DeployException>(() => remove);
            Assert.Single(swarm.Services);
        });

    [Fact]
    public void A_command_that_exits_before_it_notices_the_takeover_leaves_the_lock() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            ClusterLock first = await TakeAsync(swarm, breakLock: false);
            await using ClusterLock second = await TakeAsync(swarm, breakLock: true);

            await first.DisposeAsync();
            await clock.PassAsync(s_bound);

            Assert.Single(swarm.Services);
            Assert.False(second.Lost);
        });

    // The previous holder may already have read the ID that it is about to remove.
    [Fact]
    public void A_takeover_gives_the_lock_a_new_ID() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await using ClusterLock first = await TakeAsync(swarm, breakLock: false);
            string? id = swarm.Services[0].ID;

            await using ClusterLock second = await TakeAsync(swarm, breakLock: true);

            Assert.NotEqual(id, Assert.Single(swarm.Services).ID);
        });

    // Earlier releases take the lock by updating its labels.
    [Fact]
    public void A_command_does_not_remove_a_lock_that_has_another_owner() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            ClusterLock held = await TakeAsync(swarm, breakLock: false);
            swarm.Services[0].Spec!.Labels!["hapostgres.lock.owner"] = "another";

            await held.DisposeAsync();

            Assert.Single(swarm.Services);
        });

    [Fact]
    public void The_lock_is_given_back_also_by_a_command_that_fails() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await Assert.ThrowsAsync<DeployException>(() =>
                GuardedAsync(swarm, "remove", static (_, _) => throw new DeployException(ExitCode.Failed, "no"))
            );
            Assert.Empty(swarm.Services);
            Assert.True(await GuardedAsync(swarm, "setup", static (_, _) => Task.CompletedTask));
        });

    [Fact]
    public void A_command_that_changes_nothing_runs_beside_one_that_does() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await using ClusterLock held = await TakeAsync(swarm, breakLock: false);
            Assert.True(await GuardedAsync(swarm, "status", static (_, _) => Task.CompletedTask));
            Assert.Null(await ClusterLock.TryTakeAsync(Example.NewContext(swarm), "doctor", CancellationToken.None));
        });

    // A restarted manager lists no leader while it replays its log, including the renewals of earlier commands.
    [Fact]
    public void Renewals_that_a_restarted_manager_replays_do_not_count_as_a_running_command() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            ClusterLock earlier = await TakeAsync(swarm, breakLock: false);
            swarm.Nodes[0].ManagerStatus!.Leader = false;

            DockerApiException unknown = await Assert.ThrowsAsync<DockerApiException>(() => TakeAsync(swarm, breakLock: false));
            Task<ClusterLock> waiting = TakeWithRetriesAsync(swarm);
            await clock.PassAsync(TimeSpan.FromSeconds(10));
            await earlier.DisposeAsync();
            swarm.Nodes[0].ManagerStatus!.Leader = true;

            await using ClusterLock held = await waiting;
            Assert.Null(held.PreviousOwner);
            Assert.Contains("electing a leader", Failure.OfOperation(unknown).Message, StringComparison.Ordinal);
        });

    [Fact]
    public void An_earlier_owner_that_a_restarted_manager_replays_does_not_interrupt_a_command() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await using ClusterLock held = await TakeAsync(swarm, breakLock: false);
            IDictionary<string, string> labels = swarm.Services[0].Spec!.Labels!;
            string owner = labels["hapostgres.lock.owner"];

            (swarm.Nodes[0].ManagerStatus!.Leader, labels["hapostgres.lock.owner"]) = (false, "earlier");
            await clock.PassAsync(TimeSpan.FromSeconds(10));
            (swarm.Nodes[0].ManagerStatus!.Leader, labels["hapostgres.lock.owner"]) = (true, owner);
            await clock.PassAsync(s_bound);

            Assert.False(held.Lost);
        });

    [Fact]
    public void A_retried_request_does_not_take_another_commands_lock_for_its_own() =>
        VirtualTime.Run(static async clock =>
        {
            InMemorySwarm swarm = InMemorySwarm.With(clock, "a");
            await using ClusterLock held = await TakeAsync(swarm, breakLock: false);
            int creations = 0;
            swarm.BeforeRequest = request =>
            {
                if (request == "CreateServiceAsync" && creations++ == 0)
                    throw new DockerApiException(HttpStatusCode.ServiceUnavailable, "no leader");
            };

            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => TakeWithRetriesAsync(swarm));

            Assert.Contains("Another command is running", refused.Message, StringComparison.Ordinal);
            Assert.False(held.Lost);
        });

    private static Task<ClusterLock> TakeWithRetriesAsync(InMemorySwarm swarm)
    {
        CommandContext context = Example.NewContext(swarm);
        return context.Swarm.Retries.DuringAsync(() => ClusterLock.TakeAsync(context, "drain", breakLock: false, default), null, default);
    }

    private static Task<ClusterLock> TakeAsync(InMemorySwarm swarm, bool breakLock) =>
        ClusterLock.TakeAsync(Example.NewContext(swarm), "deploy", breakLock, CancellationToken.None);

    /// <returns>True after the work has run.</returns>
    private static async Task<bool> GuardedAsync(
        InMemorySwarm swarm,
        string command,
        Func<CommandContext, CancellationToken, Task> work,
        bool breakLock = false
    )
    {
        using CommandContext context = Example.NewContext(swarm);
        return await ClusterGuard.RunAsync(
            context,
            InMemoryRun.Request(command) with
            {
                BreakLock = breakLock,
            },
            async cancel =>
            {
                await work(context, cancel);
                return true;
            },
            CancellationToken.None
        );
    }
}
