using HAPostgres.InMemory;
using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Workflows;
using HAPostgres.Runtime.Workflows.Restore;
using Xunit;
using static HAPostgres.Runtime.Tests.UpgradeRun;

namespace HAPostgres.Runtime.Tests;

[Trait("Category", "Slow")]
public class UpgradeTests
{
    [Fact]
    public void Each_decision_requires_the_typed_name_and_a_finished_upgrade_is_permanent() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            await cluster.RefusesAsync("deploy", "not confirmed. orders will be upgraded");
            await cluster.RefusesAsync("deploy --confirm shop", "not confirmed");
            await cluster.RunAsync(Upgrade);
            await cluster.RefusesAsync("deploy --rollback", "All writes since 2026-01-01");
            await cluster.RefusesAsync("deploy --finish", "not confirmed. The PostgreSQL 17 data of patroni-c will be deleted");
            await cluster.Edit(17).RefusesAsync(Finish, "Set it to 18");
            Assert.DoesNotMatch("(settings of|work on) patroni-c", (await cluster.Edit(18).RunAsync(Finish)).Said);
            await cluster.RefusesAsync(Rollback, "HAPG3201");
            await cluster.AssertCompleteAsync(17, 18);
        });

    [Theory, InlineData("stop"), InlineData("pg_upgrade")]
    public void A_failure_before_the_commit_returns_to_the_old_version_and_the_upgrade_can_be_repeated(string step) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Upgrade.Faults[step] = "out of memory";
            await cluster.FailsAsync(Upgrade, "out of memory");
            await cluster.AssertCompleteAsync(17);

            cluster.Upgrade.Faults.Clear();
            await clock.PassAsync(TimeSpan.FromSeconds(1));
            await cluster.Edit(18).RunAsync(Upgrade);
            Assert.Equal([17, 18], cluster.Upgrade.Writers);
        });

    [Fact]
    public void A_failure_after_the_commit_keeps_the_new_version_and_only_the_failed_step_is_retried() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Upgrade.Faults["wait"] = "no replica is synchronous";
            await cluster.FailsAsync(Upgrade, "no replica is synchronous");
            cluster.Upgrade.Faults.Clear();
            cluster.Upgrade.Faults["extensions"] = "lock timeout";
            await cluster.FailsAsync(Upgrade, "lock timeout");
            Assert.Equal((18, true), cluster.Upgrade.Stanza);
            await cluster.RefusesAsync("deploy --finish", "The extensions are NOT updated");

            cluster.Upgrade.Faults.Clear();
            Assert.Single((await cluster.RunAsync("deploy")).StepNumbers);
            Assert.Equal("extensions", cluster.Upgrade.Done[^1]);
            Assert.Equal([17, 18], cluster.Upgrade.Writers);
        });

    [Fact]
    public void Archiving_resumes_before_the_slow_steps() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Repository.During = job => cluster.Upgrade.Done.Add(job.Purpose);
            await cluster.RunAsync(Upgrade);
            Assert.Equal(["wait", "stanza", "extensions", "analyze", "first-backup"], cluster.Upgrade.Done[^5..]);
        });

    [Fact]
    public void The_poolers_are_resumed_even_if_the_cancellation_fails() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            (cluster.Upgrade.Faults["stop"], cluster.Upgrade.Faults["cancel"]) = ("killed", "no etcd member responded");
            await cluster.FailsAsync(Upgrade, "killed");
            Assert.NotEmpty(cluster.Poolers.Pauses);
            Assert.Empty(cluster.Poolers.Paused);
        });

    [Theory, InlineData("stanza", Finish), InlineData("first-backup", Rollback)]
    public void Without_a_backup_the_old_data_is_kept_and_both_decisions_remain(string job, string decision) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Repository.Faults[job] = "timed out";
            await cluster.FailsAsync(Upgrade, "backup-c has no backup of the running version");
            await cluster.FailsAsync(Finish, "The old data of patroni-c was not deleted");
            Assert.Equal(17, cluster.Upgrade.Disks["patroni-c"].Version);
            cluster.Repository.Faults.Clear();
            await cluster.RunAsync(decision);
            await cluster.AssertCompleteAsync(decision == Finish ? [17, 18] : [17, 18, 17]);
        });

    [Fact]
    public void Finishing_without_a_backup_requires_the_override_and_the_typed_name() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Repository.Faults["first-backup"] = "no space";
            await cluster.FailsAsync(Upgrade, "no space");
            await cluster.FailsAsync(Finish, "'deploy --finish --unchecked'");
            await cluster.RefusesAsync("deploy --finish --unchecked", "NO BACKUP");
            await cluster.RunAsync($"{Finish} --unchecked");
            Assert.Equal(18, cluster.Upgrade.Disks["patroni-c"].Version);
            Assert.Equal((18, false), cluster.Upgrade.Stanza);
        });

    [Fact]
    public void Status_and_doctor_explain_why_the_kept_member_is_stopped() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            const string Expected =
                "patroni-c is stopped and keeps version 17, so redundancy is reduced.*deploy --finish.*deploy --rollback";
            CommandAnswer status = await cluster.RunAsync("status");
            string findings = $"{(await cluster.RunAsync("doctor")).Json}".ReplaceLineEndings("");

            Assert.Equal(ExitCode.Success, status.ExitCode);
            Assert.Matches(Expected, $"{status.Json.GetProperty("unfinished")}".ReplaceLineEndings(""));
            Assert.Matches(Expected, Assert.Single((await PlanAsync(cluster)).Blockers).Text);
            Assert.Matches(Expected, findings);
            Assert.DoesNotMatch("(logs|reinit) patroni-c", findings);
        });

    [Fact]
    public void An_unfinished_upgrade_allows_a_switchover_and_refuses_other_operations() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            string[] refused =
            [
                "restore --confirm orders",
                "secrets rotate",
                "certs renew",
                "stop --confirm orders",
                "restart",
                "up",
                "remove",
                Upgrade,
            ];
            foreach (string line in refused)
                await cluster.RefusesAsync(line, "cannot run: an upgrade of orders");
            await cluster.RefusesAsync("setup", "host 'c' has data of version 17");
            await cluster.RefusesAsync("reinit patroni-c", "patroni-c");

            await cluster.RunAsync("switchover");
            Assert.Equal("patroni-b", cluster.Patroni.Leader);
            await cluster.RunAsync(Rollback);
            Assert.Equal("patroni-c", cluster.Patroni.Leader);
            await cluster.AssertCompleteAsync(17, 18, 17);
        });

    [Fact]
    public void Resume_does_not_start_the_old_version_after_the_upgrade_has_stopped_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            await OperationContractTests.KillAsync(cluster, Upgrade, step: 3);
            await cluster.RefusesAsync("resume", "cannot run: an upgrade of orders");
            Assert.Empty(cluster.Patroni.Running);
            Assert.NotEmpty(cluster.Poolers.Paused);
        });

    [Fact]
    public void A_commit_during_an_unconfirmed_rollback_discards_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ConvertingAsync(clock);
            cluster.Once(before: false, "orders-upgrade-", () => cluster.Upgrade.IsSlow = false);
            await cluster.FailsAsync("deploy --rollback", "has started in the meantime");
            await cluster.RunAsync(Upgrade);
            Assert.Equal([17, 18], cluster.Upgrade.Writers);
        });

    [LongTheory, InlineData(false), InlineData(true)]
    public void A_rollback_succeeds_without_the_host_of_the_leader(bool committed) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await (committed ? UpgradedAsync(clock) : ConvertingAsync(clock));
            cluster.Swarm.SetState("a", "down");
            if (committed)
                await cluster.RefusesAsync("deploy --rollback", "The host of patroni-a is unreachable");
            await cluster.RunAsync(Rollback);
            Assert.Equal(["patroni-b", "patroni-c"], cluster.Patroni.Running);
            // The pooler on that host restarts with it.
            Assert.Empty(cluster.Poolers.Paused.Intersect(cluster.Poolers.Addresses));
            cluster.Poolers.Paused.Clear();
            cluster.Swarm.SetState("a", "ready");
            await cluster.AssertCompleteAsync(committed ? [17, 18, 17] : [17]);
        });

    [LongFact]
    public void Without_the_host_of_the_kept_member_an_upgrade_can_only_be_finished() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            cluster.Swarm.SetState("c", "down");
            await cluster.RefusesAsync(Rollback, "No ready node");
            await cluster.FailsAsync(Finish, "patroni-c: the member is down");
            cluster.Swarm.SetState("c", "ready");
            await cluster.RunAsync("deploy");
            await cluster.AssertCompleteAsync(17, 18);
        });

    [LongFact]
    public void The_new_version_starts_again_if_the_kept_member_is_lost_after_a_rollback_has_stopped_the_members() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            await OperationContractTests.KillAsync(cluster, Rollback, step: 1);
            Assert.Empty(cluster.Patroni.Running);
            cluster.Upgrade.Faults["check-kept"] = "pg_control is missing";
            await cluster.RefusesAsync(Rollback, "pg_control is missing");
            await cluster.RunAsync(Upgrade);
            await cluster.RunAsync(Finish);
            await cluster.AssertCompleteAsync(17, 18);
        });

    [LongFact]
    public void A_rollback_requires_the_state_in_etcd_and_finishing_requires_a_leader() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            cluster.Upgrade.LoseState();
            await cluster.RefusesAsync(Rollback, "etcd has lost its state");
            cluster.Patroni.LeaderlessUntil = DateTimeOffset.MaxValue;
            await cluster.RefusesAsync(Finish, "has no leader");
            cluster.Patroni.LeaderlessUntil = default;
            await cluster.RunAsync(Finish);
            await cluster.AssertCompleteAsync(17, 18);
        });

    [Fact]
    public void A_resumed_finish_requires_a_leader_until_the_kept_member_has_started() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            cluster.Upgrade.Faults["finish"] = "etcd did not respond";
            await cluster.FailsAsync(Finish, "etcd did not respond");
            cluster.Upgrade.Faults.Clear();
            cluster.Patroni.LeaderlessUntil = DateTimeOffset.MaxValue;
            await cluster.RefusesAsync(Finish, "has no leader");

            cluster.Patroni.LeaderlessUntil = default;
            await OperationContractTests.KillAsync(cluster, Finish, step: 1);
            cluster.Patroni.LeaderlessUntil = DateTimeOffset.MaxValue;
            await cluster.FailsAsync(Finish, "leader");
            using CommandContext context = cluster.Open(cluster.Manifest);
            Assert.Empty(await UnfinishedOperation.ReadAsync(context, CancellationToken.None));
        });

    [Fact]
    public void Without_a_leader_an_upgrade_is_finished_only_after_the_host_of_the_kept_member_is_removed() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await UpgradedAsync(clock);
            cluster.Patroni.LeaderlessUntil = DateTimeOffset.MaxValue;
            cluster.Swarm.Nodes[2].Spec!.Availability = "drain";
            cluster.Swarm.SetState("c", "ready");
            await cluster.RefusesAsync(Finish, "has no leader");
            cluster.Swarm.Nodes[2].Spec!.Availability = "active";
            cluster.Swarm.SetState("c", "down");
            await cluster.RefusesAsync(Finish, "docker node rm");

            cluster.Swarm.RemoveNode("c");
            await cluster.FailsAsync(Finish, "leader");

            using CommandContext context = cluster.Open(cluster.Manifest);
            Assert.Equal("finished", cluster.Upgrade.Phase);
            Assert.Empty(await UnfinishedOperation.ReadAsync(context, CancellationToken.None));
        });

    [Fact]
    public void A_restore_into_an_earlier_version_requires_a_target_and_combines_its_PostgreSQL_with_the_image_of_the_origin() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await BackupCluster.UpAsync(clock);
            using CommandContext target = cluster.Open(cluster.Manifest);
            using CommandContext origin = target.With(RenderedManifest.Of(Manifest(18)).Topology with { Name = "shop" });
            await origin.Swarm.Api.Networks.CreateNetworkAsync(
                new() { Name = $"shop_{origin.Topology.Networks.Internal}", Driver = "overlay" },
                CancellationToken.None
            );
            await origin.Swarm.CreateServiceAsync(
                new()
                {
                    Name = "shop_patroni-a",
                    Labels = new Dictionary<string, string> { [Swarm.StackLabels.Namespace] = "shop" },
                    TaskTemplate = new() { ContainerSpec = new() { Image = origin.Topology.Patroni.Image } },
                },
                CancellationToken.None
            );
            List<JobRequest> jobs = [];
            cluster.Repository.During = jobs.Add;
            Recovery.SelectBackup? selection = null;
            Func<JobRequest, JobAnswer> run = cluster.Swarm.RunJob;
            cluster.Swarm.RunJob = job =>
            {
                selection ??= job.Request as Recovery.SelectBackup;
                return run(job);
            };

            Task RestoreAsync(RestoreTarget? point) =>
                new WorkflowRunner(target).RunAsync(new RestoreWorkflow(target, new("orders", point), origin), CancellationToken.None);

            DeployException latest = await Assert.ThrowsAsync<DeployException>(() => RestoreAsync(null));
            Assert.Contains("only data from before a major upgrade", latest.Message, StringComparison.Ordinal);
            Assert.Empty(jobs);
            await RestoreAsync(RestoreTarget.AtName("before"));

            Assert.Equal(
                [("export", 17), ("export", 17), ("restore", 18)],
                jobs.Take(3).Select(static j => (j.Purpose, InMemoryUpgrade.VersionOf(j.Image)))
            );
            Assert.True(selection is { EarlierVersion: 17, OtherCluster: true });
            Assert.Equal(17, Assert.IsType<Recovery.RestoreData>(jobs[2].Request).EarlierVersion);
            DeployException later = Assert.Throws<DeployException>(() =>
                TargetCluster.Check(target.Topology, origin.Topology, deployed: true)
            );
            Assert.Contains("postgres.version is 17 in orders and 18 in shop", later.Message, StringComparison.Ordinal);
        });
}
