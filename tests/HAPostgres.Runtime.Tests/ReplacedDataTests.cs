using HAPostgres.InMemory;
using HAPostgres.Objects;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>No application writes into an empty database that stands in for one with data.</summary>
public class ReplacedDataTests
{
    [Fact]
    public void On_new_hosts_up_creates_no_role_and_no_database_before_the_restore() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            cluster.Repository.Info = BackupCluster.Info;
            (string[] Objects, string Target)? atRestore = null;
            cluster.Repository.During = job =>
            {
                if (job.Request is Recovery.RestoreData data)
                    atRestore = ([.. cluster.Catalog.RolesAndDatabases], data.Route.Target);
            };

            await cluster.Use(BackupCluster.Manifest).RunAsync("up --restore orders --name before_incident");

            Assert.Equal("before_incident", atRestore!.Value.Target);
            Assert.Empty(atRestore.Value.Objects);
            await cluster.AssertNoChangesAsync();
        });

    [Fact]
    public void Up_replaces_the_data_of_a_running_cluster_only_with_its_own_confirmation() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);

            await cluster.RefusesAsync("up --restore orders", "orders is running, and has 1 database");
            await cluster.RefusesAsync("up --name before_incident", "requires --restore");
            Assert.Empty(cluster.Repository.Done);

            await cluster.RunAsync("up --restore orders --confirm orders");
            Assert.StartsWith("restore", cluster.Repository.Done[0], StringComparison.Ordinal);
        });

    [Theory, InlineData("deploy"), InlineData("up")]
    public void A_database_that_has_disappeared_is_created_only_after_its_name_is_typed(string command) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            cluster.Catalog.LostObjects.Add(new(ItemKey.Database, "app", ""));

            Assert.Contains(
                "app was deployed, but no longer exists",
                await cluster.PlanTextAsync(cluster.Manifest),
                StringComparison.Ordinal
            );
            await cluster.RefusesAsync(command, "creates it without its data");
            await cluster.RefusesAsync($"{command} --confirm orders", "creates it without its data");
            Assert.NotEmpty(cluster.Catalog.LostObjects);

            await cluster.RunAsync($"{command} --confirm app");
            Assert.Empty(cluster.Catalog.LostObjects);
        });
}
