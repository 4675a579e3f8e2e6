using HAPostgres.Runtime;

namespace HAPostgres.Containers;

public sealed class BackupTests() : ContainerCluster("a", "b")
{
    private const string Repository = "orders_backup-a";

    [LongFact]
    public async Task Backups_that_a_switchover_interrupts_are_explained_or_repeated_and_a_loss_is_reported()
    {
        await HapgAsync("setup");
        await HapgAsync("deploy");
        string first = "";
        await WaitForBackupAsync(report => report.Verified.Any() && (first = report.Set.Backups[0].Label) != "");
        await HapgAsync("backups");

        var failure = await Assert.ThrowsAsync<DeployException>(() => SwitchOverDuringAsync(() => HapgAsync("backup --full")));
        Assert.Matches("interrupted: the leader changed from patroni-. to patroni-.", failure.Message);
        Assert.Contains("'backup --full' again", failure.Remedy, StringComparison.Ordinal);
        await HapgAsync("backup --full");

        await SwitchOverDuringAsync(() => ExecAsync(Repository, "rm", "-r", "/var/lib/pgbackrest/archive", "/var/lib/pgbackrest/backup"));
        await WaitForBackupAsync(static report => report.Losses.Any(static l => l.IsReplaced) && report.Verified.Any());

        string backups = await HapgAsync("backups");
        Assert.Contains(first, backups, StringComparison.Ordinal);
        Assert.Contains("possible only to times since", backups, StringComparison.Ordinal);
        Assert.Contains(
            "the backup was interrupted: the leader changed",
            (await Sandbox.RunAsync("docker", "logs", Swarm.Newest(Repository).Name)).Output,
            StringComparison.Ordinal
        );
    }

    /// <summary>A lock keeps the backup running until the leader stops.</summary>
    private async Task SwitchOverDuringAsync(Func<Task> startBackup)
    {
        string leader = await PsqlAsync("orders_patroni-a", "SELECT pg_is_in_recovery()") == "f" ? "orders_patroni-a" : "orders_patroni-b";
        // The first connection to a database also needs that lock.
        await PsqlAsync(leader, "SELECT", "hapostgres");
        Task holder = PsqlAsync(leader, "BEGIN; LOCK pg_tablespace; SELECT pg_sleep(600)", "postgres");
        await UntilSessionAsync(leader, "wait_event = 'PgSleep'");
        Task backup = startBackup();
        await UntilSessionAsync(leader, "wait_event_type = 'Lock' AND application_name LIKE 'pgBackRest%'");
        await HapgAsync("switchover");
        await Wait.CompletionAsync(holder);
        await backup;
    }

    private Task UntilSessionAsync(string member, string condition) =>
        UntilAsync(condition, async () =>
            await PsqlAsync(member, $"SELECT count(*) FROM pg_stat_activity WHERE {condition}", "postgres") != "0"
        );
}
