namespace HAPostgres.Rules;

internal sealed class NothingBesidePoolsRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG4029", "Few connections remain outside the pools", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        var budget = ConnectionBudget.Of(context.Topology);
        int left = budget.MaxConnections - budget.Reserved - budget.Pooled;
        // Where the pools exceed max_connections, HAPG4001 reports it.
        // The count is an estimate, of which one or two more or less are no mistake.
        if (left is >= 0 and < ConnectionBudget.Direct * 9 / 10)
            context.Report(
                Descriptor,
                fix =>
                    $"{PoolBudgetRule.Sum(context.Topology, budget)}, which leaves {left} of max_connections "
                    + $"{budget.MaxConnections} - {budget.Reserved} reserved. HAPostgres budgets {ConnectionBudget.Direct} for direct "
                    + $"clients, Patroni and monitoring. {PoolBudgetRule.Remedy(fix, context.Topology, budget)}",
                PoolBudgetRule.Paths
            );
    }
}
