using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What the commands do after etcd has lost its record of the cluster.</summary>
public class LostRecordTests
{
    private const string Lost = "etcd has lost the cluster's state";

    private const string NoFailover = """
        { "name": "orders", "hosts": ["a", "b", "c"],
          "patroni": { "members": [{ "host": "a" }, { "host": "b", "noFailover": true }, { "host": "c" }] } }
        """;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Theory, InlineData(false, "deploy"), InlineData(true, "resume")]
    public void A_serving_primary_is_not_restarted(bool paused, string command) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string[] starts = [.. cluster.Patroni.Starts];
            cluster.Patroni.Paused = paused;
            cluster.Record.Lose();
            if (paused)
                await cluster.RefusesAsync(ExitCode.Failed, "is in maintenance mode", DeployCommand.Definition, "--yes");
            await cluster.RefusesAsync(ExitCode.Failed, "is running as the leader", FailoverCommand.Definition, "--confirm", "patroni-b");
            Assert.False(cluster.Record.Keys.Exists);

            await RepairTests.FollowAdviceAsync(cluster, Lost, command);

            Assert.Equal(starts, cluster.Patroni.Starts);
            Assert.Equal(("patroni-a", false), (cluster.Patroni.Leader, cluster.Patroni.Paused));
        });

    [Theory, InlineData(false), InlineData(true)]
    public void A_later_timeline_wins_over_a_higher_position_and_noFailover_never_leads(bool earlierImage) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, NoFailover);
            cluster.Record.HasEarlierImage = earlierImage;
            cluster.Commit();
            for (int record = 0; record < 5; record++)
                cluster.Record.Write(commit: false, streams: false);
            await ScaleAsync(cluster, "patroni-a", 0);
            cluster.Commit();
            cluster.Record.Lose();

            await RepairTests.RunAsync(cluster, "deploy");

            Assert.Equal(("patroni-c", 2), (cluster.Patroni.Leader, cluster.Record.DiskOf("patroni-a").Wal.Commits.Count()));
        });

    [Fact]
    public void Doctor_asks_for_a_person_if_an_examined_member_blocks_the_election() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, NoFailover);
            await ScaleAsync(cluster, "patroni-c", 0);
            MemberDisk earlier = cluster.Record.DiskOf("patroni-a");
            cluster.Commit();
            await ScaleAsync(cluster, "patroni-a", 0);
            cluster.Record.Disks["patroni-a"] = earlier;
            cluster.Record.Lose();

            await Assert.ThrowsAsync<DeployException>(() => RepairTests.RunAsync(cluster, "deploy"));

            Assert.Equal("election-blocked", (await cluster.RunAsync(DoctorCommand.Definition)).Json[0].GetProperty("id").GetString());
        });

    [Fact]
    public void A_member_that_cannot_be_examined_is_skipped_only_with_a_typed_confirmation() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Record.Lose();
            cluster.Swarm.SetState("a", "down");

            await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(DeployCommand.Definition, "--yes", "--maintenance-unseen"));
            Assert.Matches(
                "no member may lead yet: patroni-a has not been examined\\..* run 'failover'",
                (await cluster.RunAsync(DoctorCommand.Definition)).Said
            );
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "patroni-a could not be examined", FailoverCommand.Definition, "--yes");
            Assert.Null(cluster.Patroni.Leader);

            await cluster.RunAsync(FailoverCommand.Definition, "--confirm", "patroni-b");
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
        });

    [Theory, InlineData(false), InlineData(true)]
    public void Start_elects_the_previous_leader_or_says_why_it_cannot(bool emptied) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.StopUntilAsync(CancellationToken.None);
            cluster.Record.Lose();
            if (emptied)
            {
                cluster.Record.Disks.Remove("patroni-c");
                await cluster.RefusesAsync(ExitCode.Failed, "patroni-c has no data", StartCommand.Definition);
            }

            await RepairTests.RunAsync(cluster, emptied ? "failover --confirm patroni-a" : "start");

            Assert.Equal("patroni-a", cluster.Patroni.Leader);
        });

    /// <summary>With the image of an earlier release, only the order of hapg's restarts protects the commits.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void Random_faults_and_deployments_lose_no_acknowledged_commit(int seed) =>
        VirtualTime.Run(async clock =>
        {
            Random random = new(seed);
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, seed % 3 == 0 ? NoFailover : InMemoryRun.Manifest);
            bool earlier = cluster.Record.HasEarlierImage = seed % 4 == 0;
            for (int round = 0; round < 2; round++)
            {
                cluster.Commit();
                for (int fault = random.Next(1, 4); fault > 0; fault--)
                {
                    await InjectAsync(cluster, random, restarts: !earlier);
                    cluster.Commit();
                }
                if (round == 0 || random.Next(2) == 0)
                    cluster.Record.Lose();
                await InjectAsync(cluster, random, restarts: !earlier);
                await TryAsync("deploy --timeout 2min");

                foreach (string host in (string[])["a", "b", "c"])
                    cluster.Swarm.SetState(host, "ready");
                await TryAsync("resume --timeout 2min");
                await RepairTests.RunAsync(cluster, "deploy");
                Assert.Empty(cluster.Record.Deleted);
                Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            }

            // A command may be rejected in this state, but must not lose a commit.
            async Task TryAsync(string command)
            {
                Assert.True(await Record.ExceptionAsync(() => RepairTests.RunAsync(cluster, command)) is null or DeployException);
                cluster.Commit();
            }
        });

    /// <param name="restarts">Whether a fault may make Swarm start a member.</param>
    private static async Task InjectAsync(InMemoryCluster cluster, Random random, bool restarts)
    {
        string host = $"{"abc"[random.Next(3)]}",
            member = $"patroni-{host}";
        bool exists = cluster.Swarm.Services.Any(s => s.Spec!.Name == $"orders_{member}");
        switch (random.Next(restarts ? 8 : 3))
        {
            case 0 or 1 when exists:
                // The leader's last WAL has reached no replica.
                if (cluster.Record.Primary == member)
                    cluster.Record.Write(commit: false, streams: false);
                await ScaleAsync(cluster, member, 0);
                break;
            case 2:
                cluster.Roles.Replay("replicator", "changed");
                break;
            case 3 when exists:
                await ScaleAsync(cluster, member, 0);
                await ScaleAsync(cluster, member, 1);
                break;
            case 4:
                cluster.Swarm.SetState(host, "down");
                break;
            case 5 when exists:
                cluster.Swarm.RemoveService($"orders_{member}");
                break;
            case 6:
                foreach (var service in cluster.Swarm.Services)
                    cluster.Swarm.RemoveService(service.Spec!.Name!);
                break;
            case 7 when cluster.Record.Keys.Exists:
                cluster.Patroni.Paused = true;
                break;
        }
    }

    private static async Task ScaleAsync(InMemoryCluster cluster, string member, ulong tasks)
    {
        using CommandContext context = cluster.Open(cluster.Manifest);
        await ServiceScale.SetAsync(context, $"orders_{member}", tasks, CancellationToken.None);
        cluster.Settle();
    }
}
