using HAPostgres.Hba;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class HbaPlainRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG8022", "pg_hba line accepts connections without TLS", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        (string Path, HbaLine Line)[] lines =
        [
            .. HbaLines
                .Of(context.Manifest)
                .Where(static l => l.Line.TakesPlain && l.Line.TakesEveryClient && l.Line.Method != "reject")
                // "host" for all roles is PostgreSQL's own sample; a line that no client matches is HAPG3048's.
                .Where(l => l.Line.Type != "host" || !l.Line.IsLetInAnyway(context.Topology)),
        ];
        // Whoever writes "host" writes it in every line.
        if (lines.Length > 0)
            context.Report(
                Descriptor,
                fix =>
                    $"\"{lines[0].Line.Type}\" accepts connections without TLS, which exposes queries and results on the network. Use "
                    + fix.Apply([.. lines.Select(static l => new ManifestEdit(l.Path, ManifestEdit.ToJson(l.Line.WithTls)))], "hostssl"),
                [.. lines.Select(static l => l.Path)]
            );
    }
}
