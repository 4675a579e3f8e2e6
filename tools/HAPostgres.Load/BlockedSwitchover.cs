using System.Text.RegularExpressions;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Compares the pause of a switchover with and without reports that block the replicas' replay.</summary>
internal sealed class BlockedSwitchover(ManifestSwarm swarm, SizedCluster cluster)
{
    private const int Runs = 3;

    /// <summary>The report starts again as soon as it is canceled.</summary>
    private const string StartReport = """
        touch /tmp/reporting
        while [[ -e /tmp/reporting ]]; do
          psql -c 'SELECT pg_sleep(600) FROM (SELECT count(*) FROM report) r' shop || true
        done &>/dev/null &
        until psql -Atc 'SELECT wait_event FROM pg_stat_activity' | grep PgSleep; do sleep 0.1; done
        """;

    private const string StopReport = """
        rm -f /tmp/reporting
        psql -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query ~ '^SELECT pg_sleep'"
        """;

    /// <summary>hot_standby_feedback does not prevent the conflict with this lock. About 65 MB of WAL follow it.</summary>
    private const string Conflict = """
        psql -c 'TRUNCATE report, backlog' -c "INSERT INTO backlog SELECT repeat('x', 1000) FROM generate_series(1, 60000)" shop
        """;

    private const string Startup = """$(psql -Atc "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'")""";

    private static readonly string[] s_hosts = ["node1", "node2", "node3"];
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(2);

    private enum Obstacle
    {
        None,
        Reports,
        StalledFollower,
    }

    public static async Task RunAsync()
    {
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        SizedCluster cluster = new(swarm);
        await cluster.RunAsync("up", "--yes");
        await swarm.UntilBackedUp($"{cluster.Manifest}");
        await new BlockedSwitchover(swarm, cluster).CompareAsync();
    }

    private async Task CompareAsync()
    {
        await OnAsync(await swarm.LeaderHost(s_hosts), "psql -c 'CREATE TABLE report (); CREATE TABLE backlog (body text)' shop");
        List<(Obstacle Obstacle, double Seconds)> gaps = [];
        for (int run = 0; run < Runs; run++)
        {
            foreach (Obstacle obstacle in Enum.GetValues<Obstacle>())
                gaps.Add((obstacle, await MeasureAsync(obstacle)));
        }
        Console.WriteLine($"\n| Obstacle | Pause (median and range of {Runs} runs) |\n|---|---|");
        foreach (var group in gaps.GroupBy(static g => g.Obstacle, static g => g.Seconds))
            Console.WriteLine($"| {group.Key} | {group.Order().ElementAt(Runs / 2):0.0} s ({group.Min():0.0} to {group.Max():0.0}) |");
    }

    private async Task<double> MeasureAsync(Obstacle obstacle)
    {
        LabCluster view = new(swarm.Lab, swarm.Topology);
        await LabCluster.Until(
            async () => (await view.Members()).EnumerateArray().Count(static m => $"{m.GetProperty("role")}" == "quorum_standby") == 2,
            "the replicas have not joined the quorum"
        );
        string leader = await swarm.LeaderHost(s_hosts);
        string[] replicas = [.. s_hosts.Except([leader])];
        string[] reporting = obstacle == Obstacle.Reports ? replicas : [];
        await Task.WhenAll(reporting.Select(host => OnAsync(host, StartReport)));
        if (obstacle == Obstacle.StalledFollower)
            await OnAsync(replicas[1], $"kill -STOP {Startup}");
        await OnAsync(leader, Conflict);

        await using MeasuringWriter writer = await MeasuringWriter.Start($"{swarm.ConnectionString(6432, s_hosts)};Command Timeout=300");
        int timeline = writer.Ledger.Acknowledged[^1].Timeline;
        Task<string> command = cluster.RunAsync("switchover", "--to", $"patroni-{replicas[0]}", "--yes");
        while (!command.IsCompleted && writer.Ledger.Acknowledged[^1].Timeline == timeline)
            await Task.Delay(100);
        await writer.WaitForRows(5, s_bound);
        if (obstacle == Obstacle.StalledFollower)
            await OnAsync(replicas[1], $"kill -CONT {Startup}");
        string output = await command;
        await writer.Stop();
        await Task.WhenAll(reporting.Select(host => OnAsync(host, StopReport)));

        int released = Regex.Count(output, "canceled the queries that blocked WAL replay");
        Console.WriteLine(
            $"{obstacle}: {writer.LongestGap.TotalSeconds:0.00} s, {writer.Failed} failed writes, {released} replicas released"
        );
        return writer.LongestGap.TotalSeconds;
    }

    private Task<string> OnAsync(string host, string script) => new MemberShell(swarm.Lab, swarm.Topology).RunAsync(host, script);
}
