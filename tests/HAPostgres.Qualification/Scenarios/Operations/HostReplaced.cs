namespace HAPostgres.Qualification.Scenarios;

/// <summary>Follows "Replace a lost host" in docs/hosts.md.</summary>
internal sealed class HostReplaced : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Lab.KillEngine("node2");
        await cluster.Bash("await 'docker node inspect --format {{.Status.State}} node2 | grep down'");
        await cluster.Writer.WaitForRows(20);

        await cluster.Hapg("setup", "--yes", "--map", "node2=node4");
        await cluster.Hapg("deploy", "--yes");

        Assert.DoesNotContain("orders.", await cluster.Bash("docker node inspect --format '{{json .Spec.Labels}}' node2"));
        await cluster.Bash("docker node demote node2; await 'docker node rm node2'");
        await cluster.Hapg("certs", "renew", "pgbouncer", "postgresql", "haproxy", "--yes");
        // These logins verify that the renewed certificates have the new host's address.
        foreach (int port in (int[])[cluster.Topology.PgBouncer.Port, cluster.Topology.HAProxy.PrimaryPort])
            await Sql.Execute(cluster.View.ConnectionString(port, "node4"), "SELECT 1");
        string member = await cluster.Lab.Container("node4", "orders_patroni-node2");
        Assert.Equal("t", await cluster.Psql("node4", member, "app", $"SELECT count(*) > 0 FROM {ContinuousWriter.Table}"));
    }
}
