using HAPostgres.Hba;
using HAPostgres.Resolving;

namespace HAPostgres.Rules;

internal sealed class HbaAddressRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3048", "pg_hba line cannot match clients by address", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        (string Path, HbaLine Line)[] lines =
        [
            .. HbaLines
                .Of(context.Manifest)
                .Where(l => !l.Line.IsLocal && !l.Line.IsLoopback && !l.Line.TakesEveryClient && !l.Line.IsLetInAnyway(context.Topology))
                // A role's password from anywhere in a company's or Docker's networks is what the cluster asks for, too.
                .Where(static l => !l.Line.AsksForPassword || !l.Line.IsForWideNetwork)
                // HAPG3046 reports lines for the cluster's own roles.
                .Where(l => !l.Line.Roles.All(r => context.Topology.OwnRoles.Contains(r.Text))),
        ];
        // A file of lines for addresses is one mistake.
        if (lines.Length > 0)
            context.Report(
                Descriptor,
                $"the line matches {lines[0].Line.Address}, but PostgreSQL sees only the address of HAProxy in the network "
                    + $"{context.Topology.Networks.Backend}, not client addresses. Use samenet, and distinguish clients by role and "
                    + "database",
                [.. lines.Select(static l => l.Path)]
            );
    }
}
