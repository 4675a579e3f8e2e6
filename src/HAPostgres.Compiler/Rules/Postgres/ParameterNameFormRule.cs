using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class ParameterNameFormRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3014", "Parameter name is a syntax error in postgresql.conf", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        foreach (string name in context.Manifest.Postgres.Parameters.Keys)
        {
            if (name.Contains('.') && !ParameterName.IsQualified(name))
                context.ReportUnusable(
                    Descriptor,
                    $"\"{name}\" is a syntax error in postgresql.conf, so PostgreSQL would not start. Use the form extension.parameter, "
                        + "with only letters, digits and underscores in both parts",
                    $"postgres.parameters.{name}"
                );
        }
    }
}
