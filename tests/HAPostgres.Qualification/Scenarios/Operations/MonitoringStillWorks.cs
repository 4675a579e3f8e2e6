namespace HAPostgres.Qualification.Scenarios;

/// <summary>The bundled Prometheus scrapes every target with the passwords and certificates that the earlier scenarios have left.</summary>
internal sealed class MonitoringStillWorks : Scenario
{
    public override Clients MayInterrupt => Clients.None;

    public override async Task Run(LiveCluster cluster)
    {
        using StackPrometheus prometheus = new(cluster.Lab.AddressOf("node3"), cluster.Topology.HAProxy);
        await cluster.Hapg("backup");

        // Each of the three hosts has a proxy, a host exporter, a pooler, PostgreSQL, Patroni and etcd. There is one repository.
        await UntilSeries("up == 1", 19);
        await UntilSeries("pg_up == 1", 3);
        await UntilSeries("patroni_primary == 1", 1);
        await UntilSeries("time() - max(hapostgres_backup_end_time_seconds) < 300", 1);

        Task UntilSeries(string query, int count) =>
            LabCluster.Until(async () => (await prometheus.AskAsync(query)).Count == count, $"'{query}' does not have {count} series");
    }
}
