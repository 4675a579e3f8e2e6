namespace HAPostgres.Rules;

internal sealed class FewConnectionsPerSourceRule : Rule
{
    /// <summary>The connections that hapg opens at once from an operator's machine, with a margin.</summary>
    private const int Least = 8;

    public override RuleDescriptor Descriptor { get; } =
        new("HAPG5011", "The connection limit per client address is too low", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        Check(context, "haproxy", context.Manifest.HAProxy.MaxConnectionsPerSource);
        Check(context, "pgbouncer", context.Manifest.PgBouncer.MaxConnectionsPerSource);
    }

    private void Check(RuleContext context, string service, int? limit)
    {
        string path = $"{service}.maxConnectionsPerSource";
        if (limit < Least)
            context.Report(
                Descriptor,
                fix =>
                    $"{path} is {limit}, but application pools and hapg commands open more concurrent connections than that. The "
                    + "excess connections are rejected. "
                    + fix.OneOf(fix.Change("raise", path, Least), fix.Remove(path, "remove the setting")),
                path
            );
    }
}
