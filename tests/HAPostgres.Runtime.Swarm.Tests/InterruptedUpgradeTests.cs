using Npgsql;
using Xunit;
using static HAPostgres.Cluster.UpgradeLab;

namespace HAPostgres.Cluster;

public class InterruptedUpgradeTests
{
    private static readonly string[] s_deploy = ["deploy", "--break-lock", .. Confirmed];
    private static readonly string[] s_rollback = [.. s_deploy, "--rollback"];

    [LongFact]
    public async Task An_interrupted_upgrade_is_completed_or_rolled_back()
    {
        ClusterTests.SkipUnlessWanted();
        await using UpgradeLab lab = await BootAsync();
        await lab.DeployAsync(15, tables: 100, rows: 100);
        await lab.AvoidFirstHostAsync();
        string checksum = await lab.ChecksumAsync(lab.Leader);
        await lab.SetVersionAsync(18);

        // The leader's host stays down, so the rollback uses the other members.
        await using (MeasuringWriter writer = await MeasuringWriter.Start(lab.Pool))
        {
            await lab.BackdateTablesAsync();
            await lab.KillAtAsync("wait until", s_deploy, () => CutPowerDuringUpgradeAsync(lab));
            await AssertWritableAsync(lab, "", [.. Hosts.Except([lab.Leader])]);
            await lab.Swarm.UntilNodeIsDown(lab.Leader);
            await lab.SucceedAsync(s_rollback);
            await lab.Swarm.Lab.StartEngine(lab.Leader);
            await RecoverAsync(lab);
            await writer.Stop();
            Assert.Empty(await writer.LostRows(lab.Pool));
        }

        await CancelByTransactionAsync(lab);
        await lab.KillAtAsync("run pg_upgrade", s_deploy);
        await AssertWritableAsync(lab, "", Hosts);
        await lab.KillAtAsync("update the repositories", s_deploy);
        await AssertWritableAsync(lab, "18", Hosts);
        await lab.SucceedAsync(s_deploy);
        await lab.SqlAsync(lab.Leader, "DELETE FROM t1");
        await lab.KillAtAsync("start the members", s_rollback);
        await lab.SucceedAsync(s_rollback);
        await RecoverAsync(lab);
        Assert.Equal(checksum, await lab.ChecksumAsync(lab.Leader));

        // The leader's host returns and repeats pg_upgrade.
        await using (MeasuringWriter writer = await MeasuringWriter.Start(lab.Pool))
        {
            await lab.KillAtAsync("wait until", s_deploy, () => CutPowerDuringUpgradeAsync(lab));
            await lab.Swarm.Lab.StartEngine(lab.Leader);
            await lab.SucceedAsync(s_deploy);
            await AssertWritableAsync(lab, "18", Hosts);
            await writer.Stop();
            Assert.Empty(await writer.LostRows(lab.Pool));
        }
        await lab.KillAtAsync("wait for the replicas", [.. s_deploy, "--finish"]);
        await lab.FinishAsync(checksum);
        await lab.SucceedAsync("restore", "--verify");
    }

    /// <summary>The command is killed, so only its job can resume the poolers.</summary>
    private static async Task CancelByTransactionAsync(UpgradeLab lab)
    {
        await using NpgsqlConnection connection = new(lab.Pool);
        await connection.OpenAsync();
        await using NpgsqlCommand begin = new("BEGIN; SET LOCAL idle_in_transaction_session_timeout = 0", connection);
        await begin.ExecuteNonQueryAsync();
        string[] earlier = await JobsAsync();
        await lab.KillAtAsync(
            "pause the poolers",
            s_deploy,
            () => LabCluster.Until(async () => (await JobsAsync()).Except(earlier).Any(), "the job was not created")
        );
        string job = Assert.Single((await JobsAsync()).Except(earlier));
        await LabCluster.Until(
            async () => (await lab.Swarm.Lab.Docker("node1", "service", "ps", job)).Output.Contains("Failed", StringComparison.Ordinal),
            "the transaction did not cancel the upgrade"
        );
        foreach (string host in Hosts)
            Assert.Equal("1", await BackupTests.Ask(lab.Swarm.ConnectionString(6432, host), "SELECT 1"));

        async Task<string[]> JobsAsync() =>
            (await lab.Swarm.Lab.Docker("node1", "service", "ls", "--quiet", "--filter", "name=orders-upgrade-"))
                .Succeeded()
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static async Task CutPowerDuringUpgradeAsync(UpgradeLab lab)
    {
        string output =
            $"{lab.Swarm.Topology.Patroni.Members.Single(m => m.Host == lab.Leader).DataDirectory}/upgrade/new/pg_upgrade_output.d";
        await LabCluster.Until(
            async () => (await lab.Swarm.Lab.Exec(lab.Leader, "test", "-d", output)).ExitCode == 0,
            "pg_upgrade did not start"
        );
        await lab.Swarm.Lab.KillEngine(lab.Leader);
    }

    /// <summary>Checks the result of a rollback, and prepares the next attempt.</summary>
    private static async Task RecoverAsync(UpgradeLab lab)
    {
        ClusterTopology topology = lab.Swarm.Topology;
        LabCluster cluster = new(lab.Swarm.Lab, topology with { Postgres = topology.Postgres with { Version = 15 } });
        await cluster.WaitUntilHostsAreBack(TimeSpan.FromMinutes(4));
        await cluster.WaitUntilHealthy(TimeSpan.FromMinutes(4));
        await AssertWritableAsync(lab, "15", Hosts);
        lab.Version = 15;
        await lab.AvoidFirstHostAsync();
        lab.Version = 18;
    }

    /// <summary>Asks every member's server directly. Exit code 2 of psql means that no server accepts connections.</summary>
    private static async Task AssertWritableAsync(UpgradeLab lab, string versions, params string[] hosts)
    {
        const string Query = "SELECT left(current_setting('server_version'), 2) WHERE NOT pg_is_in_recovery()";
        string found = "";
        foreach (string host in hosts)
        {
            foreach (string container in await lab.Swarm.Lab.Containers(host, $"orders_patroni-{host}"))
            {
                ShellResult answer = await lab.Swarm.Lab.Docker(host, "exec", container, "psql", "-XAtc", Query);
                if (answer.ExitCode != 2 && (await lab.Swarm.Lab.Containers(host, $"orders_patroni-{host}")).Contains(container))
                    found += answer.Succeeded().Output.Trim();
            }
        }
        Assert.Equal(versions, found);
    }
}
