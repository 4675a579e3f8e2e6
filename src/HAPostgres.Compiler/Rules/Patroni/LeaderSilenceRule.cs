namespace HAPostgres.Rules;

internal sealed class LeaderSilenceRule : Rule
{
    private const string Setting = "patroni.leaderSilenceTimeout";

    private static readonly Duration s_shortest = Duration.FromSeconds(1);

    public override RuleDescriptor Descriptor { get; } =
        new("HAPG2043", "leaderSilenceTimeout is shorter than 1s or not shorter than ttl", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PatroniTopology patroni = context.Topology.Patroni;
        if (patroni.LeaderSilenceTimeout is not Duration silence)
            return;
        if (silence < s_shortest)
            context.Report(
                Descriptor,
                fix =>
                    $"leaderSilenceTimeout is {silence}, but the minimum is {s_shortest}. A busy leader can be silent for that long, so "
                    + "the replicas would replace a healthy leader. "
                    + Remedy(fix, "raise"),
                Setting
            );
        else if (silence >= patroni.Ttl)
            context.Report(
                Descriptor,
                fix =>
                    $"leaderSilenceTimeout is {silence}, but it must be shorter than ttl {patroni.Ttl}. The leader lock would expire "
                    + "before the replicas release it. "
                    + Remedy(fix, "lower"),
                Setting,
                "patroni.ttl"
            );

        string Remedy(Advice fix, string verb) =>
            fix.OneOf(
                fix.Change(verb, Setting, EarlyRelease.DefaultTimeout(patroni.Ttl)),
                $"set it to {fix.Set(Setting, default(Duration))} to turn the early release off"
            );
    }
}
