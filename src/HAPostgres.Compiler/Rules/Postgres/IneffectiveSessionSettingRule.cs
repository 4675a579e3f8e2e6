using HAPostgres.Parameters;

namespace HAPostgres.Rules;

/// <summary>HAPG3094 for <c>settings</c>. <see cref="SessionParameterRule"/> runs it for each role and database.</summary>
internal sealed class IneffectiveSessionSettingRule : Rule
{
    public override RuleDescriptor Descriptor => IneffectiveRoleOptionRule.Finding;

    public override void Check(RuleContext context)
    {
        int version = context.Topology.Postgres.Version;
        foreach (string name in context.Parameters.Keys)
        {
            if (
                ModuleCatalog.Of(version)!.Find(name) is { Context: not (ParameterContext.User or ParameterContext.Superuser) }
                || ModuleCatalog.Prefix(name) is "cron" or "pg_partman_bgw"
            )
                context.ReportUnusable(
                    Descriptor,
                    $"{name} can only be set for the whole server. Move it to postgres.parameters",
                    $"postgres.parameters.{name}"
                );
        }
        foreach (string name in s_ofTransaction)
            context.Report(
                Descriptor,
                $"{name} applies to the current transaction only. Use default_{name}",
                $"postgres.parameters.{name}"
            );
    }

    private static readonly string[] s_ofTransaction = ["transaction_deferrable", "transaction_isolation", "transaction_read_only"];
}
