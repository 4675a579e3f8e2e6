namespace HAPostgres.Rules;

internal sealed class SharedMemoryRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3068", "PostgreSQL's shared memory is above the member's memory limit", RuleSeverity.Error);

    /// <summary>Such a server does not start, whatever its memory, where it has too many processes.</summary>
    public static bool Exceeds(RuleContext context) =>
        Total(context.SharedMemory) > context.Topology.Patroni.Resources.MemoryLimit && !TooManyProcessesRule.Of(context.Topology.Postgres);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        if (!Exceeds(context))
            return;
        ByteSize limit = topology.Patroni.Resources.MemoryLimit;
        IReadOnlyList<MemoryTerm> parts = context.SharedMemory;
        string sum = string.Join(", ", parts.Where(p => p.Size * 100 > limit).Select(static p => $"{p.Text} = {Megabytes(p.Size)}"));
        context.Report(
            Descriptor,
            $"PostgreSQL allocates {Megabytes(Total(parts))} of shared memory, more than {context.Memory.Text}. The total includes {sum}. "
                + "The kernel's OOM killer terminates PostgreSQL once this memory is used. "
                + (context.Memory is { IsWritten: false, IsAssumed: true } ? "Set \"memory\" for every host, or lower " : "Lower ")
                + $"{parts[0].Parameters[0]}. The recommended shared_buffers is a quarter of the limit, "
                + $"{Resolving.HostSizes.WholeMegabytes(limit / 4)}",
            [.. parts.SelectMany(static p => p.Paths).Distinct(), context.Memory.Setting]
        );
    }

    private static ByteSize Total(IReadOnlyList<MemoryTerm> parts) =>
        parts.Aggregate(default(ByteSize), static (sum, part) => sum + part.Size);

    private static string Megabytes(ByteSize size) => FormattableString.Invariant($"{size.Bytes >> 20}MB");
}
