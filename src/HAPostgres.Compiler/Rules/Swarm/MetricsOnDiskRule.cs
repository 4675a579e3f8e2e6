namespace HAPostgres.Rules;

internal sealed class MetricsOnDiskRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG7047", "Metrics alone can fill the disk", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        if (context.Topology.Monitoring?.Prometheus is not { } prometheus)
            return;
        int index = context.Topology.Hosts.ToList().FindIndex(h => h.Name == prometheus.Host);
        // Prometheus counts neither what it is about to delete nor the copy that it makes when it puts files together.
        if (index < 0 || context.Topology.Hosts[index].Disk is not { } disk || prometheus.MaxSize < disk / 6 * 5)
            return;
        context.Report(
            Descriptor,
            $"Prometheus may keep {prometheus.MaxSize} of metrics, and the disk of \"{prometheus.Host}\" has {disk}: it is full before the "
                + "oldest metrics go, and with it all that runs there. Lower maxSize, to a tenth of the disk",
            "monitoring.prometheus.maxSize",
            FormattableString.Invariant($"hosts[{index}].disk")
        );
    }
}
