namespace HAPostgres.Rules;

internal sealed class LosingNothingRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG9002", "The data loss objective (RPO) cannot be met", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        ClusterTopology topology = context.Topology;
        if (topology.Objectives.DataLoss != DataLossObjective.None || topology.Patroni.Members.Count < 2)
            return;
        string objective = $"objectives.dataLoss is \"none\"{(context.States("objectives.dataLoss") ? "" : ", the default")}";
        if (topology.Patroni.SynchronousMode == SynchronousMode.Off)
            context.Report(
                Descriptor,
                fix =>
                    $"{objective}, but with synchronousMode \"off\", a failover loses commits that the replicas have not received. "
                    + fix.OneOf(fix.Change("set", "patroni.synchronousMode", "on"), fix.Change("set", "objectives.dataLoss", "some")),
                "patroni.synchronousMode",
                "objectives.dataLoss"
            );
        else if (context.Manifest.Patroni.SynchronousModeStrict is false)
            context.Report(
                Descriptor,
                fix =>
                    $"{objective}, but with synchronousModeStrict false, a leader without replicas acknowledges commits that only it has. "
                    + fix.OneOf(fix.Change("set", "patroni.synchronousModeStrict", true), fix.Change("set", "objectives.dataLoss", "some")),
                "patroni.synchronousModeStrict",
                "objectives.dataLoss"
            );
        if (topology.Patroni.AllowCommitCancellation)
            context.Report(
                Descriptor,
                fix =>
                    $"{objective}, but with allowCommitCancellation a commit that the driver cancels is reported as successful "
                    + "before any replica has it. "
                    + fix.OneOf(
                        fix.Remove("patroni.allowCommitCancellation", "remove the setting"),
                        fix.Change("set", "objectives.dataLoss", "some")
                    ),
                "patroni.allowCommitCancellation",
                "objectives.dataLoss"
            );
        if (topology.Postgres.CommitsLocally)
            context.Report(
                Descriptor,
                fix =>
                    $"{objective}, but synchronous_commit \"{topology.Postgres.FindParameter("synchronous_commit")!.Value}\" "
                    + "acknowledges a commit before any replica has it. "
                    + fix.OneOf(
                        fix.Remove("postgres.parameters.synchronous_commit", "remove the parameter"),
                        fix.Change("set", "objectives.dataLoss", "some")
                    ),
                "postgres.parameters.synchronous_commit",
                "objectives.dataLoss"
            );
    }
}
