using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class MemoryWithoutUnitRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3010", "Memory parameter without a unit", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        if (ParameterCatalog.Of(context.Topology.Postgres.Version) is not ParameterCatalog catalog)
            return;
        foreach (KeyValuePair<string, string> parameter in context.Parameters)
        {
            // 0 and -1 are not sizes: "none", "no limit", "as another parameter". Bytes are written bare everywhere, and who copies a
            // number out of pg_settings gets what it was there: only less than PostgreSQL's own default is a unit that was forgotten.
            if (
                catalog.Find(parameter.Key) is { IsMemory: true, Unit: not "B" } facts
                && !parameter.Value.Any(char.IsLetter)
                && ParameterNumber.ReadInteger(parameter.Value, facts.Unit, out int count) == NumberFault.None
                && count > 0
                && new ByteSize((long)(count * ParameterUnits.Size(facts.Unit))) is ByteSize size
                && Usual(facts) is ByteSize usual
                && size < usual
            )
                context.Report(
                    Descriptor,
                    $"{parameter.Key} is {parameter.Value.Trim()} without a unit, so PostgreSQL reads it in units of {facts.Unit}. The "
                        + $"result is {size}, below the usual minimum of {usual}. Add a unit, as in \"{count}MB\"",
                    $"postgres.parameters.{parameter.Key}"
                );
        }
    }

    /// <summary>PostgreSQL's own default; 1MB where that is no size.</summary>
    private static ByteSize Usual(ParameterFacts facts) =>
        int.TryParse(facts.BuiltIn, out int builtIn) && builtIn > 0
            ? new ByteSize((long)(builtIn * ParameterUnits.Size(facts.Unit)))
            : ByteSize.FromMegabytes(1);
}
