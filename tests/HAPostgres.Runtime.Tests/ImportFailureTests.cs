using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows.Deploy;
using Xunit;
using static HAPostgres.Runtime.Tests.ImportRun;
using static HAPostgres.Runtime.Tests.UpgradeRun;

namespace HAPostgres.Runtime.Tests;

[Trait("Category", "Slow")]
public class ImportFailureTests
{
    /// <summary>Each command is killed after each of its steps in turn, and then completed.</summary>
    [LongTheory, InlineData(true), InlineData(false)]
    public void A_command_that_is_killed_after_any_step_is_resumed(bool online) =>
        VirtualTime.Run(async clock =>
        {
            const string Promote = "promote --confirm orders";
            using InMemoryCluster cluster = await AfterAsync(clock);
            cluster.Import.Online = online;
            // Deploys the poolers, so that all later steps belong to the import.
            await cluster.RunAsync("deploy");
            foreach (int step in Enumerable.Range(1, 2))
            {
                await ResumeAsync(Rollback, step, "abandoned");
                await cluster.AssertEndedAsync("abandoned");
                await ResumeAsync("deploy", step, "ready");
            }
            foreach (int step in Enumerable.Range(1, online ? 4 : 5))
            {
                await ResumeAsync(Promote, step, "promoted");
                await ResumeAsync(Rollback, 1 + (step % 2), "ready");
            }
            await cluster.RunAsync(Promote);
            await ResumeAsync(Finish, online ? 1 : 2, "finished");
            await cluster.AssertEndedAsync("finished");

            async Task ResumeAsync(string line, int step, string phase)
            {
                await OperationContractTests.KillAsync(cluster, line, step);
                await cluster.RunAsync(line);
                Assert.Equal((line, step, phase, false), (line, step, cluster.Import.Phase, cluster.Import.Frozen));
            }
        });

    [Fact]
    public void The_service_gets_changed_options_but_one_of_an_earlier_release_is_kept_and_can_cut_over() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            cluster.Use(ImportManifest(Source.Replace("{", """{ "allowUnencrypted": true,""", StringComparison.Ordinal)));
            await cluster.RunAsync("deploy");
            SwarmService service = cluster.Swarm.Inspect(Service);
            TaskSpec task = service.Spec!.TaskTemplate!;
            Assert.Contains("\"allow_unencrypted\":true", AgentProtocol.RequestIn(task.ContainerSpec!.Env!), StringComparison.Ordinal);
            Assert.Equal(4L << 30, task.Resources!.Limits!.MemoryBytes);

