using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The names that the documents tell clients to use, and certificates that change while a client writes.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class CertificateTests(DeployedCluster cluster)
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    private static readonly string[] s_pairs = ["etcd", "internal-client", "patroni", "postgresql", "pgbouncer", "haproxy"];

    [Fact]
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

    [LongFact]
    public async Task Certificates_renewed_by_hand_reach_every_component_while_a_client_writes()
    {
        string[] files = [.. s_pairs.SelectMany(static p => new[] { $"{p}.crt", $"{p}.key" })];
        string names = string.Join(", ", files.Select(static f => $"\"{f}\": \"renewed_{f}\""));
        const string Name = "\"name\": \"saasodoo-db-infra\",";
        using ArtifactsVariant original = ExampleSwarm.Variant();
        using ArtifactsVariant renewed = ExampleSwarm.Variant((Name, $"{Name} \"secrets\": {{ \"names\": {{ {names} }} }},"));
        string served = await ServedAsync();
        Assert.Equal(Issued(), served);
        Dictionary<string, byte[]> before = files.ToDictionary(Tls, static f => File.ReadAllBytes(Tls(f)));
        foreach (string file in before.Keys)
            File.Delete(file);
        await using MeasuringWriter writer = await MeasuringWriter.Start(cluster.ConnectionString(cluster.Topology.PgBouncer.Port));
        try
        {
            (await cluster.Swarm.Run(renewed, "setup", "--yes")).Succeeded();
            (await cluster.Swarm.Run(renewed, "deploy", "--yes")).Succeeded();
            await writer.WaitForRows(10, s_bound);
            string gap = FormattableString.Invariant(
                $"longest gap {writer.LongestGap.TotalSeconds:0.0} s, {writer.Failed} statements failed"
            );
            Measured.Note($"every certificate renewed, writes through the pool: {gap}, {writer.AcknowledgedIds.Count} rows acknowledged");
            Assert.NotEqual(served, await ServedAsync());
            Assert.Equal(Issued(), await ServedAsync());
            Assert.Equal(0, (await cluster.Swarm.Run(renewed, "plan")).ExitCode);
            (await cluster.Swarm.Run(renewed, "verify")).Succeeded();
        }
        finally
        {
            foreach ((string file, byte[] content) in before)
                File.WriteAllBytes(file, content);
            (await cluster.Swarm.Run(original, "deploy", "--yes")).Succeeded();
        }
        await writer.Stop();
        Assert.Empty(await writer.LostRows(cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort)));
        Assert.Equal(served, await ServedAsync());
    }

    [LongFact]
    public async Task All_certificates_are_renewed_while_a_client_writes()
    {
        await ReplaceAsync("every certificate renewed", ["renew"]);
    }

    [LongFact]
    public async Task The_authority_is_replaced_while_a_client_writes()
    {
        string before = await File.ReadAllTextAsync(Tls("ca.crt"), TestContext.Current.CancellationToken);
        // The client's connections read the file anew, as it is after each run.
        await ReplaceAsync("another authority", ["rotate-ca"], ["rotate-ca"]);
        string after = await File.ReadAllTextAsync(Tls("ca.crt"), TestContext.Current.CancellationToken);
        Assert.NotEqual(before, after);
        Assert.Equal(2, after.Split("BEGIN CERTIFICATE").Length);
    }

    [LongFact]
    public async Task A_deployment_renews_a_certificate_that_ends_soon()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        CertificateEnd.Set(Tls(""), "haproxy", days: 20);
        using SwarmClient swarm = await SwarmClient.ConnectAsync(cluster.Swarm.Lab.EngineOf("node1"), cancel);
        SwarmSecrets there = await SwarmSecrets.ReadAsync(swarm, cancel);
        string name = cluster.Topology.Secrets.Single(static s => s.Key == "haproxy.crt").Name,
            ending = Issued();
        await swarm.Api.Secrets.CreateAsync(
            new()
            {
                Name = there.NextName(name),
                Labels = there.NextLabels(name, null),
                Data = File.ReadAllBytes(Tls("haproxy.crt")),
            },
            cancel
        );
        (await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
        Assert.Equal(ending, await ServedAsync());

        Assert.Contains("step 1: renew certificates", (await cluster.Swarm.Deploy("plan")).Output, StringComparison.Ordinal);
        TestContext.Current.TestOutputHelper!.WriteLine((await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded().Output);

        Assert.NotEqual(ending, Issued());
        Assert.Equal(Issued(), await ServedAsync());
        (await cluster.Swarm.Deploy("plan")).Succeeded();
    }

    private async Task ReplaceAsync(string what, params string[][] runs)
    {
        string served = await ServedAsync();
        string pool = cluster.ConnectionString(cluster.Topology.PgBouncer.Port);
        await using MeasuringWriter writer = await MeasuringWriter.Start(pool);
        foreach (string[] run in runs)
            (await cluster.Swarm.Deploy(["certs", .. run, "--yes"])).Succeeded();
        await writer.WaitForRows(10, s_bound);
        await writer.Stop();
        string gap = FormattableString.Invariant($"longest gap {writer.LongestGap.TotalSeconds:0.0} s, {writer.Failed} statements failed");
        Measured.Note($"{what}, writes through the pool: {gap}, {writer.AcknowledgedIds.Count} rows acknowledged");
        Assert.Empty(await writer.LostRows(pool));
        Assert.NotEqual(served, await ServedAsync());
        Assert.Equal(Issued(), await ServedAsync());
        Assert.Equal(0, (await cluster.Swarm.Deploy("plan")).ExitCode);
        (await cluster.Swarm.Deploy("verify")).Succeeded();
        ShellResult shown = (await cluster.Swarm.Deploy("certs", "--json")).Succeeded();
        Assert.Contains(Path.GetFileName(Tls("pgbouncer.crt")), shown.Output, StringComparison.Ordinal);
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

    private static string Issued()
    {
        using X509Certificate2 issued = X509CertificateLoader.LoadCertificateFromFile(Tls("haproxy.crt"));
        return issued.GetCertHashString();
    }

    /// <summary>The fingerprint of what the first host's proxy shows at its page.</summary>
    private async Task<string> ServedAsync()
    {
        using TcpClient client = new();
        await client.ConnectAsync(cluster.Swarm.Lab.AddressOf("node1"), cluster.Topology.HAProxy.StatsPort);
        string print = "";
        await using SslStream stream = new(
            client.GetStream(),
            false,
            (_, certificate, _, _) =>
            {
                print = certificate?.GetCertHashString() ?? "";
                return print.Length > 0; // Whatever it is: the caller compares.
            }
        );
        await stream.AuthenticateAsClientAsync("haproxy");
        return print;
    }
}
