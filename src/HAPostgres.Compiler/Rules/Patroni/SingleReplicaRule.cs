namespace HAPostgres.Rules;

internal sealed class SingleReplicaRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG2007", "A cluster with one synchronous replica must choose between waiting and data loss", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        if (
            patroni is { SynchronousMode: not SynchronousMode.Off, SynchronousCandidates: 1, SynchronousNodeCount: 1 }
            && context.Topology.Objectives.DataLoss == DataLossObjective.None
            && context.Manifest.Patroni.SynchronousModeStrict is null
        )
            context.Report(
                Descriptor,
                fix =>
                    $"apart from the leader, only 1 of {patroni.Members.Count} members can be synchronous. While that replica or the "
                    + "leader is down, commits must either wait or be acknowledged without a second copy. "
                    + fix.OneOf(
                        $"{fix.Change("set", "patroni.synchronousModeStrict", true)} to wait",
                        $"{fix.Change("set", "objectives.dataLoss", "some")} to accept a possible loss"
                    ),
                "patroni.members",
                "hosts"
            );
    }
}
