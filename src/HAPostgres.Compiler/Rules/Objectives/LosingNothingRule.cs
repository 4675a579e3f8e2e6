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
                $"{objective}, but with synchronousMode \"off\", a failover loses commits that the replicas have not received. Set "
                    + "synchronousMode to \"on\", or dataLoss to \"some\"",
                "patroni.synchronousMode",
                "objectives.dataLoss"
            );
        if (topology.Patroni.AllowCommitCancellation)
            context.Report(
                Descriptor,
                $"{objective}, but with allowCommitCancellation a commit that the driver cancels is reported as successful before any "
                    + "replica has it. Remove the setting, or set dataLoss to \"some\"",
                "patroni.allowCommitCancellation",
                "objectives.dataLoss"
            );
        if (topology.Postgres.CommitsLocally)
            context.Report(
                Descriptor,
                $"{objective}, but synchronous_commit \"{topology.Postgres.FindParameter("synchronous_commit")!.Value}\" acknowledges a "
                    + "commit before any replica has it. Remove the parameter, or set dataLoss to \"some\"",
                "postgres.parameters.synchronous_commit",
                "objectives.dataLoss"
            );
    }
}
