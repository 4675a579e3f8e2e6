namespace HAPostgres.Rules;

internal sealed class RecoveryTimeObjectiveRule : Rule
{
    private const string Objective = "objectives.recoveryTime";

    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9001", "The recovery time objective (RTO) cannot be met", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        if (context.Topology.Objectives.RecoveryTime is not Duration promised || context.Recovery.Keeps(promised))
            return;
        FaultEstimate[] broken =
        [
            .. context
                .Recovery.Faults.Where(f => f.Promised && f.Exceeds(promised))
                .OrderByDescending(static f => f.WritesStop?.Milliseconds ?? long.MaxValue),
        ];
        FaultEstimate worst = broken[0];
        string time = worst.WritesStop is Duration longest
            ? $"writes can stop for {worst.Because} = {longest}"
            : $"writes stop until the failure is repaired, because {worst.Because}";
        string others =
            broken.Length == 1
                ? ""
                : ". Other cases that exceed the objective: "
                    + $"{string.Join("; ", broken.Skip(1).Select(static f => $"{f.Fault} ({f.WritesStopText})"))}";
        string lease = worst.LeaseReason is { } reason ? $" The replicas wait for the leader lock to expire, because {reason}." : "";
        ManifestEdit[]? faster = worst.WritesStop is null ? null : ShorterTimeouts.Find(context.Topology, e => e.Keeps(promised));
        context.Report(
            Descriptor,
            fix => $"{Objective} is {promised}, but if {worst.Fault}, {time}{others}.{lease} {Remedy(fix, context, worst, faster)}",
            // If the manifest has raised a timeout, that value is the cause.
            [.. (faster ?? []).SelectMany(Sources).Where(context.States), Objective, worst.Setting]
        );
    }

    // The default of leaderSilenceTimeout is derived from ttl.
    private static string[] Sources(ManifestEdit edit) =>
        edit.Path == "patroni.leaderSilenceTimeout" ? [edit.Path, "patroni.ttl"] : [edit.Path];

    private static string Remedy(Advice fix, RuleContext context, FaultEstimate worst, ManifestEdit[]? faster)
    {
        if (worst.WritesStop is not Duration longest)
        {
            string grow = Placement
                .Of(context, worst.Setting)
                .Grow(fix, worst.Setting.EndsWith(".members", StringComparison.Ordinal) ? 3 : 2);
            return $"No objective can be met until you {grow}. If that is not possible, {fix.Remove(Objective, "remove the objective")}";
        }
        if (faster is not null)
            return fix.OneOf(fix.Apply(faster), fix.Change("raise", Objective, longest));
        Duration? best = RecoveryEstimate
            .Of(ShorterTimeouts.Fastest(context.Topology))
            .Faults.Where(static f => f.Promised)
            .Max(static f => f.WritesStop);
        return $"Shorter timeouts cannot meet this objective, because their lowest recommended values result in {best}. "
            + fix.OneOf(fix.Change("raise", Objective, longest));
    }
}
