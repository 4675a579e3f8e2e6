using System.Text.Json;
using HAPostgres.InMemory;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Client;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>What commands report and refuse while a restore is unfinished, and how that state ends.</summary>
public class UnfinishedRestoreTests
{
    /// <summary>The first member's data is swapped, and the record does not say so yet.</summary>
    private const string Swapped = "create orders-restore-";

    /// <summary>The restored member is the leader.</summary>
    private const string Leading = "create orders-aside-";

    private static readonly string[] s_changing =
    [
        "setup --yes",
        "deploy --yes --maintenance-unseen --break-lock",
        "up --yes --maintenance-unseen",
        "switchover --yes",
        "failover --to patroni-b --confirm patroni-b",
        "restart --yes",
        "drain a --yes",
        "reload",
        "reinit patroni-c --confirm patroni-c",
        "pause --yes",
        "resume",
        "secrets rotate --yes",
        "certs renew --yes",
        "backup",
        "restore-point Q",
        "restore --discard --confirm orders",
        "promote",
        "demote",
        "drill --yes",
        "stop --yes",
        "start",
        "remove --yes",
    ];

    [Theory, InlineData(Swapped, true), InlineData(Leading, false)]
    public void Every_changing_command_is_refused_and_status_and_doctor_show_the_restore(string after, bool canAbandon) =>
        Killed(after, async cluster =>
        {
            Assert.Empty(
                CommandLine
                    .Commands.Where(static c => c.Guard.WhileUnfinished != WhileUnfinished.Allowed)
                    .Select(static c => c.Name)
                    .Except(s_changing.Select(static c => c.Split(' ')[0]))
            );
            // Takes over the lock of the killed command.
            await cluster.RefusesAsync(ExitCode.Failed, "is unfinished", StartCommand.Definition);
            string before = cluster.Picture();
            foreach (string[] line in s_changing.Select(static c => c.Split(' ')))
            {
                CommandDefinition command = CommandLine.Commands.Single(c => c.Name == line[0]);
                DeployException refused = await cluster.RefusesAsync(ExitCode.Failed, "to the restore point P", command, line[1..]);
                Assert.Contains("run 'restore' to finish it", refused.Remedy, StringComparison.Ordinal);
                Assert.Equal(canAbandon, refused.Remedy.Contains("'restore --abandon'", StringComparison.Ordinal));
            }
            using ClusterClient client = new(cluster.Open(cluster.Manifest));
            foreach (
                Func<Task> call in new Func<Task>[]
                {
                    () => client.SetupAsync(),
                    () => client.DeployAsync(),
                    () => client.SwitchoverAsync(),
                }
            )
                Assert.Contains("is unfinished", (await Assert.ThrowsAsync<DeployException>(call)).Message, StringComparison.Ordinal);
            Assert.Equal(before, cluster.Picture());

            JsonElement shown = (await cluster.RunAsync(StatusCommand.Definition)).Json.GetProperty("unfinished")[0];
            Assert.Equal(
                ("restore", canAbandon),
                (
                    shown.GetProperty("operation").GetString(),
                    shown.GetProperty("remedy").GetString()!.Contains("--abandon", StringComparison.Ordinal)
                )
            );
            using StringWriter text = new();
            using CommandContext context = cluster.Open(cluster.Manifest) with
            {
                Report = new Reporter(json: false, text, text, redirected: true),
            };
            await StatusCommand.RunAsync(context, CancellationToken.None);
            Assert.Contains("a restore of orders to the restore point P", text.ToString(), StringComparison.Ordinal);
            Assert.Equal("restore", (await DoctorAsync(cluster))[0].GetProperty("where").GetString());
        });

