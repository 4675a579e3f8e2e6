using HAPostgres.InMemory;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using Xunit;
using static HAPostgres.Runtime.Tests.UpgradeRun;

namespace HAPostgres.Runtime.Tests;

[Trait("Category", "Slow")]
public class UpgradeChecksTests
{
    private const string NoFailover = """
        "patroni": { "members": ["a", "b", { "host": "c", "noFailover": true, "noSync": true }], "synchronousModeStrict": true },
        """;

    [Fact]
    public void Plan_and_a_dry_run_show_the_pause_and_the_way_back_and_change_nothing() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Upgrade.Trial = new(0, 4, [], ["Unlogged tables are reset."], "");
            string before = OperationContractTests.Picture(cluster);

            Plan plan = await PlanAsync(cluster);
            CommandAnswer dryRun = await cluster.RunAsync("deploy --dry-run");

            Assert.Empty(plan.Blockers);
            Assert.Equal("postgres.version", plan.Changes[0].Name);
            Assert.Matches("pause: about 19 s.*patroni-c keeps version 17.*Unlogged tables", string.Join(' ', plan.Notes));
            Assert.Equal(before, OperationContractTests.Picture(cluster));
            Assert.Equal(["space", "stage-trial", "trial"], cluster.Upgrade.Done.Distinct());
            Assert.Equal($"{dryRun.Json.GetProperty("steps")}", $"{(await cluster.RunAsync(Upgrade)).Json.GetProperty("steps")}");
        });

    [Fact]
    public void A_failed_trial_or_a_lack_of_space_prevents_the_upgrade() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            cluster.Upgrade.FreeBytes = 1000 << 20;
            await cluster.RefusesAsync(Upgrade, "needs 1024 MB on the disk of patroni-b, but 1000 MB are free");
            Assert.DoesNotContain("stage-trial", cluster.Upgrade.Done);
            cluster.Upgrade.FreeBytes = 1100 << 20;
            await cluster.RefusesAsync(Upgrade, "needs 1124 MB");
            cluster.Upgrade.Trial = new(0, 0, ["There are prepared transactions."], [], "");
            await cluster.RefusesAsync(Upgrade, "There are prepared transactions.");
            cluster.Upgrade.Trial = new(0, 70, [], [], "");
            await cluster.RefusesAsync(Upgrade, "queryWaitTimeout of 170 s");
            cluster.Upgrade.Faults["stage-trial"] = "the image is too old";
            await cluster.RefusesAsync(Upgrade, "the image is too old");
            cluster.Contents = static _ => JobAnswer.Of(new ImageContents(["curl"], []));
            await cluster.RefusesAsync(Upgrade, "curl");
        });

    [Fact]
    public void An_upgrade_requires_a_recently_verified_backup() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            foreach (string result in new[] { "", Verification(clock.GetUtcNow(), "false"), Verification(clock.GetUtcNow().AddDays(-8)) })
            {
                cluster.Repository.Verified = result;
                await cluster.RefusesAsync(Upgrade, "No backup has passed a verification");
            }
            // The only backup is newer than the verification.
            (cluster.Repository.Info, cluster.Repository.Verified) = (BackupCluster.Info, Verification(clock.GetUtcNow()));
            await cluster.RefusesAsync(Upgrade, "No backup has passed a verification");
            cluster.Repository.Silence = "timed out";
            await cluster.RefusesAsync(Upgrade, "every repository is available");
            (cluster.Repository.Silence, cluster.Repository.Info) = (null, "[]");
            await cluster.RefusesAsync(Upgrade, "has a backup");
            cluster.Refuse("backups");
            await cluster.RefusesAsync(Upgrade, "Could not read the backups");
        });

    [Fact]
    public void A_trial_restore_suffices_if_the_checksums_could_not_be_verified() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            foreach (string result in new[] { Result(conclusive: "true", trial: "true"), Result(conclusive: "false", trial: "false") })
            {
                cluster.Repository.Verified = result;
                await cluster.RefusesAsync(Upgrade, "No backup has passed a verification");
            }
            cluster.Repository.Verified = Result(conclusive: "false", trial: "true");
            await cluster.SaysAsync(Upgrade, "runs PostgreSQL 18");

            string Result(string conclusive, string trial) =>
                Verification(clock.GetUtcNow(), $$"""false, "conclusive": {{conclusive}}, "trialPassed": {{trial}}""");
        });

    [LongFact]
    public void An_upgrade_requires_a_healthy_cluster_and_no_other_structural_change() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            await cluster.RefusesAsync(Finish, "No major upgrade");
            await cluster.RefusesAsync($"{Upgrade} --drop", "cannot be combined");
            await cluster
                .Edit(18, """ "etcd": { "image": "example.org/etcd:2" }, """)
                .RefusesAsync(Upgrade, "the changes to orders_etcd-a");
            await cluster.Edit(18, NoFailover).RefusesAsync(Upgrade, "HAPG3208");
            cluster.Edit(18).Patroni.Broken.Add("patroni-b");
            await cluster.RefusesAsync(Upgrade, "requires a healthy cluster: patroni-b: the replica is not streaming (state starting)");
            cluster.Patroni.Broken.Clear();
            cluster.Refuse("settings");
            await cluster.RefusesAsync(Upgrade, "Could not read member settings");
        });

    [LongFact]
    public void An_unfinished_deployment_prevents_the_upgrade() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock);
            await cluster.InterruptAsync(
                Manifest(17, """ "patroni": { "resources": { "limits": { "cpus": 3 } } }, """),
                "update orders_patroni-b"
            );
            await cluster.Edit(18).RefusesAsync(Upgrade, "The last deployment is unfinished");
            await cluster.RefusesAsync(Upgrade, "An upgrade cannot start");
        });

    [LongFact]
    public void The_only_replica_that_can_be_synchronous_is_not_kept() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await ReadyAsync(clock, NoFailover);
            await cluster.RefusesAsync(Upgrade, "a replica that can become the leader after a rollback");
        });
}
