namespace HAPostgres.Qualification.Scenarios;

internal sealed class LeaderProcessKilled : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        const string Started = "SELECT pg_postmaster_start_time()";
        string before = await cluster.Psql("postgres", Started);

        await cluster.Bash("""member $leader bash -c 'kill -KILL $(head -n 1 /var/lib/postgresql/data/postmaster.pid)'""");

        await cluster.Writer.WaitForRows(50);
        await cluster.WaitForRecovery();
        Assert.NotEqual(before, await cluster.Psql("postgres", Started, cluster.Leader));
    }
}

/// <summary>If the lease decides, Swarm can restart the member before its lock expires, so the leader does not have to change.</summary>
internal sealed class LeaderContainerKilled : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string before = await cluster.Member(cluster.Leader);

        await cluster.Bash("on $leader docker kill $(container $leader)");

        await cluster.Writer.WaitForRows(50);
        await cluster.WaitForRecovery();
        Assert.NotEqual(before, await cluster.Member(cluster.Leader));
    }
}

internal sealed class LeaderHostLost : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        (string lost, int timeline) = (cluster.Leader, cluster.Writer.Timeline);

        await cluster.Lab.KillEngine(lost);
        await cluster.Writer.WaitForRows(20);
        await cluster.Lab.StartEngine(lost);

        await cluster.WaitForRecovery(after: timeline);
        Assert.NotEqual(lost, await cluster.FindLeader());
    }
}

/// <summary>When the host returns, Swarm starts a second task of each service there before it stops the first one.</summary>
internal sealed class LeaderPartitioned : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        (string isolated, int timeline) = (cluster.Leader, cluster.Writer.Timeline);
        string container = await cluster.Member(isolated);
        await using WriterWatch watch = WriterWatch.Start(cluster.Lab);

        await cluster.Lab.Cut(isolated);
        await cluster.Writer.WaitForRows(20);
        await cluster.Bash("await 'on $(other $leader) docker node inspect --format {{.Status.State}} $leader | grep down'");
        await cluster.Lab.Heal(isolated);
        await LabCluster.Until(
            async () => await cluster.Lab.Containers(isolated, $"orders_patroni-{isolated}") is [string only] && only != container,
            "Swarm did not replace the member's task"
        );

        await cluster.WaitForRecovery(after: timeline);
        Assert.NotEqual(isolated, await cluster.FindLeader());
        Assert.Contains("postgres", watch.Programs);
        Assert.True(watch.Faults.Count == 0, string.Join('\n', watch.Faults));
    }
}

/// <summary>In maintenance mode, no replica is promoted automatically.</summary>
internal sealed class ManualFailover : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        const string Synchronous = "SELECT application_name FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum') LIMIT 1";
        string candidate = await cluster.Psql("postgres", Synchronous);
        int timeline = cluster.Writer.Timeline;
        await cluster.Hapg("pause", "--yes");
        (await cluster.TryHapg("switchover", "--yes")).Refused(1, "maintenance mode", "resume");
        await cluster.Bash(
            """
            member $leader bash -c 'kill -INT $(head -n 1 /var/lib/postgresql/data/postmaster.pid)'
            await 'member $(other $leader) patronictl list | grep "$leader.*stopped"'
            """
        );

        await cluster.Hapg("failover", "--to", candidate, "--yes");
        await cluster.Writer.WaitForRows(20);
        await cluster.Hapg("resume");

        await cluster.WaitForRecovery(after: timeline);
        Assert.Equal(candidate, $"patroni-{await cluster.FindLeader()}");
    }
}
