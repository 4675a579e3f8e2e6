using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The certificates contain the names that the manual tells clients to use.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class CertificateTests(DeployedCluster cluster)
{
    [LongFact]
    public async Task Clients_in_the_swarm_and_outside_verify_pool_and_proxy_by_full_name()
    {
        ClusterTopology topology = cluster.Topology;
        string pool = $"host=pgbouncer.{topology.Domain}",
            proxy = $"host=haproxy.{topology.Domain}";
        List<string> places = [$"{pool} port=6432", $"{proxy} port=5000", $"{proxy} port=5001"];
        foreach (string host in topology.Hosts.Select(static h => h.Name))
        {
            // As for a client outside that resolves the host's name; by its address as well.
            string address = cluster.Swarm.Lab.AddressOf(host);
            string named = $"host={host} hostaddr={address}";
            places.AddRange([$"{named} port=6432", $"{named} port=5000", $"host={address} port=6432"]);
        }

        foreach (string place in places)
        {
            ShellResult answer = await PsqlAsync($"{place} sslmode=verify-full");
            Assert.True(answer.ExitCode == 0, $"{place}: {answer.Output}");
        }
        // The plain name may be another stack's as well: no certificate carries it.
        ShellResult plain = await PsqlAsync("host=pgbouncer port=6432 sslmode=verify-full");
        Assert.NotEqual(0, plain.ExitCode);
        Assert.Contains("does not match host name", plain.Output, StringComparison.Ordinal);
    }

    private async Task<ShellResult> PsqlAsync(string place)
    {
        string password = File.ReadLines(Path.Combine(ExampleSwarm.Secrets, ".env"))
            .First(static l => l.StartsWith("HAPOSTGRES_MONITOR_PASSWORD=", StringComparison.Ordinal))
            .Split('=', 2)[1];
        string monitor = cluster.Topology.Postgres.MonitorUser;
        return await cluster.Swarm.Lab.Docker(
            "node1",
            "run",
            "--rm",
            "--network",
            cluster.Topology.Networks.Application,
            "--env",
            $"CA={File.ReadAllText(Tls("ca.crt"))}",
            "--env",
            $"PGPASSWORD={password}",
            cluster.Topology.Patroni.Image,
            "bash",
            "-c",
            "printf '%s\\n' \"$CA\" >/tmp/ca.crt; "
                + $"psql -XAt -c 'SELECT 1' '{place} dbname={monitor} user={monitor} sslrootcert=/tmp/ca.crt connect_timeout=10' 2>&1"
        );
    }

    private static string Tls(string file) => Path.Combine(ExampleSwarm.Secrets, "tls", file);
}
