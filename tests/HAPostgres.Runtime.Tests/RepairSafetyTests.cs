using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Objects;
using HAPostgres.Runtime.Commands;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What a repair must announce, record or leave alone.</summary>
public class RepairSafetyTests
{
    [Fact]
    public void Nothing_is_repaired_in_maintenance_mode() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Roles.Replay("replicator", "other");
            cluster.Patroni.Paused = true;

            await cluster.RefusesAsync(ExitCode.Failed, "is in maintenance mode", DeployCommand.Definition, "--yes");

            Assert.Equal("other", cluster.Roles.Passwords["replicator"]);
        });

    [Fact]
    public void All_four_commands_show_the_same_finding_and_its_repair_is_the_first_step() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Catalog.LostObjects.Add(InternalObjects.Of(Example.Topology).Last().Key);
            cluster.Open(InMemoryRun.Reloads).Dispose();

            JsonElement finding = (await cluster.RunAsync(DoctorCommand.Definition)).Json[0];
            CommandAnswer verify = await cluster.RunAsync(VerifyCommand.Definition);
            using var context = cluster.Open(cluster.Manifest);
            var plan = await PlanCommand.MakeAsync(context, CancellationToken.None);
            CommandAnswer deploy = await cluster.RunAsync(DeployCommand.Definition, "--yes");

            Assert.Equal("internal-objects", finding.GetProperty("id").GetString());
            Assert.All([$"{verify.Json}".Replace("\\u0027", "'"), plan.Notes[0], deploy.Said], text =>
                Assert.Contains($"{finding.GetProperty("what")}", text, StringComparison.Ordinal)
            );
            Assert.Equal(
                ["objects", "record", "configure", "complete"],
                deploy.Json.GetProperty("steps").EnumerateArray().Select(static s => $"{s.GetProperty("kind")}")
            );
            Assert.Empty(cluster.Catalog.LostObjects);
        });

    [Fact]
    public void The_plan_warns_before_it_reinstates_a_password() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string leaked = cluster.Roles.Passwords["replicator"];
            cluster.Roles.Replay("replicator", "other");
            using var context = cluster.Open(cluster.Manifest);

            string note = (await PlanCommand.MakeAsync(context, CancellationToken.None)).Notes[0];

            Assert.Contains("reinstates the previous password of replicator", note, StringComparison.Ordinal);
            cluster.Swarm.AfterChange = (_, _) => Assert.DoesNotContain("trust", $"{cluster.Patroni.Dynamic}", StringComparison.Ordinal);
            await RepairTests.RunAsync(cluster, "deploy");
            cluster.Swarm.AfterChange = static (_, _) => { };
            await RepairTests.RunAsync(cluster, note.Split('\'')[1]);
            Assert.NotEqual(leaked, cluster.Roles.Passwords["replicator"]);
        });

    [Fact]
    public void Access_that_an_interrupted_repair_has_opened_is_in_the_journal() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            string settings = $"{cluster.Patroni.Dynamic}";
            cluster.Roles.Replay("postgres", "other");
            cluster.Once(before: false, "orders-passwords", () => cluster.Patroni.Silent.UnionWith(CommandRun.Members));
            await Assert.ThrowsAsync<DeployException>(() => RepairTests.RunAsync(cluster, "deploy"));
            cluster.Patroni.Silent.Clear();
            Assert.Contains("trust", $"{cluster.Patroni.Dynamic}", StringComparison.Ordinal);

            Assert.Contains("by certificate alone", $"{(await cluster.RunAsync(StatusCommand.Definition)).Json}", StringComparison.Ordinal);
            await RepairTests.FollowAdviceAsync(cluster, "by certificate alone", "deploy");

            Assert.Equal(settings, $"{cluster.Patroni.Dynamic}");
        });

    [Theory, InlineData("deploy", false), InlineData("up", false), InlineData("deploy", true)]
    public void A_directory_whose_disk_may_be_unmounted_is_rebuilt_only_with_a_typed_confirmation(string command, bool mounted) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Hosts.HasDataDisks = mounted;
            cluster.Hosts.RemoveDirectory("patroni-c");
            cluster.Patroni.Broken.Add("patroni-c");
            cluster.Once(before: false, "orders-prepare", cluster.Patroni.Broken.Clear);
            if (!mounted)
            {
                DeployException error = await Assert.ThrowsAsync<DeployException>(() => RepairTests.RunAsync(cluster, command));
                Assert.Equal((ExitCode.NotConfirmed, false), (error.ExitCode, cluster.Hosts.HasDirectory("patroni-c")));
            }

            await RepairTests.RunAsync(cluster, mounted ? command : $"{command} --confirm patroni-c");

            Assert.True(cluster.Hosts.HasDirectory("patroni-c") && cluster.Patroni.Runs("patroni-c"));
        });

    [Fact]
    public void A_first_deployment_that_has_failed_twice_gets_its_corrected_bootstrap_files() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            await cluster.SetupAsync(InMemoryRun.Manifest);
            cluster.Patroni.Broken.UnionWith(CommandRun.Members);
            cluster.Record.HasEarlierImage = true;
            cluster.Record.Lose();
            foreach (string manifest in (string[])[InMemoryRun.Shrinks, InMemoryRun.Reloads])
                await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(manifest));
            cluster.Swarm.AfterChange = (_, service) => cluster.Patroni.Broken.Remove(service.Replace("orders_", ""));

            await cluster.DeployAsync(InMemoryRun.Manifest);

            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });
}
