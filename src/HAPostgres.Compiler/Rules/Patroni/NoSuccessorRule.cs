namespace HAPostgres.Rules;

internal sealed class NoSuccessorRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG2041", "No automatic failover after the loss of a host or failure domain", RuleSeverity.Warning);

    /// <returns>The first loss after which nobody takes over; null where there is none.</returns>
    public static Succession? FirstLoss(RuleContext context)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        // HAPG2002 and HAPG2004 have the cluster in which nobody may be synchronous, or lead.
        return !patroni.CanFailOver || (patroni.SynchronousMode != SynchronousMode.Off && patroni.SynchronousCandidates < 1)
            ? null
            : Succession.Of(context.Topology, context.DomainByHost).FirstOrDefault(l => !l.HasHeir || TakesAllThatConfirmed(patroni, l));
    }

    public override void Check(RuleContext context)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        if (FirstLoss(context) is not { } loss)
            return;
        string obstacles = string.Join("; ", loss.Left.Select(static m => $"{m.Name} {Obstacle(m)}"));
        int needed = loss.Confirmed + 1;
        string Count(Advice fix) =>
            needed <= patroni.SynchronousCandidates
                ? $"Raise synchronousNodeCount to {fix.Set("patroni.synchronousNodeCount", needed)}, or spread"
                : "Spread";
        context.Report(
            Descriptor,
            fix =>
                loss.HasHeir
                    ? $"synchronousNodeCount is {patroni.SynchronousNodeCount}, and {loss.What} can contain the leader and "
                        + $"{loss.Confirmed} of its replicas ({string.Join(", ", loss.Lost.Select(static m => m.Name))}). If it fails, no "
                        + $"remaining member is known to have every acknowledged commit, so there is no automatic failover. {Count(fix)} "
                        + "the members across more failure domains"
                : loss.Left.Length == 0
                    ? $"every member is in {loss.What}, so its loss destroys all copies of the data. Place a member on a host in another "
                        + "failure domain"
                : $"if {loss.What} fails while it runs the leader, no other member can be promoted ({obstacles}). Writes stop until "
                    + "it recovers. "
                    + fix.OneOf(
                        MemberTags.Remove(fix, patroni, m =>
                            loss.Left.Contains(m) ? MemberTags.AgainstPromotion(m).Concat(MemberTags.AgainstSynchronous(m)) : []
                        )
                    ),
            "patroni.synchronousNodeCount",
            "patroni.members",
            "hosts"
        );
    }

    private static bool TakesAllThatConfirmed(PatroniTopology patroni, Succession loss) =>
        patroni.SynchronousMode != SynchronousMode.Off && loss.Confirmed >= patroni.SynchronousNodeCount;

    private static string Obstacle(PatroniMember member) =>
        member.NoFailover ? "has noFailover"
        : member.FailoverPriority is 0 ? "has failoverPriority 0"
        : member.ReplicateFrom is not null ? "streams from a replica and is never synchronous"
        : "is never synchronous";
}
