using Docker.DotNet.Models;
using HAPostgres.Runtime;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(EmptySwarm.Collection)]
public class ClusterLockTests(EmptySwarm empty)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Lab Lab => empty.Swarm.Lab;

    [LongFact]
    public async Task A_command_keeps_its_lock_while_the_swarms_leader_restarts_and_replays_its_log()
    {
        using SwarmClient first = await SwarmClient.ConnectAsync(Lab.EngineOf("node1"), Cancel);
        await FillLog(first);
        string leader = (await first.NodesAsync(Cancel)).Single(static n => n.Leader).Hostname;
        using SwarmClient follower = await SwarmClient.ConnectAsync(Lab.EngineOf(leader == "node1" ? "node2" : "node1"), Cancel);
        string artifacts = empty.Swarm.ArtifactsDirectory;
        var secrets = SecretsDirectory.Find(ExampleSwarm.Secrets, empty.Topology.Name, artifacts, static _ => null);
        using CommandContext context = new(empty.Topology, new(artifacts), secrets, follower, new(json: true), new());
        await using ClusterLock held = await ClusterLock.TakeAsync(context, "deploy", breakLock: false, Cancel);

        Task restart = RestartEngine(leader);
        bool kept = await follower.Retries.DuringAsync(
            async () =>
            {
                bool isHeld = true;
                while (isHeld && !restart.IsCompleted)
                    isHeld = await ClusterLock.IsHeldAsync(context, Cancel);
                return isHeld;
            },
            null,
            Cancel
        );
        await restart;

        Assert.True(kept && !held.Lost);
    }

    /// <summary>The manager needs more than a second to replay these entries.</summary>
    private static async Task FillLog(SwarmClient swarm)
    {
        SwarmConfigSpec config = new()
        {
            Name = "filler",
            Data = [0],
            Labels = Enumerable.Range(0, 3000).ToDictionary(static n => $"label{n}", static _ => ""),
        };
        for (int i = 0; i < 1000; i++)
        {
            var created = await swarm.Api.Configs.CreateConfigAsync(new() { Config = config }, Cancel);
            await swarm.Api.Configs.RemoveConfigAsync(created.ID, Cancel);
        }
    }

    /// <summary>Returns when the engine knows the swarm's next leader.</summary>
    private async Task RestartEngine(string host)
    {
        await Lab.Exec(host, "pkill", "--exact", "dockerd");
        await Until(async () => (await Lab.Exec(host, "true")).ExitCode != 0);
        await Lab.StartEngine(host);
        await Until(async () => (await Lab.Docker(host, "node", "ls")).Output.Contains("Leader", StringComparison.Ordinal));

        static async Task Until(Func<Task<bool>> condition) =>
            Assert.True(await Wait.UntilAsync(TimeProvider.System, s_limit, condition, Cancel, eager: true));
    }
}
