using System.Text;
using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using Xunit;
using static HAPostgres.Runtime.Tests.ImportRun;
using static HAPostgres.Runtime.Tests.UpgradeRun;

namespace HAPostgres.Runtime.Tests;

public class ImportTests
{
    [Fact]
    public void Plan_describes_the_import_and_leaves_nothing_behind() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            cluster.Import.Online = false;
            string before = cluster.Picture();

            string text = await TextAsync(cluster, "plan");

            Assert.Contains("+ database shop import from old.example: 12 tables", text, StringComparison.Ordinal);
            Assert.Contains("A publication is created at the source.", text, StringComparison.Ordinal);
            Assert.Contains("An online import is not possible: wal_level is replica.", text, StringComparison.Ordinal);
            Assert.Contains("copy shop from postgres@old.example:5432", text, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());
        });

    [Fact]
    public void The_poolers_reach_only_the_imported_database_through_the_import_name()
    {
        RenderedManifest rendered = RenderedManifest.Of(ImportManifest());
        string[] lines = File.ReadAllLines(rendered.Artifacts.File("pgbouncer/pgbouncer.ini"));

        string line = Assert.Single(lines, static l => l.Contains("host=import.", StringComparison.Ordinal));
        Assert.StartsWith($"shop = host=import.{rendered.Topology.Domain} port=5432 ", line, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_check_changes_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            await cluster.RefusesAsync("promote", "No import is in progress");
            await cluster.RefusesAsync("up --restore orders", "cannot be combined with an import");
            cluster.Import.FreeBytes = 1L << 30;
            await cluster.RefusesAsync("deploy", "needs 2048 MB for data and WAL on the disk of patroni-a, but 1024 MB are free");
            cluster.Import.Obstacles = ["shop is not empty."];
            await cluster.RefusesAsync("deploy", "shop is not empty.");
            cluster.SetPassword("another-password");
            await cluster.RefusesAsync("deploy", "password authentication failed");
            cluster.SetPassword(null);
            await cluster.RefusesAsync("deploy", "Set HAPOSTGRES_IMPORT_PASSWORD");
            await cluster.Swarm.CreateAsync(new() { Name = Service, TaskTemplate = new() }, CancellationToken.None);
            await cluster.RefusesAsync("deploy", "orders-import, which is in use");
        });

    [Fact]
    public void Up_imports_into_a_new_cluster_and_defers_the_connection_limit_and_SQL_files() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            cluster.Use(ImportManifest().Replace("120", """120, "sqlFiles": ["a.sql"]""", StringComparison.Ordinal));
            cluster.SetPassword(InMemoryImport.Password);
            Assert.Contains(
                "the source of the import: it can be examined only",
                await TextAsync(cluster, "plan"),
                StringComparison.Ordinal
            );

            await cluster.SaysAsync("up", "Run 'promote' to cut over");
            await cluster.AssertNoChangesAsync();
            List<string> changes = cluster.Record();
            await cluster.RunAsync("deploy");
            await cluster.RunAsync("promote");
            Assert.DoesNotContain(changes, static c => c.StartsWith("create orders-objects-", StringComparison.Ordinal));
            Assert.Empty(cluster.Catalog.SqlFiles);

            await cluster.RunAsync(Finish);
            Assert.Equal("a.sql", Assert.Single(cluster.Catalog.SqlFiles).File);
        });

    [Fact]
    public void An_import_follows_its_dry_runs_and_neither_updates_a_member_nor_reveals_the_password() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            HashSet<string> visible = [];
            cluster.Swarm.AfterChange = (call, name) =>
                visible.Add(
                    call switch
                    {
                        "create" or "update" => JsonSerializer.Serialize(cluster.Swarm.Inspect(name)),
                        "create secret" => JsonSerializer.Serialize(cluster.Swarm.Objects.ListSecrets()[^1]),
                        "create config" when cluster.Swarm.Objects.ListConfigs()[^1].Spec is { } config => JsonSerializer.Serialize(
                            config.Labels
                        ) + Encoding.UTF8.GetString([.. config.Data!]),
                        _ => name,
                    }
                );
            List<string> changes = cluster.Record();

            foreach (string line in new[] { "deploy", "promote", Rollback, "promote", Finish })
            {
                (string, int) before = (OperationContractTests.Picture(cluster), cluster.Import.Done.Count);
                CommandAnswer preview = await cluster.RunAsync($"{line} --dry-run");
                Assert.Equal(before, (OperationContractTests.Picture(cluster), cluster.Import.Done.Count));
                CommandAnswer run = await cluster.RunAsync($"{line} --verbose");
                Assert.Equal($"{preview.Json.GetProperty("steps")}", $"{run.Json.GetProperty("steps")}");
                visible.Add($"{preview} {run}");
            }

            Assert.Equal("start roles verify promote verify return roles verify promote finish", string.Join(' ', cluster.Import.Done));
            await cluster.AssertEndedAsync("finished");
            await cluster.AssertNoChangesAsync();
            await cluster.Use(ImportManifest(source: "")).RunAsync("deploy");
            await cluster.AssertNoChangesAsync();
            Assert.Equal(
                ["update orders_pgbouncer"],
                changes.Where(static c => c.StartsWith("update orders_", StringComparison.Ordinal)).Distinct()
            );
            Assert.DoesNotContain(visible, static v => v.Contains(InMemoryImport.Password, StringComparison.Ordinal));
        });

    [Fact]
    public void Status_shows_the_progress_or_that_it_is_unknown() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            JsonElement import = (await cluster.RunAsync("status")).Json.GetProperty("import");
            Assert.Equal(("ready", 64), (import.GetProperty("phase").GetString(), import.GetProperty("lagBytes").GetInt32()));
            Assert.Contains(
                "the source accepts writes, and the lag is 0.5 s",
                await TextAsync(cluster, "status"),
                StringComparison.Ordinal
            );

            cluster.Import.Ignores = static _ => true;
            Assert.Equal(JsonValueKind.Null, (await cluster.RunAsync("status")).Json.GetProperty("import").ValueKind);
            Assert.Contains("the progress of the import", await TextAsync(cluster, "status"), StringComparison.Ordinal);
            Assert.Contains("no changes found, but part", await TextAsync(cluster, "plan"), StringComparison.Ordinal);
        });

    [Fact]
    public void Applications_are_told_to_use_the_poolers_only_while_the_relay_works() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            cluster.Import.RelayProblem = "no pg_hba.conf entry";
            await cluster.SaysAsync("deploy", "THE RELAY FAILS");
            Assert.Contains("no pg_hba.conf entry", await TextAsync(cluster, "status"), StringComparison.Ordinal);
            cluster.Import.RelayProblem = null;
            Assert.Contains("applications can use the poolers", await TextAsync(cluster, "status"), StringComparison.Ordinal);
        });

    [Fact]
    public void A_rollback_before_the_cutover_abandons_the_import_and_deploy_starts_another() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            await cluster.RefusesAsync("deploy --rollback", "will be deleted");
            await cluster.RunAsync(Rollback);
            await cluster.AssertEndedAsync("abandoned");
            await cluster.RunAsync("deploy");
            Assert.Equal("ready", cluster.Import.Phase);
        });

    [Fact]
    public void An_offline_cutover_needs_the_typed_name_and_reopens_the_source_after_a_failure() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            cluster.Import.Online = false;
            await cluster.RunAsync("deploy");
            await cluster.RefusesAsync("promote", "unavailable for more than 30 s");
            cluster.Import.Faults["verify"] = "the checksums differ";
            await cluster.FailsAsync("promote --confirm orders", "the checksums differ");
            Assert.False(cluster.Import.Frozen);

            cluster.Import.Faults.Clear();
            await cluster.SaysAsync("promote --confirm orders", "orders accepts writes");
            Assert.Equal("start roles freeze roles thaw roles freeze roles verify promote", string.Join(' ', cluster.Import.Done));
        });

    [Fact]
    public void Conflicting_commands_and_edits_are_refused_but_the_cluster_can_be_stopped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            foreach (string line in new[] { "remove", "remove --all-data", "restore", "secrets rotate", "certs renew", "demote", Finish })
                await cluster.RefusesAsync(line, "cannot run: an import of shop");
            foreach (string line in new[] { "deploy", "promote", Rollback })
                await cluster.Use(ImportManifest(source: "")).RefusesAsync(line, "Restore importFrom");
            string upgrade = ImportManifest(postgres: """ "version": 18, """);
            await cluster.Use(upgrade).RefusesAsync(Upgrade, "An upgrade cannot start: an import");
            await cluster.RefusesAsync("promote", "A major upgrade must wait");

            await cluster.Use(ImportManifest()).RunAsync("stop --confirm orders");
            await cluster.RefusesAsync("promote", "Run 'start'");
            await cluster.RunAsync("start");
            await cluster.SaysAsync("promote", "after a pause of 0.25 s");

            List<string> changes = cluster.Record();
            await cluster.Use(upgrade).SaysAsync(Finish, "Run 'deploy' to start the major upgrade");
            await cluster.AssertEndedAsync("finished");
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_", StringComparison.Ordinal));
        });

    private static async Task<string> TextAsync(InMemoryCluster cluster, string command)
    {
        using StringWriter text = new();
        using CommandContext context = cluster.Open(cluster.Manifest) with
        {
            Report = new Reporter(json: false, text, text, redirected: true),
        };
        await CommandLine.Commands.Single(c => c.Name == command).Work(context, CommandRun.Parse(command), CancellationToken.None);
        return text.ToString();
    }
}