            task.ContainerSpec.Env = [EarlierVariable(task.ContainerSpec.Env!)];
            using CommandContext context = cluster.Open(cluster.Manifest);
            await context.Swarm.Api.Swarm.UpdateServiceAsync(
                service.ID!,
                new() { Service = service.Spec, Version = (long)service.Version!.Index! }
            );
            await Task.Delay(TimeSpan.FromMinutes(1), clock);
            await cluster.RunAsync("deploy");
            Assert.Equal(service.ID, cluster.Swarm.Inspect(Service).ID);
            await cluster.SaysAsync("promote", "orders accepts writes");
        });

    /// <summary>The settings with the fields that release aade93c3 wrote.</summary>
    private static string EarlierVariable(IEnumerable<string> environment)
    {
        JsonElement now = JsonElement.Parse(AgentProtocol.RequestIn(environment)).GetProperty("arguments").GetProperty("settings");
        var settings = Only(now, "id host port user version members member_port superuser reserved_roles declared_roles logical_wal");
        settings["databases"] = now.GetProperty("databases")
            .EnumerateArray()
            .Select(static d => Only(d, "name source_name owner encoding locale connection_limit options"));
        return $"HAPG_IMPORT={JsonSerializer.Serialize(settings)}";

        static Dictionary<string, object> Only(JsonElement json, string names) =>
            names.Split(' ').ToDictionary(static name => name, object (name) => json.GetProperty(name));
    }

    [Fact]
    public void A_stalled_or_failed_copy_is_reported_and_repeated() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            cluster.Import.Problem = "no route to host";
            await cluster.FailsAsync("deploy", "The copy is not progressing: no route to host");
            (cluster.Import.Problem, cluster.Import.CopyFailure) = (null, "disk full");
            await cluster.RefusesAsync("promote", "copied 512 MB of about 1024 MB");
            await cluster.FailsAsync("deploy", "The copy failed: disk full");
            cluster.Import.CopyFailure = null;
            await cluster.SaysAsync("deploy", "copied in 30.0 s");
        });

    [Fact]
    public void Deploy_replaces_an_unresponsive_service_but_not_after_one_failed_read() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            string? first = cluster.Swarm.Inspect(Service).ID;
            cluster.Import.Ignores = static request => request == "status";
            await cluster.RunAsync("deploy");
            Assert.Equal(first, cluster.Swarm.Inspect(Service).ID);

            cluster.Import.Ignores = _ => cluster.Swarm.Inspect(Service).ID == first;
            await cluster.RefusesAsync("promote", "its progress is unknown");
            await cluster.RunAsync("deploy");
            await cluster.RunAsync("promote");
            Assert.Equal(["start", "roles", "verify", "promote"], cluster.Import.Done);
        });

    [Fact]
    public void An_assumption_about_the_cutover_is_checked_when_the_service_is_back() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            await OperationContractTests.KillAsync(cluster, "promote", step: 1);
            await FailsWithoutServiceAsync($"{Finish} --unchecked", "cannot be finished before the cutover");
            await FailsWithoutServiceAsync(Rollback, "The cutover has not happened");
            await cluster.RefusesAsync(Finish, "Run 'promote' to continue");

            // The service completes a cutover after the rollback has read its phase.
            cluster.Import.Ignores = request =>
            {
                if (request == "abandon")
                    cluster.Import.Phase = "promoted";
                return false;
            };
            await cluster.FailsAsync($"{Rollback} --unchecked", "cannot be abandoned");
            await cluster.RunAsync("promote");

            cluster.Import.Reversible = false;
            await cluster.RefusesAsync(Rollback, "does not permit replicated writes");
            await FailsWithoutServiceAsync(Rollback, "does not permit replicated writes");
            Assert.Equal("promoted", cluster.Import.Phase);

            Task FailsWithoutServiceAsync(string line, string words)
            {
                cluster.Swarm.RemoveService(Service);
                return cluster.FailsAsync(line, words);
            }
        });

    [Fact]
    public void A_rollback_that_is_resumed_after_its_switch_neither_compares_nor_discards_the_copy() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy", "promote");
            await OperationContractTests.KillAsync(cluster, Rollback, step: 2);
            cluster.Import.Phase = "failed";
            cluster.Import.Done.Clear();
            await cluster.RunAsync(Rollback);
            Assert.Equal(["return"], cluster.Import.Done);
        });

    [Fact]
    public void Without_the_source_an_import_ends_only_with_unchecked() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            cluster.Import.Problem = "no route to host";
            await cluster.RefusesAsync(Rollback, "may have the only copy");
            await cluster.RunAsync($"{Rollback} --unchecked");
            await cluster.AssertEndedAsync("abandoned");

            cluster.Import.Problem = null;
            await cluster.RunAsync("deploy");
            await cluster.RunAsync("promote");
            cluster.Import.Problem = cluster.Import.Faults["verify"] = cluster.Import.Faults["finish"] = "no route to host";
            await cluster.FailsAsync(Rollback, "no route to host");
            await cluster.FailsAsync(Finish, "add --unchecked");
            await cluster.RefusesAsync(Rollback, "Run 'deploy --finish' to continue");
            cluster.SetPassword(null);
            await cluster.SaysAsync($"{Finish} --unchecked", "Clean up manually");
            await cluster.AssertEndedAsync("promoted");
            await cluster.AssertNoChangesAsync();
        });

    [Fact]
    public void A_rollback_reverts_an_unfinished_deployment_and_keeps_the_import() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            await cluster.InterruptAsync(
                ImportManifest(Source + """ "pgbouncer": { "maxUserConnections": 30 }, """),
                "update orders_pgbouncer"
            );
            await cluster.RunAsync(Rollback);
            Assert.Equal("ready", cluster.Import.Phase);
            await cluster.Use(ImportManifest()).AssertNoChangesAsync();
        });

    [Fact]
    public void A_removal_from_an_imported_database_is_refused_until_the_import_is_finished() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy", "promote");
            using CommandContext before = cluster.Open(cluster.Manifest);
            using CommandContext after = cluster.Open(
                ImportManifest().Replace(""", "connectionLimit": 120""", "", StringComparison.Ordinal)
            );
            await cluster.RefusesAsync("deploy", "cannot be removed from a database during its import");
            await Assert.ThrowsAsync<DeployException>(() => ObjectUpdate.PendingAsync(after, [before.Topology], CancellationToken.None));
            await cluster.RunAsync(Finish);
            Assert.Empty((await ObjectUpdate.PendingAsync(after, [before.Topology], CancellationToken.None)).Summary);
        });

    [Fact]
    public void The_credentials_of_a_killed_plan_are_removed_with_its_job() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            List<string> changes = cluster.Record();
            cluster.Swarm.BeforeChange = (_, _) =>
            {
                if (changes.Exists(static c => c.StartsWith("create orders-examine-", StringComparison.Ordinal)))
                    throw new HttpRequestException("Connection refused");
            };
            await Assert.ThrowsAsync<HttpRequestException>(() => PlanAsync(cluster));
            cluster.Swarm.BeforeChange = static (_, _) => { };
            Assert.Contains(cluster.Swarm.Names, static n => n.Contains(Service, StringComparison.Ordinal));

            await Task.Delay(TimeSpan.FromHours(1), clock, CancellationToken.None);
            await cluster.Use(ImportManifest(source: "")).RunAsync("deploy");
            await cluster.AssertEndedAsync("new");
        });

    [Fact]
    public void Remove_finds_the_import_service_if_the_journal_is_unreadable() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            using CommandContext context = cluster.Open(cluster.Manifest);
            await new StoredList<object>(context, "journal").ChangeAsync(static _ => ["corrupt"], CancellationToken.None);
            await cluster.FailsAsync("remove --all-data", "The import service is running");
            await new StoredList<object>(context, "journal").ChangeAsync(static _ => [], CancellationToken.None);
            await cluster.RemoveAsync(cluster.Manifest);
            Assert.Equal(["network host", "network none"], cluster.Swarm.Names);
        });

    [Fact]
    public void A_cluster_whose_import_service_does_not_work_can_be_removed_with_all_data() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy", "stop --confirm orders");
            cluster.Import.Problem = "the cluster has no leader";
            await cluster.RefusesAsync("remove", "cannot run: an import");
            await cluster.RefusesAsync("remove --all-data", "not confirmed");
            await cluster.RemoveAsync(cluster.Manifest);
            Assert.Equal(["network host", "network none"], cluster.Swarm.Names);
        });
}
