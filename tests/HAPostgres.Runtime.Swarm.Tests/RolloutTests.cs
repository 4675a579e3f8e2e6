using HAPostgres.InMemory;
using HAPostgres.Runtime.Swarm;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Edits of a running cluster, with an application that writes all the time.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class RolloutTests(DeployedCluster cluster) : RolloutOnDeployedCluster(cluster)
{
    [LongFact]
    public async Task An_edit_that_restarts_every_member_loses_nothing_refuses_a_second_deployment_and_can_be_taken_back()
    {
        using ArtifactsVariant original = ExampleSwarm.Variant(),
            edited = ExampleSwarm.Variant(ExampleSwarm.EveryMemberRestarts);
        string[] before = await TasksAsync();
        string leader = await Cluster.LeaderHost();
        await using MeasuringWriter writer = await MeasuringWriter.Start(Pool);

        Task<ShellResult> first = DeployAsync(edited);
        await DeployedCluster.Until(Cluster.Locked, "the deployment takes no lock");
        ShellResult second = await Cluster.Swarm.Deploy("deploy", "--yes");
        ShellResult deploy = await first;
        await writer.WaitForRows(10, Bound);
        Note("an edit that restarts every member, session pooling", writer);

        DeployOutput.TookWhatItShowed(deploy.Succeeded().Output);
        Assert.True(second.ExitCode == 1, second.Output);
        Assert.Contains("Another command is running", second.Output, StringComparison.Ordinal);
        Assert.Contains("'deploy'", second.Output, StringComparison.Ordinal);
        Assert.Empty(before.Intersect(await TasksAsync()));
        Assert.NotEqual(leader, await Cluster.LeaderHost());
        Assert.Equal("160MB", await ScalarAsync("SHOW shared_buffers"));
        await NoChangeAsync(edited);

        ShellResult back = await Cluster.Swarm.Deploy("deploy", "--rollback", "--yes");
        DeployOutput.TookWhatItShowed(back.Succeeded().Output);
        await writer.Stop();
        Assert.Empty(await writer.LostRows(Primary));
        Assert.Equal("128MB", await ScalarAsync("SHOW shared_buffers"));
        await NoChangeAsync(original);
    }

    [LongFact]
    public async Task Docker_stack_deploy_restarts_all_members_at_once_and_leaves_the_running_settings_as_they_are()
    {
        using ArtifactsVariant edited = ExampleSwarm.Variant(ExampleSwarm.EveryMemberRestarts);
        string[] before = await TasksAsync();
        await using MeasuringWriter writer = await MeasuringWriter.Start(Pool);

        string stack = Path.Combine(edited.Path, ArtifactsDirectory.StackFileName);
        (
            await Cluster.Swarm.Lab.Docker(
                "node1",
                "stack",
                "deploy",
                "--detach=true",
                "--resolve-image=never",
                "--compose-file",
                stack,
                Cluster.Topology.Name
            )
        ).Succeeded();
        await DeployedCluster.Until(
            async () => await TasksAsync() is { Length: 3 } now && !before.Intersect(now).Any(),
            "docker stack deploy does not replace the members"
        );
        await Cluster.WaitUntilHealthy(Bound);
        await writer.WaitForRows(10, Bound);
        await writer.Stop();
        Note($"the same edit by docker stack deploy, session pooling, {(await writer.LostRows(Primary)).Count} rows lost", writer);

        ShellResult plan = await Cluster.Swarm.Run(edited, "plan");
        Assert.True(plan.ExitCode == 2, plan.Output);
        Assert.Contains("shared_buffers: 128MB -> 160MB", plan.Output, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task With_transaction_pooling_no_statement_fails_while_every_member_restarts()
    {
        (string, string) transactions = ("\"poolMode\": \"session\"", "\"poolMode\": \"transaction\"");
        using ArtifactsVariant pooled = ExampleSwarm.Variant(transactions);
        using ArtifactsVariant edited = ExampleSwarm.Variant([transactions, .. ExampleSwarm.EveryMemberRestarts]);
        ShellResult first = await DeployAsync(pooled);
        Assert.True(first.ExitCode == 0, first.Output);
        await using MeasuringWriter writer = await MeasuringWriter.Start(
            new NpgsqlConnectionStringBuilder(Pool) { CommandTimeout = 60 }.ConnectionString
        );

        ShellResult deploy = await DeployAsync(edited);
        await writer.WaitForRows(10, Bound);
        await writer.Stop();
        Note("an edit that restarts every member, transaction pooling", writer);

        DeployOutput.TookWhatItShowed(deploy.Succeeded().Output);
        Assert.Empty(writer.Ledger.Failures);
        Assert.Empty(await writer.LostRows(Primary));
    }

    [Fact]
    public async Task A_setting_that_needs_only_a_reload_and_a_new_role_and_database_restart_nobody()
    {
        using ArtifactsVariant edited = ExampleSwarm.Variant(
            ("\"work_mem\": \"1MB\"", "\"work_mem\": \"2MB\""),
            (
                "\"createDatabase\": true }",
                "\"createDatabase\": true, \"settings\": { \"lock_timeout\": \"1h\" } }, { \"name\": \"report\" }"
            ),
            (
                "\"owner\": \"odoo\" }",
                "\"owner\": \"odoo\" }, { \"name\": \"reports\", \"owner\": \"report\", \"extensions\": [\"citext\"], \"grants\": "
                    + "[\"odoo\"] }"
            )
        );
        string[] before = await TasksAsync();
        ShellResult setup = await Cluster.Swarm.Run(edited, "setup", "--yes");
        Assert.True(setup.ExitCode == 0, setup.Output);
        await using MeasuringWriter writer = await MeasuringWriter.Start(Pool);

        ShellResult deploy = await DeployAsync(edited, "--verbose");
        await writer.WaitForRows(10, Bound);
        await writer.Stop();
        Note("an edit that needs only a reload", writer);

        DeployOutput.TookWhatItShowed(deploy.Succeeded().Output);
        Assert.Equal(before, await TasksAsync());
        Assert.Equal("2MB", await ScalarAsync("SHOW work_mem"));
        Assert.Empty(writer.Ledger.Failures);
        Assert.Empty(await writer.LostRows(Primary));
        Assert.Contains("role report, role odoo setting lock_timeout: 1h, database reports", deploy.Output, StringComparison.Ordinal);
        await NoChangeAsync(edited);
        Assert.Equal(
            "report",
            await ScalarAsync(
                "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'reports' AND has_database_privilege('odoo', oid, "
                    + "'CONNECT') AND NOT has_database_privilege('pg_monitor', oid, 'CONNECT')"
            )
        );
    }

    [LongFact]
    public async Task A_limit_that_shrinks_and_one_that_grows_both_reach_every_member()
    {
        using ArtifactsVariant edited = ExampleSwarm.Variant(
            ("\"max_connections\": 500", "\"max_connections\": 480, \"max_locks_per_transaction\": 80")
        );

        ShellResult deploy = await DeployAsync(edited);

        DeployOutput.TookWhatItShowed(deploy.Succeeded().Output);
        Assert.Equal("480", await ScalarAsync("SHOW max_connections"));
        Assert.Equal("80", await ScalarAsync("SHOW max_locks_per_transaction"));
        Assert.All(
            (await Cluster.Members()).EnumerateArray(),
            static m => Assert.False(m.TryGetProperty("pending_restart", out _), m.ToString())
        );
        await NoChangeAsync(edited);
    }
}
