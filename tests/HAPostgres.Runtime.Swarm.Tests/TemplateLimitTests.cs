using System.Text.Json.Nodes;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>With the template's manifest, each port gives one address the 100 connections of a single server.</summary>
public sealed class TemplateLimitTests
{
    private const int Connections = 100;
    private const string Limit = "maxConnectionsPerSource";

    private static readonly int[] s_ports = [5000, 5001, 6432];

    /// <summary>The template's database, and 19 more. Each one has a role of the same name.</summary>
    private static readonly string[] s_databases = ["shop", .. Enumerable.Range(1, 19).Select(static n => $"tenant{n}")];

    [LongFact]
    public async Task One_address_gets_100_connections_on_each_port_with_1_or_20_databases_and_cannot_lock_out_others()
    {
        ClusterTests.SkipUnlessWanted();
        JsonNode manifest = TemplateManifest.Create();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        (await swarm.Run(manifest.ToJsonString(), "up", "--yes")).Succeeded();

        await KeepSessionsWhileDatabasesAreAdded(swarm, manifest);
        await UseAllPorts(swarm, s_databases[..1]);
        await UseAllPorts(swarm, s_databases);
        foreach ((int index, int port) in s_ports.Index())
        {
            // doctor also reports earlier rejections, so each port gets another address.
            await using LabClient greedy = await LabClient.Add(swarm.Lab, index + 1);
            await ServeOthersWhilePortIsFull(swarm, manifest, greedy, port);
        }
    }

    private static async Task KeepSessionsWhileDatabasesAreAdded(ManifestSwarm swarm, JsonNode manifest)
    {
        foreach (string name in s_databases[1..])
        {
            manifest["postgres"]!["roles"]!.AsArray().Add(new JsonObject { ["name"] = name });
            manifest["postgres"]!["databases"]!.AsArray().Add(new JsonObject { ["name"] = name, ["owner"] = name });
        }
        await UseAllPorts(swarm, s_databases[..1], async () =>
        {
            string[] containers = await Containers(swarm);
            Log((await swarm.Run(manifest.ToJsonString(), "deploy", "--yes")).Succeeded().Output);
            Assert.Equal(containers, await Containers(swarm));
        });
    }

    /// <summary>Holds the connections of all ports at the same time, through one host.</summary>
    /// <param name="meanwhile">Must not close any of the sessions.</param>
    private static async Task UseAllPorts(ManifestSwarm swarm, string[] databases, Func<Task>? meanwhile = null)
    {
        await using HeldSessions sessions = new();
        await sessions.Open(
            from port in s_ports
            from i in Enumerable.Range(0, Connections)
            select Login(swarm, "node1", port, databases[i % databases.Length])
        );
        HashSet<string> backends = await sessions.Backends();
        Assert.Equal(s_ports.Length * Connections, backends.Count);
        if (meanwhile is not null)
        {
            await meanwhile();
            Assert.Equal(backends, await sessions.Backends());
        }
    }

    /// <summary>The other address uses the same role and database as the greedy one.</summary>
    private static async Task ServeOthersWhilePortIsFull(ManifestSwarm swarm, JsonNode manifest, LabClient greedy, int port)
    {
        await using HeldSessions taken = new(),
            others = new();
        int[] counts = await Task.WhenAll(
            TemplateManifest.Hosts.Select(h => taken.OpenUntilRejected(greedy, Login(swarm, h, port, "shop")))
        );
        Log($"One address opened {string.Join(", ", counts)} connections on port {port}.");
        Assert.All(counts, static count => Assert.True(count >= Connections, $"A host accepted only {count} connections."));

        await others.Open(from host in TemplateManifest.Hosts from other in s_ports select Login(swarm, host, other, "shop"));
        ShellResult doctor = await swarm.Run(manifest.ToJsonString(), "doctor");

        Log(doctor.Output);
        ILookup<bool, string> lines = doctor.Output.Split('\n').ToLookup(static l => l.Contains(Limit, StringComparison.Ordinal));
        Assert.Contains(lines[true], line => line.Contains(greedy.Address, StringComparison.Ordinal));
        Assert.DoesNotContain(lines[false], static line => line.Contains(": problem: ", StringComparison.Ordinal));
    }

    private static string Login(ManifestSwarm swarm, string host, int port, string role) =>
        new NpgsqlConnectionStringBuilder(new LabCluster(swarm.Lab, swarm.Topology).Login(role, port))
        {
            Host = swarm.Lab.AddressOf(host),
            Port = port,
            Timeout = 15,
            CommandTimeout = 30,
        }.ConnectionString;

    private static async Task<string[]> Containers(ManifestSwarm swarm)
    {
        string[] list = ["ps", "--quiet", $"--filter=label=com.docker.stack.namespace={swarm.Topology.Name}"];
        ShellResult[] hosts = await Task.WhenAll(TemplateManifest.Hosts.Select(host => swarm.Lab.Docker(host, list)));
        string[] containers =
        [
            .. hosts.SelectMany(static h => h.Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)).Order(),
        ];
        Assert.NotEmpty(containers);
        return containers;
    }

    private static void Log(string text) => TestContext.Current.TestOutputHelper!.WriteLine(text);
}
