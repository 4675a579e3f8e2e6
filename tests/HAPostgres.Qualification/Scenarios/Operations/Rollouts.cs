namespace HAPostgres.Qualification.Scenarios;

/// <summary>The edit needs a new task for every member, and a restart of PostgreSQL.</summary>
internal sealed class KilledRollout : Scenario
{
    public override Clients MayInterrupt => Clients.Unpooled;

    public override async Task Run(LiveCluster cluster)
    {
        string[] before = await cluster.Members();
        await cluster.Edit(static m =>
        {
            m["postgres"]!["parameters"]!["shared_buffers"] = "96MB";
            m["patroni"]!["resources"]!["limits"]!["memory"] = "1100MB";
        });

        await cluster.WithoutClientErrors(async () =>
        {
            await cluster.KillAt("patroni-node", ["deploy", "--yes"], async () =>
                (await cluster.TryHapg("deploy", "--yes")).Refused(1, "Another command is running", "'deploy'")
            );
            Assert.Equal(2, (await cluster.TryHapg("plan")).ExitCode);
            await cluster.Hapg("deploy", "--yes");
        });

        Assert.Empty(before.Intersect(await cluster.Members()));
        foreach (string host in LiveCluster.Hosts)
            Assert.Equal("96MB", await cluster.Psql("postgres", "SHOW shared_buffers", host));
    }
}

/// <summary>A member that does not start stops the rolling update, and the recommended rollback restores it.</summary>
internal sealed class FailedRollout : Scenario
{
    private const string Image = "127.0.0.1:1/example/database:1";

    public override Clients MayInterrupt => Clients.Report;

    public override async Task Run(LiveCluster cluster)
    {
        string[] before = await cluster.Members();
        string started = await cluster.Psql("postgres", "SELECT pg_postmaster_start_time()");
        await cluster.Bash(
            $"""
            for host in $hosts; do
              copy=$(on $host docker create {cluster.Topology.Patroni.Image})
              on $host docker commit --change 'ENTRYPOINT ["false"]' $copy {Image}
              on $host docker rm --volumes $copy
            done
            """
        );
        await cluster.Edit(static m => m["patroni"]!["image"] = Image);

        await cluster.WithoutClientErrors(async () =>
        {
            ShellResult deploy = await cluster.TryHapg("deploy", "--yes", "--timeout", "25s");
            Assert.NotEqual(0, deploy.ExitCode);
            Assert.Contains("--rollback", deploy.Output, StringComparison.Ordinal);
            string[][] running = await Task.WhenAll(LiveCluster.Hosts.Select(h => cluster.Lab.Containers(h, $"orders_patroni-{h}")));
            Assert.Equal(2, before.Intersect(running.SelectMany(static ids => ids)).Count());

            await cluster.Hapg("deploy", "--rollback", "--yes");
        });

        // A custom image also changes shared_preload_libraries. The rollback cancels that pending restart.
        Assert.Equal(started, await cluster.Psql("postgres", "SELECT pg_postmaster_start_time()"));
        Assert.Equal(2, before.Intersect(await cluster.Members()).Count());
        await cluster.Edit(static m => m["patroni"]!.AsObject().Remove("image"));
    }
}
