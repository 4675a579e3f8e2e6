using System.Net;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>A restore while the manager or the archive fails.</summary>
public class RestoreOutageTests
{
    private const string Lock = "orders-deploy-lock";

    [Theory]
    [InlineData(0, "Connection reset by peer")]
    [InlineData(500, "an unknown error")]
    [InlineData(503, "The swarm does not have a leader")]
    public void Every_request_may_fail_once(int status, string message) =>
        Run(
            async (cluster, _) =>
            {
                HashSet<string> failed = [];
                cluster.Once(before: true, "orders-recovery-path-", () => cluster.Swarm.BeforeRequest = request =>
                    {
                        if (!failed.Remove(request) && failed.Add(request))
                            throw status == 0 ? new HttpRequestException(message) : new DockerApiException((HttpStatusCode)status, message);
                    });
                Assert.Contains($"{message}; retrying", await RestoreAsync(cluster), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void The_response_to_every_change_may_be_lost() =>
        Run(
            static async (cluster, _) =>
            {
                cluster.Once(before: true, "orders-recovery-path-", () => cluster.Swarm.AfterChange += static (_, name) =>
                    {
                        if (name != Lock)
                            throw new HttpRequestException("Connection reset by peer");
                    });
                await RestoreAsync(cluster);
            }
        );

    [Theory]
    [InlineData("restore", "ListAsync")]
    [InlineData("restore", "GetServiceLogsAsync")]
    [InlineData("restore", "RemoveServiceAsync")]
    [InlineData("clear-keys", "ListAsync")]
    public void An_outage_may_outlast_the_lock_and_the_limit_of_a_job(string job, string request) =>
        Run(
            async (cluster, clock) =>
            {
                Disconnect(cluster, clock, job, request, minutes: 5);
                Assert.Contains("retrying", await RestoreAsync(cluster), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_backup_also_survives_an_outage() =>
        Run(
            static async (cluster, clock) =>
            {
                Disconnect(cluster, clock, "backup", "ListAsync", minutes: 5);
                Assert.Equal(ExitCode.Success, (await cluster.RunAsync(BackupCommand.Definition)).ExitCode);
            }
        );

    [Fact]
    public void After_ten_minutes_the_command_fails_and_leaves_its_job_running() =>
        Run(
            static async (cluster, clock) =>
            {
                Disconnect(cluster, clock, "restore", "ListAsync", minutes: 11);
                await Assert.ThrowsAsync<HttpRequestException>(() => RestoreAsync(cluster));
                Assert.Contains(cluster.Swarm.Names, static n => n.StartsWith("service orders-restore-", StringComparison.Ordinal));
            }
        );

    [Fact]
    public void A_restore_does_not_continue_if_its_lock_was_taken_during_the_outage() =>
        Run(
            static async (cluster, clock) =>
            {
                Disconnect(cluster, clock, "restore", "ListAsync", minutes: 1);
                cluster.Once(before: false, "orders-restore-", () =>
                {
                    SwarmService held = cluster.Swarm.Inspect(Lock);
                    held.Spec!.Labels!["hapostgres.lock.owner"] = "another";
                    cluster.Swarm.Update(Lock, new() { Service = held.Spec, Version = (long)held.Version!.Index! });
                });
                await cluster.RefusesAsync(ExitCode.Failed, "took the lock", RestoreCommand.Definition, "--confirm", "orders");
                Assert.Empty(cluster.Etcd!.DeletedKeys);
                Assert.Empty(cluster.Patroni.Running);
            }
        );

    [Theory, InlineData("switch-wal"), InlineData("push-wal")]
    public void A_failure_to_archive_is_a_warning(string job) =>
        Run(
            async (cluster, _) =>
            {
                cluster.Repository.Faults[job] = "no route";
                Assert.Contains("could not archive the last WAL (no route)", await RestoreAsync(cluster), StringComparison.Ordinal);
            }
        );

    /// <summary>After the recovery, the directory has WAL of a timeline that may still be abandoned.</summary>
    [Theory, InlineData("push-wal", true), InlineData("restore", false)]
    public void A_resumed_restore_archives_only_the_previous_data(string killedAt, bool archives) =>
        Run(
            async (cluster, _) =>
            {
                await UnfinishedRestoreTests.KillAsync(cluster, $"create orders-{killedAt}-");
                List<string> changes = cluster.Record();
                await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");
                Assert.Equal(archives, changes.Exists(static c => c.StartsWith("create orders-push-wal-", StringComparison.Ordinal)));
            }
        );

    /// <summary>All requests fail, starting with the first one of the given kind after the job's creation.</summary>
    private static void Disconnect(InMemoryCluster cluster, TimeProvider clock, string job, string first, int minutes)
    {
        DateTimeOffset? end = null;
        cluster.Once(before: false, $"orders-{job}-", () => cluster.Swarm.BeforeRequest = request =>
            {
                if (request == first)
                    end ??= clock.GetUtcNow().AddMinutes(minutes);
                if (clock.GetUtcNow() < end)
                    throw new HttpRequestException("Connection refused");
            });
    }

    private static async Task<string> RestoreAsync(InMemoryCluster cluster)
    {
        CommandAnswer answer = await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");
        Assert.Equal(["aside b", "aside c", "restore a"], cluster.Repository.Done.Order(StringComparer.Ordinal));
        Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        Assert.DoesNotContain(cluster.Swarm.Services, static s => s.Spec!.Labels!.ContainsKey(StackLabels.SwarmJob));
        return answer.Said;
    }

    private static void Run(Func<InMemoryCluster, TimeProvider, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            await test(cluster, clock);
        });
}
