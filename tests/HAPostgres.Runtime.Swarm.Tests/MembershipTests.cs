using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Changes of membership that need a lab with five hosts.</summary>
public class MembershipTests
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(3);

    [LongFact]
    public async Task A_cluster_grows_shrinks_and_loses_two_of_three_hosts_without_losing_a_row()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(5);
        (await swarm.Run(Manifest(3), "up", "--yes")).Succeeded();

        await GrowToFiveAndShrink(swarm);
        await LoseTwoHosts(swarm);
    }

    private static async Task GrowToFiveAndShrink(ManifestSwarm swarm)
    {
        await using MeasuringWriter writer = await MeasuringWriter.Start(swarm.ConnectionString(6432, "node1", "node2", "node3"));

        (await swarm.Run(Manifest(5), "setup", "--yes")).Succeeded();
        ShellResult grown = (await swarm.Run(Manifest(5), "deploy", "--yes", "--verbose")).Succeeded();
        AssertOrder(grown, "_haproxy updated", "_patroni-node4 created");
        (await swarm.Run(Manifest(5), "verify")).Succeeded();
        Assert.Equal(5, Voters(await swarm.EtcdMembers("node5")));
        await writer.WaitForRows(20, s_bound);

        // Refused without --remove-members, and then nothing is changed.
        ShellResult refused = await swarm.Run(Manifest(3), "deploy", "--yes");
        Assert.True(refused.ExitCode == 1, refused.Output);
        Assert.Contains("--remove-members", refused.Output, StringComparison.Ordinal);
        Assert.Equal(5, Voters(await swarm.EtcdMembers("node1")));

        ShellResult unconfirmed = await swarm.Run(
            Manifest(3),
            "deploy",
            "--yes",
            "--remove-members",
            "--delete-data",
            "--confirm",
            "patroni-node5"
        );
        Assert.True(unconfirmed.ExitCode == 9, unconfirmed.Output);
        Assert.DoesNotMatch(@"step \d+ of \d+", unconfirmed.Output);
        Assert.Equal(5, Voters(await swarm.EtcdMembers("node1")));

        ShellResult shrunk = (await swarm.Run(Manifest(3), "deploy", "--yes", "--remove-members", "--verbose")).Succeeded();
        AssertOrder(shrunk, "removed: patroni-node5", "_haproxy updated");
        (await swarm.Run(Manifest(3), "verify")).Succeeded();
        await writer.WaitForRows(20, s_bound);
        Assert.Equal(3, Voters(await swarm.EtcdMembers("node1")));
        await AssertNoTraceOf(swarm, "node4", "node5");

        await writer.Stop();
        Assert.Empty(await writer.LostRows(swarm.ConnectionString(5000, "node1", "node2", "node3")));
        Assert.Contains("promote to a voting member", grown.Output, StringComparison.Ordinal);
    }

    /// <summary>Follows docs/disaster-recovery.md.</summary>
    private static async Task LoseTwoHosts(ManifestSwarm swarm)
    {
        (await swarm.Lab.Docker("node1", "node", "demote", "node4", "node5")).Succeeded();
        // The surviving member must be a replica.
        if (await swarm.LeaderHost("node1", "node2", "node3") == "node1")
            (await swarm.Run(Manifest(3), "switchover", "--yes")).Succeeded();
        await using MeasuringWriter writer = await MeasuringWriter.Start(swarm.ConnectionString(6432, "node1", "node2", "node3"));
        await writer.Stop();
        // Quorum commit waits for one replica, which may be on a lost host: here both have every row.
        await using (var leader = NpgsqlDataSource.Create(swarm.ConnectionString(5000, "node1")))
        {
            await using NpgsqlCommand flushed = leader.CreateCommand(
                "SELECT count(*) = 2 FROM pg_stat_replication WHERE flush_lsn = pg_current_wal_flush_lsn()"
            );
            await LabCluster.Until(async () => await flushed.ExecuteScalarAsync() is true, "a replica does not catch up");
        }
        await swarm.Lab.KillEngine("node2");
        await swarm.Lab.KillEngine("node3");

        string address = swarm.Lab.AddressOf("node1"),
            etcd = $"{swarm.Topology.Name}_etcd-node1";
        (await swarm.Lab.Docker("node1", "swarm", "init", "--force-new-cluster", "--advertise-addr", address)).Succeeded();
        (await swarm.Lab.Docker("node1", "service", "update", "--env-add", "ETCD_FORCE_NEW_CLUSTER=true", etcd)).Succeeded();
        (await swarm.Lab.Docker("node1", "service", "update", "--env-rm", "ETCD_FORCE_NEW_CLUSTER", etcd)).Succeeded();
        (await swarm.Run(Manifest(3), "failover", "--to", "patroni-node1", "--yes", "--confirm", "patroni-node1")).Succeeded();
        Assert.Empty(await writer.LostRows(swarm.ConnectionString(5000, "node1")));

        await swarm.UntilNodeIsDown("node2");
        await swarm.UntilNodeIsDown("node3");
        (await swarm.Run(Manifest(3), "setup", "--yes", "--map", "node2=node4", "--map", "node3=node5")).Succeeded();
        (await swarm.Run(Manifest(3), "deploy", "--yes")).Succeeded();
        (await swarm.Run(Manifest(3), "verify")).Succeeded();
        Assert.Equal(3, Voters(await swarm.EtcdMembers("node1")));
        Assert.Empty(await writer.LostRows(swarm.ConnectionString(5000, "node1", "node4", "node5")));
    }

    /// <summary>The proxies know every member that may lead.</summary>
    private static void AssertOrder(ShellResult result, string first, string then)
    {
        int at = result.Output.IndexOf(first, StringComparison.Ordinal);
        Assert.True(at >= 0, result.Output);
        Assert.True(result.Output.IndexOf(then, StringComparison.Ordinal) > at, result.Output);
    }

    private static int Voters(string members) =>
        members
            .Split('\n')
            .Count(static l => l.Contains(", started, ", StringComparison.Ordinal) && l.EndsWith(", false", StringComparison.Ordinal));

    private static async Task AssertNoTraceOf(ManifestSwarm swarm, params string[] hosts)
    {
        foreach (string host in hosts)
        {
            string labels = (await swarm.Lab.Docker("node1", "node", "inspect", "--format", "{{json .Spec.Labels}}", host))
                .Succeeded()
                .Output;
            Assert.DoesNotContain("grow.", labels, StringComparison.Ordinal);
        }
        foreach (string kind in new[] { "service", "config", "secret" })
        {
            string names = (await swarm.Lab.Docker("node1", kind, "ls", "--format", "{{.Name}}")).Succeeded().Output;
            Assert.All(hosts.Where(h => swarm.Topology.Hosts.All(t => t.Name != h)), host =>
                Assert.DoesNotContain(host, names, StringComparison.Ordinal)
            );
        }
    }

    private static string Manifest(int hosts) => Manifest([.. Enumerable.Range(1, hosts).Select(static i => $"node{i}")]);

    private static string Manifest(string[] hosts) =>
        $$"""
            {
              "name": "grow",
              "hosts": [{{string.Join(
                ", ",
                hosts.Select(static h => $$"""{ "name": "{{h}}", "memory": "4GB", "cpus": 2 }""")
            )}}],
              "postgres": { "parameters": { "shared_buffers": "64MB", "min_wal_size": "128MB", "max_wal_size": "512MB", "max_connections": 100 } },
              "patroni": { "resources": { "limits": { "cpus": 2, "memory": "1GB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
              "etcd": { "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "64MB" } } },
              "pgbouncer": { "maxClientConnections": 500, "defaultPoolSize": 10, "minPoolSize": 0, "reservePoolSize": 0, "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } } },
              "haproxy": { "maxConnections": 500, "resources": { "limits": { "cpus": 1, "memory": "256MB" }, "reservations": { "cpus": 0.05, "memory": "32MB" } } }
            }
            """;
}
