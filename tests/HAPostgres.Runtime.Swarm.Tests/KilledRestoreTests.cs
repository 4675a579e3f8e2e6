using System.Diagnostics;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A restore that is killed while one member has the restored data and the others have the previous data.</summary>
public class KilledRestoreTests
{
    private const string Manifest = BackupTests.Manifest;

    private static readonly string[] s_hosts = ["node1", "node2", "node3"];

    [LongFact]
    public async Task A_restore_that_is_killed_after_the_first_swap_is_not_undone_and_the_next_run_finishes_it()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        string leader = await DeployAndKillRestoreAsync(swarm);

        foreach (string host in s_hosts)
            (await swarm.Lab.Docker("node1", "service", "scale", "--detach", $"orders_patroni-{host}=1")).Succeeded();
        ShellResult deploy = await swarm.Run(Manifest, "deploy", "--yes", "--maintenance-unseen");
        Assert.True(deploy.ExitCode == 1 && deploy.Output.Contains("is unfinished", StringComparison.Ordinal), deploy.Output);
        foreach (string host in s_hosts)
        {
            ShellResult running = await swarm.Lab.Docker(host, "ps", "--quiet", "--filter", $"name=orders_patroni-{host}");
            Assert.Equal("", running.Succeeded().Output.Trim());
        }
        Assert.Contains("is unfinished", (await swarm.Run(Manifest, "status")).Output, StringComparison.Ordinal);

        (await swarm.Run(Manifest, "restore", "--confirm", "orders")).Succeeded();
        Assert.Equal("1000", await BackupTests.Ask(leader, "SELECT count(*) FROM kept"));
        (await swarm.Run(Manifest, "verify")).Succeeded();
        (await swarm.Run(Manifest, "backups")).Succeeded();
    }

    [LongFact]
    public async Task A_restore_that_is_abandoned_after_the_first_swap_leaves_a_healthy_cluster_with_all_rows()
    {
        ClusterTests.SkipUnlessWanted();
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        string leader = await DeployAndKillRestoreAsync(swarm);
        (await swarm.Run(Manifest, "restore", "--abandon", "--confirm", "orders")).Succeeded();
        Assert.Equal("2000", await BackupTests.Ask(leader, "SELECT count(*) FROM kept"));
        (await swarm.Run(Manifest, "verify")).Succeeded();
        (await swarm.Run(Manifest, "backups")).Succeeded();
    }

    /// <summary>The table has 1000 rows at the restore point P, and 2000 rows when the restore starts.</summary>
    /// <returns>The connection string of the leader.</returns>
    internal static async Task<string> DeployAndKillRestoreAsync(ManifestSwarm swarm, string manifest = Manifest)
    {
        (await swarm.Run(manifest, "up", "--yes")).Succeeded();
        await DeployedCluster.Until(async () => (await BackupTests.Backups(swarm, manifest)).Length > 0, "no first backup was taken");
        string leader = swarm.ConnectionString(5000, s_hosts);
        await BackupTests.Execute(leader, "CREATE TABLE kept AS SELECT g FROM generate_series(1, 1000) g");
        (await swarm.Run(manifest, "restore-point", "P")).Succeeded();
        await BackupTests.Execute(leader, "INSERT INTO kept SELECT g FROM generate_series(1001, 2000) g");
        (await swarm.Run(manifest, "backup", "check")).Succeeded();
        await KillAfterSwapAsync(swarm, await swarm.LeaderHost(s_hosts));
        return leader;
    }

    private static async Task KillAfterSwapAsync(ManifestSwarm swarm, string host)
    {
        using Process restore = swarm.Start("restore", "--name", "P", "--confirm", "orders");
        Task<string> output = restore.StandardOutput.ReadToEndAsync();
        string directory = swarm.Topology.Patroni.Members.Single(m => m.Host == host).DataDirectory;
        try
        {
            // Killed while its job runs, so that it cannot start the member before the test has seen the swap.
            await DeployedCluster.Until(async () => restore.HasExited || await ExistsAsync("data.restoring"), "the recovery did not start");
            Assert.False(restore.HasExited, restore.HasExited ? await output : "");
        }
        finally
        {
            restore.Kill();
        }
        await Task.WhenAll(output, restore.WaitForExitAsync());
        await DeployedCluster.Until(() => ExistsAsync("data.before-*"), "the data directory was not swapped");

        async Task<bool> ExistsAsync(string name) => (await swarm.Lab.Exec(host, "sh", "-c", $"ls -d {directory}/{name}")).ExitCode == 0;
    }
}
