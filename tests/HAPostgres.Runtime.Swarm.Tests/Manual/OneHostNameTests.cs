using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster.Manual;

/// <summary>Runs the section "Drivers that take one host name" of docs/connecting.md on the template's cluster.</summary>
public sealed class OneHostNameTests : IDisposable
{
    private const string ManualPage = "connecting.md";
    private const string Name = "db.example.com";

    /// <summary>The longest acceptable downtime, in seconds. Without the timeout, the writers wait for minutes.</summary>
    private const double Objective = 10;

    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("hapostgres-node-");

    public void Dispose() => _work.Delete(recursive: true);

    [LongFact]
    public async Task Node_postgres_and_Knex_write_again_after_their_host_loses_power_as_the_leader_and_as_a_replica()
    {
        ClusterTests.SkipUnlessWanted();
        JsonNode manifest = TemplateManifest.Create();
        manifest["certificates"] = JsonNode.Parse($"{{{Page.CodeBlocks(ManualPage, "jsonc").Single()}}}")!["certificates"]!.DeepClone();
        await InstallPackages();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        (await swarm.Run(manifest.ToJsonString(), "up", "--yes")).Succeeded();
        (Lab lab, LabCluster cluster) = (swarm.Lab, new(swarm.Lab, swarm.Topology));
        await Sql.Execute(cluster.Login("shop", cluster.Topology.PgBouncer.Port), "CREATE TABLE orders (item text)");
        string lost = await cluster.LeaderHost();
        await using LabClient client = await LabClient.Add(lab, 1);
        NodeMachine outside = new(
            "outside the swarm",
            client.Network,
            CreateProject(Name, hosts: string.Concat(TemplateManifest.Hosts.Select(h => $"{lab.AddressOf(h)} {Name}\n")))
        );
        NodeMachine inside = new(
            "on the application network",
            await StartContainer(swarm, TemplateManifest.Hosts.First(h => h != lost)),
            CreateProject($"pgbouncer.{cluster.Topology.Name}.internal", hosts: "")
        );

        await LosePower("leader");
        await lab.StartEngine(lost);
        await cluster.WaitUntilHostsAreBack(LabCluster.Bound);
        await cluster.WaitUntilHealthy(LabCluster.Bound);
        Assert.NotEqual(lost, await cluster.LeaderHost());
        await LosePower("replica");

        async Task LosePower(string role)
        {
            using NodeWriter plain = new(outside, "pg", lab.AddressOf(lost)),
                knex = new(outside, "knex", lab.AddressOf(lost)),
                service = new(inside, "pg", await AddressOfPooler(swarm, lost));
            NodeWriter[] writers = [plain, knex, service];
            // These rounds outlast the timeout, which must not close a connection that is in use.
            await Task.WhenAll(writers.Select(static w => w.WaitForRounds(30)));
            Assert.All(writers, static w => Assert.Empty(w.Events("failed")));
            Assert.All(writers, static w => Assert.Equal([w.Address], w.Events("connected").Distinct()));

            await lab.KillEngine(lost);
            await Task.WhenAll(writers.Select(static w => w.WaitForRounds(10)));

            foreach (NodeWriter writer in writers)
            {
                string failures = string.Join("; ", writer.Events("failed"));
                TestContext.Current.TestOutputHelper!.WriteLine($"{writer.Name}, the {role}'s host: {writer.Downtime:F1} s ({failures})");
            }
            Assert.All(writers, static w => Assert.InRange(w.Downtime, 0, Objective));
        }
    }

    private async Task InstallPackages()
    {
        foreach (
            string file in Directory.GetFiles(Path.Combine(Repository.Root, "tests", "HAPostgres.Runtime.Swarm.Tests", "Manual", "node"))
        )
            File.Copy(file, Path.Combine(_work.FullName, Path.GetFileName(file)));
        string[] install = ["ci", "--prefix", _work.FullName, "--engine-strict", "--ignore-scripts", "--no-audit", "--no-fund"];
        (await Shell.Run("npm", install, LabCluster.Bound)).Succeeded();
    }

    /// <summary>Saves the manual's files, with the name that the application connects to.</summary>
    private string CreateProject(string name, string hosts)
    {
        string project = _work.CreateSubdirectory(name).FullName;
        string[] examples = Page.CodeBlocks(ManualPage, "js");
        File.WriteAllText($"{project}/pool.js", examples[0].Replace(Name, name, StringComparison.Ordinal));
        File.WriteAllText($"{project}/knex.js", examples[1]);
        File.WriteAllText($"{project}/hosts", hosts);
        // Docker's name server has this address in a container.
        File.WriteAllText($"{project}/resolv.conf", "nameserver 127.0.0.11\n");
        File.Copy($"{_work.FullName}/writer.js", $"{project}/writer.js");
        File.Copy($"{ExampleSwarm.Secrets}/tls/ca.crt", $"{project}/ca.crt");
        return project;
    }

    /// <summary>The lab has no image with Node.js, so the writer uses only the network of this container.</summary>
    /// <returns>The container's network namespace, as a file.</returns>
    private static async Task<string> StartContainer(ManifestSwarm swarm, string host)
    {
        string[] run = ["run", "--detach", $"--network={swarm.Topology.Networks.Application}", "--no-healthcheck", "--entrypoint=sleep"];
        string id = (await swarm.Lab.Docker(host, [.. run, swarm.Topology.Patroni.Image, "infinity"])).Succeeded().Output.Trim();
        // Docker reports process IDs of the host's namespace, so the process is found by its control group.
        ShellResult found = await Shell.Run(
            "sh",
            ["-c", $"grep --files-with-matches --no-messages {id} /proc/[0-9]*/cgroup"],
            LabCluster.Bound
        );
        return $"{Path.GetDirectoryName(found.Output.Trim())}/ns/net";
    }

    private static async Task<string> AddressOfPooler(ManifestSwarm swarm, string host)
    {
        string container = await swarm.Lab.Container(host, $"{swarm.Topology.Name}_pgbouncer");
        string format = $$$"""--format={{(index .NetworkSettings.Networks "{{{swarm.Topology.Networks.Application}}}").IPAddress}}""";
        return (await swarm.Lab.Docker(host, "inspect", format, container)).Succeeded().Output.Trim();
    }
}
