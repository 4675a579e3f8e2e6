using System.Text.Json.Nodes;
using Xunit;
using static HAPostgres.Cluster.ImportLab;

namespace HAPostgres.Cluster;

public class InterruptedImportTests
{
    [LongFact]
    public async Task Redmine_is_imported_through_faults_and_then_upgraded_by_a_second_import()
    {
        ClusterTests.SkipUnlessWanted();
        await using ImportLab lab = new(await ManifestSwarm.Boot(3));
        await lab.SetUpAsync("shop", "redmine");
        // The limits of port 5000 derive from this, and the second import needs ten connections.
        lab.Manifest["postgres"]!["parameters"]!["max_connections"] = 150;
        await lab.FillAsync("shop", rows: 30_000);
        await UseRedmineAsync(lab, SourcePort, "1");
        await lab.SucceedAsync("up", "--yes");
        await using MeasuringWriter writer = await MeasuringWriter.Start(lab.Connect("shop", SourcePort, 6432));
        lab.Import("postgres", "shop", "redmine");

        await lab.Swarm.KillAt($"{lab.Manifest}", "start the import", ["deploy", "--yes"]);
        await lab.Swarm.KillAt(
            $"{lab.Manifest}",
            "copy shop",
            ["deploy", "--yes"],
            () => LabCluster.Until(async () => await lab.SourceAsync("postgres", "TABLE pg_replication_slots") != "", "no copy started")
        );
        await FailOverAsync(lab);
        Assert.Contains("The copy was restarted (1)", await lab.SucceedAsync("deploy", "--yes"), StringComparison.Ordinal);

        await UseRedmineAsync(lab, 6432, "1,2");
        await FailOverAsync(lab);
        await lab.DockerAsync("restart", "--time=0", "source");
        await lab.WaitForSourceAsync();
        await lab.DockerAsync("service", "update", "--force", "--quiet", "orders-import");
        await UseRedmineAsync(lab, 6432, "1,2,3");
        await lab.Swarm.KillAt($"{lab.Manifest}", "close the source", ["promote", .. Confirmed]);
        Assert.DoesNotContain("restarted (2)", await lab.SucceedAsync(["promote", .. Confirmed]), StringComparison.Ordinal);
        await lab.Swarm.KillAt($"{lab.Manifest}", "remove the import service", ["deploy", "--finish", .. Confirmed]);
        await lab.FinishAsync();
        await lab.AssertEqualAsync("shop");
        await lab.AssertEqualAsync("redmine");
        await writer.WaitForRows(5, TimeSpan.FromMinutes(1));
        await UseRedmineAsync(lab, 6432, "1,2,3,4");

        await UpgradeAsync(lab);
        await writer.Stop();
        Assert.StartsWith("18.", await BackupTests.Ask(lab.Connect("shop", 6442), "SHOW server_version"), StringComparison.Ordinal);
        Assert.Empty(await writer.LostRows(lab.Connect("shop", 6442)));
        await UseRedmineAsync(lab, 6442, "1,2,3,4,5");
    }

    /// <summary>Follows "Upgrade with a second cluster" in docs/importing.md.</summary>
    private static async Task UpgradeAsync(ImportLab lab)
    {
        lab.Manifest["postgres"]!["version"] = 18;
        lab.Manifest["importFrom"]!["port"] = 5000;
        await lab.Swarm.Lab.Load(lab.Image);
        string[] old = await File.ReadAllLinesAsync(Path.Combine(ExampleSwarm.Secrets, ".env"));
        var kept = old.Where(static line => line.Split('_')[0] == "ROLE" || line.Split('=')[0] == "POSTGRES_SUPERUSER_PASSWORD");
        WriteSecret("copy/.env", string.Join('\n', kept).Replace("POSTGRES_SUPERUSER", "HAPOSTGRES_IMPORT", StringComparison.Ordinal));
        foreach (string file in new[] { "ca.crt", "internal-client.crt", "internal-client.key" })
            WriteSecret(
                $"copy/tls/import_{file.Split('-')[^1]}",
                await File.ReadAllTextAsync(Path.Combine(ExampleSwarm.Secrets, "tls", file))
            );

        string manifest = UpgradeTests.SingleMember(JsonNode.Parse($"{lab.Manifest}")!);
        foreach (string command in new[] { "up", "promote", "deploy --finish --confirm copy", "plan" })
        {
            ShellResult result = await lab.Swarm.Run(
                manifest,
                [.. command.Split(' '), "--yes", "--secrets", $"{ExampleSwarm.Secrets}/copy"]
            );
            TestContext.Current.SendDiagnosticMessage(result.Succeeded().Output);
        }
    }

    /// <summary>Freezes the leader's container until another member has been promoted, and then kills it.</summary>
    private static async Task FailOverAsync(ImportLab lab)
    {
        Lab hosts = lab.Swarm.Lab;
        string leader = await lab.Swarm.LeaderHost(Hosts);
        string container = await hosts.Container(leader, $"orders_patroni-{leader}");
        (await hosts.Docker(leader, "pause", container)).Succeeded();
        await LabCluster.Until(() => AnotherAsync("SELECT NOT pg_is_in_recovery()"), "no member was promoted");
        (await hosts.Docker(leader, "rm", "--force", container)).Succeeded();
        await LabCluster.Until(
            () => AnotherAsync("SELECT count(*) = 2 FROM pg_stat_replication WHERE state = 'streaming'"),
            "the member did not rejoin"
        );

        async Task<bool> AnotherAsync(string query)
        {
            foreach (string host in Hosts.Where(h => h != leader))
            {
                if (
                    (await hosts.Docker(host, "exec", await hosts.Container(host, $"orders_patroni-{host}"), "psql", "-XAtc", query)).Output
                    == "t\n"
                )
                    return true;
            }
            return false;
        }
    }

    private static async Task UseRedmineAsync(ImportLab lab, int port, string issues)
    {
        string url = $"--env=DATABASE_URL=postgresql://redmine:{Password}@{lab.Address}:{port}/redmine";
        ShellResult result = await Shell.Run(
            "docker",
            ["run", "--rm", "--network=host", url, "hapostgres/test-redmine"],
            TimeSpan.FromMinutes(10)
        );
        Assert.Contains($"issues: {issues}\n", result.Succeeded().Output, StringComparison.Ordinal);
    }
}
