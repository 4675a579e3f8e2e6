using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Members;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;
using static HAPostgres.Runtime.Tests.BackupCluster;

namespace HAPostgres.Runtime.Tests;

public class RestoreCommandTests
{
    [Fact]
    public void The_leaders_data_is_restored_while_nobody_runs_and_the_others_copy_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string leader = cluster.Patroni.Leader!;
            List<string> running = [];
            Recovery.Route? asked = null;
            cluster.Repository.During = job =>
            {
                running.Add($"{job.Purpose}: {string.Join(' ', cluster.Patroni.Running)}");
                if (job.Request is Recovery.RestoreData data)
                    asked = data.Route;
            };

            CommandAnswer answer = await cluster.RunAsync(
                RestoreCommand.Definition,
                "--time",
                "2026-11-30 10:41:59+00",
                "--confirm",
                "orders"
            );

            Assert.Equal(ExitCode.Success, answer.ExitCode);
            Assert.Equal(["restore: ", $"aside: {leader}", $"aside: {leader}"], running);
            Assert.Equal($"restore {leader[^1..]}", cluster.Repository.Done[0]);
            // As it was decided before anything stopped.
            Assert.Equal(new(1, Label, 2, "000000030000000000000006", 3, "time", "2026-11-30 10:41:59.000000+00"), asked);
            Assert.Equal(leader, cluster.Patroni.Leader);
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            // What Patroni remembers of the time after the target would hold the restored member back.
            Assert.Equal(
                ["leader", "status", "sync", "failover", "failsafe", "initialize"],
                cluster.Etcd!.DeletedKeys.Select(static k => k["/service/orders/".Length..])
            );
        });

    [Fact]
    public void The_leader_stops_last_even_if_another_member_is_restored() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            List<string> changes = cluster.Record();
            await cluster.RunAsync(RestoreCommand.Definition, "--member", "patroni-b", "--confirm", "orders");
            Assert.Equal(
                ["update orders_patroni-b", "update orders_patroni-c", "update orders_patroni-a"],
                changes.Where(static c => c.StartsWith("update orders_patroni", StringComparison.Ordinal)).Distinct()
            );
        });

    /// <summary>Swarm forgets a stopping task at the next update of its service, so a later wait would end too early.</summary>
    [Fact]
    public void A_member_is_fenced_only_after_its_container_has_stopped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            using CommandContext context = cluster.Open(cluster.Manifest);
            cluster.Swarm.StopTime = TimeSpan.FromSeconds(40);
            List<bool> runningAtFence = [];
            cluster.Swarm.AfterChange = (_, service) =>
            {
                if (MemberServices.Of(context.Topology, cluster.Swarm.Inspect(service)) is { IsFenced: true })
                    runningAtFence.Add(cluster.Swarm.HasContainer(service));
            };
            var members = await MemberFence.MembersAsync(context, CancellationToken.None);

            await new SharedSteps(context).StopMembers(members, cluster.Patroni.Leader).Run(CancellationToken.None);

            Assert.Equal([false, false, false], runningAtFence);
        });

    /// <summary>That release scaled the members to 0 and recorded nothing.</summary>
    [Fact]
    public void A_restore_that_c8723b09_left_unfinished_is_completed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            using CommandContext context = cluster.Open(Manifest);
            foreach (string member in CommandRun.Members)
                await ServiceScale.SetAsync(context, $"orders_{member}", 0, CancellationToken.None);
            cluster.Settle();
            await cluster.RunAsync(RestoreCommand.Definition, "--member", "patroni-a", "--maintenance-unseen", "--confirm", "orders");
            Assert.Equal(["restore a", "aside b", "aside c"], cluster.Repository.Done);
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });

    [Fact]
    public void The_guard_of_the_origin_accepts_a_dry_run() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            using CommandContext context = cluster.Open(Manifest);
            string[] arguments = ["--to", context.Artifacts.FullPath, "--dry-run"];
            await cluster.RefusesAsync(ExitCode.BadUsage, "artifacts of orders itself", RestoreCommand.Definition, arguments);
        });

    /// <summary>Swarm says "running" of its task for a day.</summary>
    [LongFact]
    public void A_restore_whose_host_is_lost_ends_and_the_other_members_go_on() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string lost = cluster.Patroni.Leader!;
            cluster.Repository.During = job =>
            {
                if (job.Purpose == "restore")
                    cluster.Swarm.SetState(lost[^1..], "down");
            };
            DateTimeOffset begin = clock.GetUtcNow();
            await cluster.RefusesAsync(ExitCode.Failed, "down for 10 min", RestoreCommand.Definition, "--confirm", "orders");
            Assert.InRange(clock.GetUtcNow() - begin, TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(12));
            await clock.PassAsync(TimeSpan.FromSeconds(20));
            cluster.Settle();
            Assert.Equal(CommandRun.Members.Where(m => m != lost), cluster.Patroni.Running);
        });

    /// <summary>Until then the previous data is the only one that is known to work.</summary>
    [Fact]
    public void Other_members_keep_their_data_until_the_restored_one_leads() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string leader = cluster.Patroni.Leader!;
            cluster.Repository.During = job =>
            {
                if (job.Purpose == "restore")
                    cluster.Patroni.Broken.Add(leader);
            };
            await cluster.RefusesAsync(
                ExitCode.TimedOut,
                $"{leader} has not become the leader",
                RestoreCommand.Definition,
                "--confirm",
                "orders"
            );
            Assert.Equal([$"restore {leader[^1..]}"], cluster.Repository.Done);
        });

    [Theory]
    [InlineData(null)]
    [InlineData("order")]
    [InlineData("orders ")]
    public void Another_cluster_gets_the_data_after_its_own_name_was_typed(string? typed) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            Recovery.Route? asked = null;
            cluster.Repository.During = job => asked = job.Request is Recovery.RestoreData data ? data.Route : asked;
            using CommandContext origin = cluster.Open(Manifest),
                copy =
                    cluster.Open(Manifest) with
                    {
                        Report = new Reporter(json: true, TextWriter.Null, TextWriter.Null, redirected: true),
                    };
            Task<Outcome<RestoreState>> restore = new WorkflowRunner(copy).RunAsync(
                new RestoreWorkflow(copy, new(typed), origin),
                TestContext.Current.CancellationToken
            );
            if (typed?.Trim() == "orders")
            {
                Assert.Equal("archive into backup-c", (await restore).Steps[^1].Title);
                // The copy's own archive has a fourth timeline, and that of the cluster that was backed up three.
                Assert.Equal(4, asked?.LastTimeline);
                return;
            }
            Assert.Equal(ExitCode.NotConfirmed, (await Assert.ThrowsAsync<DeployException>(() => restore)).ExitCode);
            Assert.Empty(cluster.Repository.Done);
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });

    [Fact]
    public void A_restore_that_failed_is_what_is_shown_also_where_a_member_does_not_start_again() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Faults["restore"] = "PostgreSQL did not recover";
            cluster.Swarm.BeforeChange = (call, name) =>
            {
                if (call == "update" && name == "orders_patroni-a" && !cluster.Patroni.Running.Any())
                    throw new IOException("the manager is away");
            };
            await cluster.RefusesAsync(ExitCode.Failed, "PostgreSQL did not recover", RestoreCommand.Definition, "--confirm", "orders");
            cluster.Swarm.BeforeChange = static (_, _) => { };
            await clock.PassAsync(TimeSpan.FromSeconds(20));
            cluster.Settle();
            Assert.Equal(["patroni-b", "patroni-c"], cluster.Patroni.Running);
        });

    [Fact]
    public void After_a_restore_that_failed_the_members_run_with_what_they_had() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Faults["restore"] =
                "PostgreSQL did not recover: FATAL: recovery ended before configured recovery target was reached";
            DeployException failed = await cluster.RefusesAsync(
                ExitCode.Failed,
                "recovery ended before configured recovery target was reached",
                RestoreCommand.Definition,
                "--confirm",
                "orders"
            );
            Assert.Contains("data was not changed", failed.Remedy, StringComparison.Ordinal);
            await clock.PassAsync(TimeSpan.FromSeconds(20));
            cluster.Settle();
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
            Assert.NotNull(cluster.Patroni.Leader);
            Assert.Equal(["undo a"], cluster.Repository.Done);
            Assert.Empty(cluster.Etcd!.DeletedKeys);
        });

    [Fact]
    public void One_command_brings_a_cluster_back_on_new_hosts() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = new(clock, "a", "b", "c");
            cluster.Open(Manifest).Dispose();
            cluster.Repository.Info = Info;
            await cluster.RefusesAsync(ExitCode.NotConfirmed, "--restore stock", UpCommand.Definition, "--yes", "--restore", "stock");
            Assert.Empty(cluster.Swarm.Services);
            await cluster.RunAsync(UpCommand.Definition, "--yes", "--restore", "orders");
            Assert.StartsWith("restore ", cluster.Repository.Done[0], StringComparison.Ordinal);
            cluster.Settle();
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });

    /// <summary>A member with the old data may be ahead of the restored one, so that a deployment could undo the restore.</summary>
    [Fact]
    public void A_restore_that_was_cut_off_says_so_and_is_run_again() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string leader = cluster.Patroni.Leader!;
            cluster.Repository.Faults["aside"] = "No space left on device";
            await cluster.RefusesAsync(ExitCode.Failed, "No space left on device", RestoreCommand.Definition, "--confirm", "orders");
            Assert.Equal([leader], cluster.Patroni.Running);
            cluster.Repository.Faults.Clear();
            CommandAnswer answer = await cluster.RunAsync(RestoreCommand.Definition, "--confirm", "orders");
            Assert.Equal(ExitCode.Success, answer.ExitCode);
            Assert.Equal(CommandRun.Members, cluster.Patroni.Running);
        });

    [Theory]
    [InlineData(false, ExitCode.PreconditionMissing)]
    [InlineData(true, ExitCode.BadUsage)]
    public void Without_a_way_to_the_target_nothing_is_stopped(bool mistaken, ExitCode code) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string before = cluster.Picture();
            cluster.Repository.Selection = new(null, new("no backup is that old", "Choose a later time.", mistaken));
            DeployException refused = await cluster.RefusesAsync(
                code,
                "no backup is that old.",
                RestoreCommand.Definition,
                "--confirm",
                "orders"
            );
            Assert.Equal("Choose a later time.", refused.Remedy);
            Assert.Equal(before, cluster.Picture());
            Assert.Empty(cluster.Repository.Done);
        });

    [Fact]
    public void The_confirmation_names_damaged_pages_of_the_backup() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            cluster.Repository.Selection = new(cluster.Repository.Selection.Path! with { Damaged = true }, null);
            await cluster.RefusesAsync(
                ExitCode.NotConfirmed,
                $"{Label} in backup-c, which CONTAINS CORRUPT PAGES",
                RestoreCommand.Definition,
                "--backup",
                Label
            );
        });

    [Theory]
    [InlineData(ExitCode.NotConfirmed, "Nothing was changed", "--backup", Label)]
    [InlineData(ExitCode.NotConfirmed, "Nothing was changed", "--confirm", "order", "--yes")]
    [InlineData(ExitCode.NotConfirmed, "Nothing was changed", "--discard", "--yes")]
    [InlineData(ExitCode.NotConfirmed, "Nothing was changed", "--discard", "--confirm", "order")]
    [InlineData(ExitCode.BadUsage, "patroni-x", "--member", "patroni-x")]
    [InlineData(ExitCode.BadUsage, "mutually exclusive", "--name", "a", "--lsn", "0/1")]
    [InlineData(ExitCode.BadUsage, "--verify and --discard", "--verify", "--discard", "--confirm", "orders")]
    [InlineData(ExitCode.BadUsage, "--verify and --discard", "--discard", "--name", "a", "--confirm", "orders")]
    [InlineData(ExitCode.BadUsage, "--abandon cannot be combined", "--abandon", "--name", "a")]
    [InlineData(ExitCode.PreconditionMissing, "no unfinished restore", "--abandon", "--confirm", "orders")]
    [InlineData(ExitCode.BadUsage, "--verify and --discard", "--verify", "--member", "patroni-a")]
    public void A_restore_with_wrong_options_or_an_impossible_target_changes_nothing(
        ExitCode code,
        string words,
        params string[] arguments
    ) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            string before = cluster.Picture();
            await cluster.RefusesAsync(code, words, RestoreCommand.Definition, arguments);
            Assert.Equal(before, cluster.Picture());
            Assert.Empty(cluster.Repository.Done);
        });

    [Fact]
    public void Without_a_backup_in_the_manifest_there_is_nothing_to_restore() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "orders has no backup",
                RestoreCommand.Definition,
                "--confirm",
                "orders"
            );
        });

    [Fact]
    public void What_was_put_aside_is_deleted_on_every_host() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpAsync(clock);
            await cluster.RunAsync(RestoreCommand.Definition, "--discard", "--confirm", "orders");
            Assert.Equal(["discard a", "discard b", "discard c"], cluster.Repository.Done.Order());
        });
}
