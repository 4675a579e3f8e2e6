using HAPostgres.InMemory;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Edits of a running cluster, with an application that writes all the time.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class RolloutTests(DeployedCluster cluster)
{
    private string Primary => cluster.ConnectionString(cluster.Topology.HAProxy.PrimaryPort);

    [LongFact]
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
        ShellResult setup = await cluster.Swarm.Run(edited, "setup", "--yes");
        Assert.True(setup.ExitCode == 0, setup.Output);
        await using MeasuringWriter writer = await MeasuringWriter.Start(cluster.ConnectionString(cluster.Topology.PgBouncer.Port));

        ShellResult deploy = await cluster.Swarm.Run(edited, "deploy", "--yes", "--verbose");
        await writer.WaitForRows(10, TimeSpan.FromMinutes(4));
        await writer.Stop();

        DeployOutput.TookWhatItShowed(deploy.Succeeded().Output);
        Assert.Equal(before, await TasksAsync());
        Assert.Equal("2MB", await Sql.Scalar(Primary, "SHOW work_mem"));
        Assert.Empty(writer.Ledger.Failures);
        Assert.Empty(await writer.LostRows(Primary));
        Assert.Contains("role report, role odoo setting lock_timeout: 1h, database reports", deploy.Output, StringComparison.Ordinal);
        (await cluster.Swarm.Run(edited, "plan")).Succeeded();
        Assert.Equal(
            "report",
            await Sql.Scalar(
                Primary,
                "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'reports' AND has_database_privilege('odoo', oid, "
                    + "'CONNECT') AND NOT has_database_privilege('pg_monitor', oid, 'CONNECT')"
            )
        );
        (await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
    }

    private Task<string[]> TasksAsync() =>
        Task.WhenAll(
            cluster.Topology.Patroni.Members.Select(m => cluster.Swarm.Lab.Container(m.Host, $"{cluster.Topology.Name}_{m.Name}"))
        );
}
