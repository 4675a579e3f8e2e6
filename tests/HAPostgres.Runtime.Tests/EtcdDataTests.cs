using HAPostgres.InMemory;
using HAPostgres.Runtime.Commands;
using Xunit;
using static HAPostgres.Runtime.Tests.EtcdRepairTests;

namespace HAPostgres.Runtime.Tests;

/// <summary>The etcd members hold the same data after every repair. The simulated image takes no Raft snapshot by itself.</summary>
public class EtcdDataTests
{
    private const string Differs = "hold different data";

    [Fact]
    public void The_members_have_the_same_data_after_two_forced_quorums() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            foreach (string lost in (string[])["bc", "ac"])
            {
                Prune(cluster, lost);

                await RepairTests.RunAsync(cluster, "deploy");

                await AssertRepairedAsync(cluster, 3);
            }
        });

    [Theory, InlineData("a"), InlineData("b"), InlineData("bc")]
    public void Deploy_repairs_members_that_differ_and_keeps_the_leader(string hosts) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Wal before = cluster.Record.DiskOf(cluster.Record.Primary!).Wal;
            string? leader = cluster.Record.Primary;
            Diverge(cluster, hosts);

            CommandAnswer verify = await cluster.RunAsync(VerifyCommand.Definition);
            await RepairTests.FollowAdviceAsync(cluster, Differs, "deploy");

            Assert.Contains(Differs, $"{verify.Json}", StringComparison.Ordinal);
            await AssertRepairedAsync(cluster, 3);
            Assert.Equal((leader, before.Timeline), (cluster.Record.Primary, cluster.Record.DiskOf(leader!).Wal.Timeline));
        });

    [Fact]
    public void The_data_of_most_members_is_kept() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, FiveMembers, "a", "b", "c", "d", "e");
            Diverge(cluster, cluster.Raft.Leader![^1..]);

            await RepairTests.FollowAdviceAsync(cluster, Differs, "deploy");

            await AssertRepairedAsync(cluster, 5);
            Assert.Equal(0, cluster.Raft.VolumeOf("etcd-a").Surplus);
        });

    /// <summary>The record allows only the replica that lacks a commit to be promoted.</summary>
    [Fact]
    public void A_stale_record_does_not_select_the_next_leader() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string leader = cluster.Record.Primary!;
            Diverge(cluster, "a");
            int? commit = null;
            cluster.Swarm.BeforeChange = (_, name) =>
            {
                if (commit is not null || !name.StartsWith("orders_etcd-", StringComparison.Ordinal) || cluster.Raft.Serves)
                    return;
                commit = cluster.Record.Write(commit: true, streams: false);
                cluster.Raft.Rewrite(log => log with { Keys = log.Keys with { Leader = null, Outdated = [leader] } });
                cluster.Swarm.Exit($"orders_{leader}", 1);
            };

            await RepairTests.RunAsync(cluster, "deploy");

            await AssertRepairedAsync(cluster, 3);
            Assert.Contains(commit!.Value, cluster.Record.DiskOf(cluster.Record.Primary!).Wal.Commits);
            Assert.Empty(cluster.Record.Deleted);
        });

    [Theory, LongData(true), InlineData(false)]
    public void A_repair_that_is_interrupted_before_any_change_is_completed(bool forces) =>
        VirtualTime.Run(async clock =>
        {
            for (int limit = 1; ; limit++)
            {
                using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
                (forces ? (Action<InMemoryCluster, string>)Prune : Diverge)(cluster, "bc");
                int changes = 0;
                cluster.Swarm.BeforeChange = (_, name) =>
                {
                    bool isRepair = name.Contains("etcd-", StringComparison.Ordinal) || name.Contains("discard", StringComparison.Ordinal);
                    if (isRepair && ++changes == limit)
                        throw new OperationCanceledException();
                };
                Exception? interruption = await Record.ExceptionAsync(() => RepairTests.RunAsync(cluster, "deploy"));
                cluster.Swarm.BeforeChange = static (_, _) => { };
                if (changes < limit)
                {
                    Assert.Null(interruption);
                    Assert.True(limit > 4);
                    return;
                }

                await RepairTests.RunAsync(cluster, "deploy");

                await AssertRepairedAsync(cluster, 3);
            }
        });

    [Fact]
    public void Doctor_reports_an_interrupted_repair() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Diverge(cluster, "a");
            cluster.Swarm.BeforeChange = static (_, name) =>
            {
                if (name.Contains("discard", StringComparison.Ordinal))
                    throw new OperationCanceledException();
            };
            await Assert.ThrowsAsync<OperationCanceledException>(() => RepairTests.RunAsync(cluster, "deploy"));
            cluster.Swarm.BeforeChange = static (_, _) => { };

            await RepairTests.FollowAdviceAsync(cluster, "a repair of the etcd members was interrupted", "deploy");

            await AssertRepairedAsync(cluster, 3);
        });

    [Fact]
    public void A_member_that_cannot_be_read_is_not_reported_as_different() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            Diverge(cluster, "c");
            cluster.Swarm.SetState("c", "down");

            CommandAnswer doctor = await cluster.RunAsync(DoctorCommand.Definition);

            Assert.Equal("node-down", doctor.Problems().First().GetProperty("id").GetString());
            Assert.DoesNotContain(doctor.Problems(), static p => p.GetProperty("id").GetString() == "etcd-data-differs");
        });

    private static void Diverge(InMemoryCluster cluster, string hosts)
    {
        foreach ((int index, char host) in hosts.Index())
            cluster.Raft.Volumes[($"{host}", $"etcd-{host}")] = cluster.Raft.VolumeOf($"etcd-{host}") with { Surplus = index + 1 };
    }

    private static async Task AssertRepairedAsync(InMemoryCluster cluster, int members)
    {
        Assert.Single(cluster.Etcd!.Members.Select(m => cluster.Raft.VolumeOf(m.Name).Surplus).Distinct());
        await AssertHealthyAsync(cluster, members);
        Assert.DoesNotContain(cluster.Etcd.Members, m => cluster.Raft.IsPrivate(m.Name));
    }
}
