namespace HAPostgres.Rules;

internal sealed class HostServicePortRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG1019", "A published port is commonly used by a host service", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        foreach ((string path, int port) in PortCollisionRule.Published(context.Topology))
        {
            if (s_services.TryGetValue(port, out string? service))
                context.Report(
                    Descriptor,
                    $"{path} is {port}, the port of {service}. The container cannot start on a host that uses this port. Choose another "
                        + "port",
                    path
                );
        }
    }

    private static readonly Dictionary<int, string> s_services = new()
    {
        [22] = "SSH",
        [53] = "DNS",
        [2375] = "the Docker API",
        [2376] = "the Docker API with TLS",
        [9100] = "the Prometheus node exporter",
    };
}
