namespace HAPostgres.Rules;

internal sealed class DuplicateServiceNameRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG1004", "Two services have the same name", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        var taken = new HashSet<string>(StringComparer.Ordinal) { ServiceNames.PgBouncer, ServiceNames.HAProxy };
        if (topology.Monitoring is not null)
            taken.Add(ServiceNames.Metrics);
        if (topology.Monitoring?.Prometheus is not null)
            taken.Add(ServiceNames.Prometheus);
        if (topology.Monitoring?.Prometheus?.Grafana is not null)
            taken.Add(ServiceNames.Grafana);
        if (topology.Monitoring?.StatusPage is not null)
            taken.UnionWith([ServiceNames.Status, ServiceNames.StatusCollector]);
        if (topology.ImportFrom is not null)
            taken.Add(ServiceNames.Import);
        if (topology.StandbyOf?.Repository is { } upstream)
            taken.Add(upstream.Source.Name);
        for (int i = 0; i < topology.Etcd.Members.Count; i++)
            Check(topology.Etcd.Members[i].Name, $"etcd.members[{i}]");
        for (int i = 0; i < topology.Patroni.Members.Count; i++)
            Check(topology.Patroni.Members[i].Name, $"patroni.members[{i}]");
        for (int i = 0; i < topology.Backup?.Repositories.Count; i++)
            Check(topology.Backup.Repositories[i].Name, $"backup.repositories[{i}]");

        void Check(string name, string path)
        {
            if (!taken.Add(name))
                context.Report(
                    Descriptor,
                    $"the stack already has a service named \"{name}\". Choose another name for this member",
                    $"{path}.name",
                    $"{path}.host",
                    "hosts"
                );
        }
    }
}
