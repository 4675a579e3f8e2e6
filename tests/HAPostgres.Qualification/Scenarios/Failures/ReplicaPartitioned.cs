using System.Diagnostics;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>A client on the isolated host reads from the local replica on port 5001 only for as long as a failover takes.</summary>
internal sealed class ReplicaPartitioned : Scenario
{
    /// <summary>The proxy marks a member as down within this time.</summary>
    private static readonly TimeSpan s_checks = TimeSpan.FromSeconds(10);

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string isolated = LiveCluster.Hosts.Last(host => host != cluster.Leader);
        PatroniTopology patroni = cluster.Topology.Patroni;
        TimeSpan limit = patroni.Ttl.TimeSpan + (2 * patroni.LoopWait.TimeSpan) + s_checks;

        await cluster.Lab.Cut(isolated);
        Stopwatch partition = Stopwatch.StartNew();
        await Task.Delay(s_checks);
        Assert.Equal("t", (await Query(cluster, isolated, "SELECT pg_is_in_recovery()")).Succeeded().Output.Trim());
        ShellResult session = await Query(cluster, isolated, $"SELECT pg_sleep({(int)limit.TotalSeconds})");

        cluster.Log($"the session ended {partition.Elapsed.TotalSeconds:0} s after the partition: {session.Output}");
        Assert.InRange(partition.Elapsed, patroni.Ttl.TimeSpan, limit);
        Assert.NotEqual(0, (await Query(cluster, isolated, "SELECT 1")).ExitCode);
        Assert.Equal("t", await cluster.Psql("app", "SELECT pg_is_in_recovery()", isolated));
        await cluster.Lab.Heal(isolated);
        await cluster.WaitForRecovery();
    }

    private static Task<ShellResult> Query(LiveCluster cluster, string host, string statement)
    {
        int port = cluster.Topology.HAProxy.ReplicasPort;
        NpgsqlConnectionStringBuilder login = new(cluster.Login("app", port));
        string target = $"host={cluster.Lab.AddressOf(host)} port={port} user=app sslmode=require connect_timeout=5";
        return Shell.Run(
            "nsenter",
            [$"--net={cluster.Lab.NetworkOf(host)}", "psql", "-XAtwc", statement, target],
            LiveCluster.Bound,
            new Dictionary<string, string> { ["PGPASSWORD"] = login.Password! }
        );
    }
}