    [Fact]
    public void A_record_that_cannot_be_read_is_unknown() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            Assert.Equal(0, (await cluster.RunAsync(StatusCommand.Definition)).Json.GetProperty("unfinished").GetArrayLength());
            using CommandContext context = cluster.Open(cluster.Manifest);
            await new StoredList<object>(context, "journal").ChangeAsync(static _ => [new { Id = "1" }], CancellationToken.None);
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "may be unfinished", DeployCommand.Definition, "--maintenance-unseen");
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "may be unfinished", RestoreCommand.Definition, "--confirm", "orders");
            CommandAnswer status = await cluster.RunAsync(StatusCommand.Definition);
            Assert.Equal(JsonValueKind.Null, status.Json.GetProperty("unfinished").ValueKind);
            Assert.Contains(status.Strings("gaps"), static g =>
                g!.StartsWith("the record of unfinished operations", StringComparison.Ordinal)
            );
            Assert.Contains("the record of unfinished operations", $"{await DoctorAsync(cluster)}", StringComparison.Ordinal);
        });

    [Fact]
    public void Abandoning_needs_the_typed_name_and_precedes_a_restore_to_another_target() => Killed(Swapped, static async cluster =>
        {
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "will be abandoned", RestoreCommand.Definition, "--abandon", "--yes");
            await cluster.RefusesAsync(ExitCode.Failed, "cannot start", RestoreCommand.Definition, "--name", "Q", "--confirm", "orders");
            Assert.Equal(["restore a"], cluster.Repository.Done);
            await cluster.RunAsync(RestoreCommand.Definition, "--abandon", "--confirm", "orders");
            Assert.Equal(
                "the restore point Q",
                (await cluster.RunAsync(RestoreCommand.Definition, "--name", "Q", "--confirm", "orders")).Text("restored")
            );
        });

    [Fact]
    public void If_a_replacing_restore_fails_no_member_starts() => Killed(Leading, static async cluster =>
        {
            cluster.Repository.Faults["restore"] = "PostgreSQL did not recover";
            await cluster.RefusesAsync(ExitCode.Failed, "did not recover", RestoreCommand.Definition, "--name", "Q", "--confirm", "orders");
            cluster.Settle();
            Assert.Empty(cluster.Patroni.Running);
            await cluster.RefusesAsync(
                ExitCode.Failed,
                "cannot be abandoned",
                RestoreCommand.Definition,
                "--abandon",
                "--confirm",
                "orders"
            );
            cluster.Repository.Faults.Clear();
            CommandAnswer done = await cluster.RunAsync(RestoreCommand.Definition, "--member", "patroni-b", "--confirm", "orders");
            Assert.Equal(("the restore point Q", "patroni-b"), (done.Text("restored"), cluster.Patroni.Leader));
        });

    [Fact]
    public void If_the_record_was_deleted_a_failed_restore_starts_no_member() => Killed(Swapped, static async cluster =>
        {
            cluster.Swarm.Objects.RemoveConfig(
                cluster
                    .Swarm.Objects.ListConfigs()
                    .Single(static c => c.Spec!.Name!.StartsWith("orders_journal_", StringComparison.Ordinal))
                    .ID!
            );
            cluster.Repository.Faults["restore"] = "PostgreSQL did not recover";
            await cluster.RefusesAsync(
                ExitCode.Failed,
                "did not recover",
                RestoreCommand.Definition,
                "--member",
                "patroni-b",
                "--maintenance-unseen",
                "--confirm",
                "orders"
            );
            cluster.Settle();
            Assert.Empty(cluster.Patroni.Running);
        });

    [Fact]
    public void A_member_whose_host_is_down_stays_fenced_until_the_restore_is_finished() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.During = _ => cluster.Swarm.SetState("b", "down");
            await cluster.RefusesAsync(ExitCode.Failed, "orders.patroni=b", RestoreCommand.Definition, "--confirm", "orders");
            cluster.Repository.During = static _ => { };
            using (CommandContext context = cluster.Open(cluster.Manifest))
                Assert.True(
                    await ClusterGuard.RunAsync(
                        context,
                        InMemoryRun.Request("setup"),
                        static _ => Task.FromResult(true),
                        CancellationToken.None
                    )
                );
            cluster.Swarm.SetState("b", "ready");
            cluster.Settle();
            Assert.Equal(["patroni-a", "patroni-c"], cluster.Patroni.Running);
            await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");
            Assert.Equal(["restore a", "aside c", "aside b"], cluster.Repository.Done);
        });

    [Fact]
    public void Maintenance_mode_can_be_ended_and_all_data_can_be_removed() => Killed(Leading, static async cluster =>
        {
            cluster.Patroni.Paused = true;
            await cluster.RunAsync(ResumeCommand.Definition);
            Assert.False(cluster.Patroni.Paused);
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "deletion of all data", RemoveCommand.Definition, "--all-data");
        });

    [Fact]
    public void Up_with_restore_finishes_the_restore_without_a_deployment() => Killed(Swapped, static async cluster =>
        {
            await cluster.RunAsync(UpCommand.Definition, "--yes", "--restore", "orders");
            Assert.Equal(["restore a", "restore a", "aside b", "aside c", "archive-check c"], cluster.Repository.Done);
        });

    [Fact]
    public void A_restore_from_another_cluster_is_finished_only_from_that_cluster() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            await KillAsync(cluster, Swapped);
            UnfinishedOperation record = (await UnfinishedOperation.ReadAsync(context, CancellationToken.None))[0];
            (string name, string remedy, object? data) = (UnfinishedRestore.Of(record)! with { From = "stock" }).Checkpoint("orders");
            record = record with { Name = name, Remedy = remedy, Data = JsonSerializer.SerializeToElement(data) };
            await UnfinishedOperation.Journal(context).ChangeAsync(_ => [record], CancellationToken.None);
            DeployException refused = await cluster.RefusesAsync(
                ExitCode.Failed,
                "of stock",
                RestoreCommand.Definition,
                "--confirm",
                "orders"
            );
            Assert.Contains("'restore --to orders' for stock", refused.Remedy, StringComparison.Ordinal);
            RestoreWorkflow workflow = new(context, new("orders"), context with { Topology = context.Topology with { Name = "stock" } });
            Assert.Equal("stock", (await workflow.ObserveAsync(record, CancellationToken.None)).Restore.From);
        });

    [Fact]
    public void A_restore_that_has_lost_its_lock_starts_no_member() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            cluster.Repository.Faults["restore"] = "its service was removed";
            cluster.Once(before: true, "orders-restore-", () => cluster.Swarm.RemoveService("orders-deploy-lock"));
            await cluster.RefusesAsync(ExitCode.Failed, "was removed", RestoreCommand.Definition, "--confirm", "orders");
            cluster.Settle();
            Assert.Empty(cluster.Patroni.Running);
        });

    /// <summary>Runs <c>restore --name P</c> and kills it after the first change that starts with the given text.</summary>
    internal static async Task KillAsync(InMemoryCluster cluster, string after)
    {
        List<string> changes = cluster.Record();
        cluster.Swarm.BeforeChange = (_, _) =>
        {
            if (changes.Exists(c => c.StartsWith(after, StringComparison.Ordinal)))
                throw new HttpRequestException("Connection refused");
        };
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            cluster.RunAsync(RestoreCommand.Definition, "--name", "P", "--confirm", "orders")
        );
        cluster.Swarm.BeforeChange = static (_, _) => { };
    }

    private static void Killed(string after, Func<InMemoryCluster, Task> test) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            await KillAsync(cluster, after);
            await test(cluster);
        });

    private static async Task<JsonElement> DoctorAsync(InMemoryCluster cluster)
    {
        CommandAnswer doctor = await cluster.RunAsync(DoctorCommand.Definition);
        Assert.Equal(ExitCode.Failed, doctor.ExitCode);
        return doctor.Json;
    }
}
