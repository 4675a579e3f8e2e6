namespace HAPostgres.Rules;

internal sealed class StrictWithoutSpareRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG2007", "Strict synchronous mode without a spare replica", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        if (
            patroni.SynchronousModeStrict
            && patroni.SynchronousMode != SynchronousMode.Off
            && patroni is { SynchronousCandidates: 1, SynchronousNodeCount: 1 }
        )
            context.Report(
                Descriptor,
                $"synchronousModeStrict is set, but apart from the leader only 1 of {patroni.Members.Count} members can be synchronous. "
                    + "If that replica or the leader fails, all writes block until it returns. Add a member, or set "
                    + "synchronousModeStrict to false",
                "patroni.synchronousModeStrict",
                "patroni.members",
                "hosts"
            );
    }
}
