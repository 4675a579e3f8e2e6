using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using Xunit;
using static HAPostgres.Runtime.Tests.RotationCluster;

namespace HAPostgres.Runtime.Tests;

/// <summary>New passwords for a running cluster, whose members and poolers can log in all the time.</summary>
public class RotationTests
{
    [LongFact]
    public void Passwords_change_after_deployments_that_restarted_no_member() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            await cluster.SetupAsync(InMemoryRun.MoreObjects);
            // After three no record of a deployment keeps the configs that the members still have.
            await cluster.DeployAsync(InMemoryRun.Reloads);
            await cluster.DeployAsync(InMemoryRun.Reloads.Replace("7MB", "8MB", StringComparison.Ordinal));
            await cluster.DeployAsync(InMemoryRun.MoreObjects);
            await cluster.RotateUntilAsync([], CancellationToken.None);
            using CommandContext context = cluster.Open(cluster.Manifest);
            Assert.Empty((await PlanCommand.MakeAsync(context, CancellationToken.None)).Changes);
        });

    [Fact]
    public void All_of_the_clusterOwn_passwords_change_with_one_switchover_and_nobody_is_locked_out() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            Dictionary<string, string> before = new(cluster.Roles.Passwords);
            using LoginWatch watch = new(cluster);
            CommandAnswer answer = await cluster.RunAsync(SecretsCommand.Definition, "rotate", "--yes");

            watch.AssertNobodyLockedOut();
            Assert.Equal(Own, answer.Strings("changed"));
            Assert.All(RolePassword.Own(Topology(cluster)), r => Assert.NotEqual(before[r.Role], cluster.Roles.Passwords[r.Role]));
            Assert.Equal(before["shop"], cluster.Roles.Passwords["shop"]);
            Assert.Equal(2, cluster.Patroni.Timeline);
            Assert.Equal(Enumerable.Range(1, 14).Select(static n => $"step {n} of 14"), answer.StepNumbers);
            AssertSettled(cluster, Own.Length);
            // The next deployment finds nothing to do.
            List<string> changes = cluster.Record();
            await cluster.DeployAsync(Manifest);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_", StringComparison.Ordinal));
        });

    [Fact]
    public void The_password_of_an_application_changes_only_when_a_replica_can_confirm_it() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            string before = cluster.Roles.Passwords["shop"];
            cluster.Patroni.Broken.UnionWith(CommandRun.Members.Where(m => m != cluster.Patroni.Leader));

            await cluster.RefusesAsync(ExitCode.Failed, "no replica can confirm", SecretsCommand.Definition, "rotate", "shop", "--yes");
            Assert.Equal(before, cluster.Roles.Passwords["shop"]);

            cluster.Patroni.Broken.Clear();
            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "shop", "--yes");
            Assert.NotEqual(before, cluster.Roles.Passwords["shop"]);
            Assert.Equal(cluster.Roles.Passwords["shop"], Env(cluster)["ROLE_SHOP_PASSWORD"]);
        });

    [Fact]
    public void The_password_of_an_application_changes_without_a_restart() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            string before = cluster.Roles.Passwords["shop"];
            List<string> changes = cluster.Record();
            CommandAnswer answer = await cluster.RunAsync(SecretsCommand.Definition, "rotate", "shop", "--yes");

            Assert.Equal(["role_shop_password"], answer.Strings("changed"));
            Assert.NotEqual(before, cluster.Roles.Passwords["shop"]);
            Assert.Equal(cluster.Roles.Passwords["shop"], Env(cluster)["ROLE_SHOP_PASSWORD"]);
            Assert.DoesNotContain(changes, static c => c.StartsWith("update orders_", StringComparison.Ordinal));
            // Members mount the earlier one until they restart for another reason; then it goes.
            Assert.Contains(
                "orders_role_shop_password_v1 is outdated, but is kept because orders_patroni-",
                answer.Said,
                StringComparison.Ordinal
            );
            Assert.Contains("secret orders_role_shop_password_v1.2", cluster.Swarm.Names);
            await cluster.DeployAsync(
                Manifest.Replace("\"on\"", "\"on\", \"resources\": { \"limits\": { \"cpus\": 3 } }", StringComparison.Ordinal)
            );
            Assert.DoesNotContain("secret orders_role_shop_password_v1", cluster.Swarm.Names);
        });

    [Fact]
    public void The_login_of_the_status_page_is_no_role_and_restarts_only_proxies() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            List<string> changes = cluster.Record();
            string access = cluster.Patroni.Dynamic.ToJsonString();
            cluster.Once(before: true, "orders-api-", () => Assert.Equal(access, cluster.Patroni.Dynamic.ToJsonString()));
            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "haproxy_stats_password", "--yes");
            Assert.Equal(["update orders_haproxy"], changes.Where(static c => c.StartsWith("update orders_", StringComparison.Ordinal)));
            AssertSettled(cluster, 1);
        });

    [LongFact]
    public void What_was_begun_is_ended_before_what_is_asked_for() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            string before = cluster.Roles.Passwords["shop"];
            cluster.Refuse("passwords");
            await Assert.ThrowsAsync<DeployException>(() => cluster.RotateUntilAsync(["shop"], CancellationToken.None));
            Assert.Equal(before, cluster.Roles.Passwords["shop"]);
            cluster.Swarm.FailureOf = static (_, _) => null;
            CommandAnswer answer = await cluster.RunAsync(SecretsCommand.Definition, "rotate", "haproxy_stats_password", "--yes");
            Assert.Equal(["role_shop_password", "haproxy_stats_password"], answer.Strings("changed"));
            Assert.NotEqual(before, cluster.Roles.Passwords["shop"]);
            AssertSettled(cluster, 1);
        });

    [Fact]
    public void It_goes_on_where_the_swarm_has_a_password_that_PostgreSQL_does_not_take_yet() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            cluster.Refuse("passwords");
            await Assert.ThrowsAsync<DeployException>(() => cluster.RotateUntilAsync([], CancellationToken.None));
            cluster.Swarm.FailureOf = static (_, _) => null;
            using LoginWatch watch = new(cluster);
            await cluster.RotateUntilAsync([], CancellationToken.None);
            watch.AssertNobodyLockedOut();
            AssertSettled(cluster, Own.Length);
        });

    [LongTheory, InlineData(""), InlineData("change"), InlineData("rollback")]
    public void A_rollback_brings_back_the_passwords_of_before_the_last_change_once(string interrupted) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            string[] back = ["rotate", "--rollback", "--yes"];
            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "shop", "--yes");
            Dictionary<string, string> before = new(cluster.Roles.Passwords);
            await (interrupted == "change" ? FailAsync("rotate", "--yes") : cluster.RunAsync(SecretsCommand.Definition, "rotate", "--yes"));
            if (interrupted == "rollback")
                await FailAsync(back);
            using LoginWatch watch = new(cluster);

            CommandAnswer answer = await cluster.RunAsync(SecretsCommand.Definition, back);

            watch.AssertNobodyLockedOut();
            Assert.Equal(Own, answer.Strings("changed"));
            Assert.Equal(before, cluster.Roles.Passwords);
            AssertSettled(cluster, Own.Length);
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "no previous value of any password", SecretsCommand.Definition, back);

            async Task FailAsync(params string[] arguments)
            {
                cluster.Refuse("passwords");
                await Assert.ThrowsAsync<DeployException>(() => cluster.RunAsync(SecretsCommand.Definition, arguments));
                cluster.Swarm.FailureOf = static (_, _) => null;
            }
        });

    [Fact]
    public void A_rollback_of_one_password_leaves_the_others() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            string[] back = ["rotate", "--rollback", "--yes"];
            string before = cluster.Roles.Passwords["shop"];
            await cluster.RunAsync(SecretsCommand.Definition, "rotate", "shop", "haproxy_stats_password", "--yes");
            await cluster.RefusesAsync(
                ExitCode.PreconditionMissing,
                "of rewind_password",
                SecretsCommand.Definition,
                [.. back, "shop", "rewind_password"]
            );

            Assert.Equal(["role_shop_password"], (await cluster.RunAsync(SecretsCommand.Definition, [.. back, "shop"])).Strings("changed"));

            Assert.Equal(before, cluster.Roles.Passwords["shop"]);
            Assert.Equal(["haproxy_stats_password"], (await cluster.RunAsync(SecretsCommand.Definition, back)).Strings("changed"));
        });

    [Fact]
    public void A_long_name_makes_room_for_the_number()
    {
        string name = new('x', 64);
        SwarmSecrets secrets = new([
            new()
            {
                ID = "1",
                Spec = new() { Name = name },
            },
        ]);
        Assert.Equal(name[..62] + ".2", secrets.NextName(name));
    }

    [Theory]
    [InlineData("shops", "The cluster has no password 'shops'")]
    [InlineData("ca.crt", "'ca.crt' is a certificate")]
    [InlineData("backup_passphrase", "passphrase")]
    [InlineData("backup-s3_key", "bucket")]
    public void What_is_no_password_of_the_cluster_is_refused(string name, string words)
    {
        ClusterTopology topology = RenderedManifest
            .Of(
                """{ "name": "orders", "hosts": ["a", "b", "c"], "backup": { "repositories": [{ "s3": { "bucket": "orders", "endpoint": "s3.example" } }] } }"""
            )
            .Topology;
        DeployException refused = Assert.Throws<DeployException>(() => Workflows.Rotation.PasswordChoice.Of(topology, [name]));
        Assert.Equal(ExitCode.BadUsage, refused.ExitCode);
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.NotEmpty(refused.Remedy);
    }

    [Fact]
    public void Nothing_else_is_deployed_along_with_new_passwords() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock);
            using CommandContext _ = cluster.Open(InMemoryRun.Reloads);
            await cluster.RefusesAsync(ExitCode.Failed, "(work_mem)", SecretsCommand.Definition, "rotate", "--yes");
        });

    [Fact]
    public void A_deployment_waits_for_the_end_of_a_rotation_that_was_cut_short() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
            await new Interruption(60, Killed: true).RunAsync(cluster, cancel => cluster.RotateUntilAsync([], cancel));
            DeployException refused = await Assert.ThrowsAsync<DeployException>(() => cluster.DeployAsync(Manifest));
            Assert.Contains("'secrets rotate'", refused.Remedy, StringComparison.Ordinal);
            // Earlier releases kept no journal.
            using CommandContext context = cluster.Open(Manifest);
            await UnfinishedOperation.Journal(context).ChangeAsync(static _ => [], CancellationToken.None);
            await cluster.RefusesAsync(ExitCode.Failed, "'secrets rotate'", DeployCommand.Definition, "--yes");
            string unfinished = File.ReadAllText(Env(cluster).Path);
            File.WriteAllLines(Env(cluster).Path, unfinished.Split('\n').Where(static l => !l.Contains("_NEXT", StringComparison.Ordinal)));
            await cluster.RefusesAsync(ExitCode.PreconditionMissing, "another machine", SecretsCommand.Definition, "rotate", "--yes");
        });

    [LongTheory, InlineData(true, ""), InlineData(false, "shop")]
    [InlineData(false, "")]
    [InlineData(true, "shop")]
    [Trait("Category", "Slow")]
    public void After_an_interruption_the_next_run_finishes_it(bool killed, string name)
    {
        string[] names = name.Length > 0 ? [name] : [];
        List<string> changes = [];
        bool interrupted = false;
        Run(null);
        int[] steps = Interruption.Points(changes);
        Assert.True(steps.Length >= 3, string.Join('\n', changes));
        foreach (int step in Interruption.Select(steps, killed))
            Run(new Interruption(step, killed));
        Assert.True(interrupted, "no run was interrupted");

        void Run(Interruption? interruption) =>
            VirtualTime.Run(async clock =>
            {
                using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest);
                cluster.Swarm.StartTime = TimeSpan.FromSeconds(5);
                using LoginWatch watch = new(cluster);
                if (interruption is null)
                {
                    List<string> made = cluster.Record();
                    await cluster.RotateUntilAsync(names, CancellationToken.None);
                    changes.AddRange(made);
                }
                else
                {
                    interrupted |= await interruption.RunAsync(cluster, cancel => cluster.RotateUntilAsync(names, cancel));
                    await cluster.RotateUntilAsync(names, CancellationToken.None);
                }
                watch.AssertNobodyLockedOut();
                AssertSettled(cluster, name.Length > 0 ? 0 : Own.Length);
            });
    }
}
