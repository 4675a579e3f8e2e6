namespace HAPostgres.Qualification.Scenarios;

internal sealed class ReplicasRejected() : Outage("The leader's `pg_hba.conf` rejects the replicas", first: "Fix the quoted error.")
{
    private const string Edit =
        "on $leader sed --in-place SCRIPT /var/lib/patroni/$leader/data/pg_hba.conf; sql $leader 'SELECT pg_reload_conf()'";

    public override Clients MayInterrupt => Clients.Report;

    public override async Task Run(LiveCluster cluster)
    {
        string output = await cluster.Bash(
            $"""
            {Edit.Replace("SCRIPT", "'1i host replication all all reject'")}
            sql $leader 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication'
            await '! member $leader patronictl list | grep streaming'
            fails hapg doctor
            """
        );
        Assert.DoesNotContain("reinit", output, StringComparison.Ordinal);
        await Repair(cluster, "does not stream: .*pg_hba.conf rejects replication", Edit.Replace("SCRIPT", "1d"));
    }
}

internal sealed class ReplicaWalDeleted() : Outage("A replica's WAL files were deleted", "hapg reinit …")
{
    public override Clients MayInterrupt => Clients.Report;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            host=$(other $leader)
            on $host docker pause $(container $host)
            on $host rm -r /var/lib/patroni/$host/data/pg_wal
            on $host docker kill $(container $host)
            await 'on $host docker logs $(container $host) |& grep FATAL.*pg_wal'
            await 'member $leader patronictl list | grep "$host.*start"'
            """
        );
        await Repair(cluster, "cannot continue with its data: .*pg_wal", shell: "COMMAND --confirm patroni-$(other $leader)");
    }
}
