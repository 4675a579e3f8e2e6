namespace HAPostgres.Containers;

public sealed class RestoreTests() : ContainerCluster("a", "b")
{
    [Fact]
    public async Task A_point_in_time_restore_elects_a_member_that_the_failsafe_key_does_not_list()
    {
        Manifest["backup"]!["verify"] = "never";
        await HapgAsync("setup");
        await HapgAsync("deploy");
        // The target must be later than the end of the backup, which is recorded in whole seconds.
        await WaitForBackupAsync(static report => report.Set.Backups.Any(static b => b.Stop.AddSeconds(2) < DateTimeOffset.UtcNow));
        await QueryAsync(CreateTable);
        await InsertAsync("before the target");
        string target = await QueryAsync("SELECT clock_timestamp()::text");
        await InsertAsync("after the target");
        string replica = await PsqlAsync("orders_patroni-a", "SELECT pg_is_in_recovery()") == "t" ? "patroni-a" : "patroni-b";
        await RemoveFromFailsafeAsync(replica);

        await HapgAsync($"restore --time \"{target}\" --member {replica} --confirm orders");

        Assert.Equal("f", await PsqlAsync($"orders_{replica}", "SELECT pg_is_in_recovery()"));
        await InsertAsync("after the restore");
        await AssertRowsAsync("before the target, after the restore", "orders_patroni-a", "orders_patroni-b");
        await WaitForBackupAsync(static report => !report.Unseen.Any() && !report.UnknownLosses.Any());
        Assert.DoesNotContain("has lost", await HapgAsync("backups"), StringComparison.Ordinal);
    }

    private async Task RemoveFromFailsafeAsync(string member)
    {
        await Swarm.Client.UpdateServiceAsync(
            $"orders_{member}",
            static service =>
            {
                service.Mode!.Replicated!.Replicas = 0;
                return service;
            },
            Cancel
        );
        await Swarm.Newest($"orders_{member}").Completion;
        // This saves waiting for the member's lease to expire.
        await EtcdAsync("del", $"members/{member}");
        await UntilAsync("the failsafe key lists only the leader", async () =>
            await EtcdAsync("get", "failsafe") is { Length: > 0 } key && !key.Contains(member, StringComparison.Ordinal)
        );
    }

    private Task<string> EtcdAsync(string command, string key) =>
        ExecAsync("orders_etcd-a", "entrypoint", "etcdctl", command, $"{Topology.Patroni.Namespace}/{Topology.Patroni.Scope}/{key}");
}
