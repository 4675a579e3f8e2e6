using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class EveryStatementLoggedRule : Rule
{
    public override RuleDescriptor Descriptor { get; } = new("HAPG3032", "Every statement is written to the log", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        if (!context.IsBroad)
            return;
        ClusterTopology topology = context.Topology;
        if (topology.Postgres.SlowQueries is { Milliseconds: < 10 } slow)
            context.Report(
                Descriptor,
                $"postgres.slowQueries is {slow}: ordinary statements take that long, and each goes to the log with its plan. Write the "
                    + "duration from which a statement is slow, such as \"500ms\"",
                "postgres.slowQueries"
            );
        foreach ((string name, string value, string remedy) in s_loud)
        {
            if (IsLoaded(topology.Postgres, name) && topology.Postgres.Setting(name) == value)
                context.Report(
                    Descriptor,
                    $"{name} is {value}: every statement goes to the log, with the passwords and personal data in it, and the "
                        + $"{topology.Logging.MaxFiles} files of {topology.Logging.MaxSize} that Docker keeps are soon all of one hour. "
                        + $"{remedy}",
                    $"postgres.parameters.{name}"
                );
        }
    }

    /// <summary>What is not loaded logs nothing, which HAPG3034 reports.</summary>
    private static bool IsLoaded(PostgresTopology postgres, string name) =>
        name.IndexOf('.') < 0
        || (postgres.FindParameter(name) is not null && PreloadedLibraries.Of(postgres).Any(l => l.Library == ModuleCatalog.Prefix(name)));

    private static readonly (string Name, string Value, string Remedy)[] s_loud =
    [
        ("log_statement", "all", "Write \"ddl\", or use pg_stat_statements"),
        ("log_min_duration_statement", "0", "Write the duration from which a statement is slow, such as 1s"),
        ("auto_explain.log_min_duration", "0", "Write the duration from which a plan is worth reading, such as 1s"),
        ("log_duration", "on", "Use log_min_duration_statement with the duration from which a statement is slow"),
    ];
}
