namespace HAPostgres.Rules;

internal sealed class IgnoredParametersRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG4011", "The pooler drops a setting that clients rely on", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        ClusterTopology cluster = context.Topology;
        (string Name, string Path)[] dropped =
        [
            .. cluster
                .PgBouncer.IgnoreStartupParameters.Select(static (n, i) => (Name: n, Path: $"pgbouncer.ignoreStartupParameters[{i}]"))
                .Where(p => s_effects.ContainsKey(p.Name) && cluster.Postgres.FindParameter(p.Name) is null)
                // With this version the pooler keeps it, whatever it is told to ignore.
                .Where(p => p.Name != "search_path" || cluster.Postgres.Version < 18),
        ];
        if (dropped.Length > 0)
            context.Report(
                Descriptor,
                $"{string.Join("; ", dropped.Select(static p => $"a client that sends {p.Name} at login is let in, but {s_effects[p.Name]}"))}. "
                    + "Leave it out, and such a client is refused with the name of the parameter; set that for the client's role by ALTER "
                    + "ROLE … SET, or for all in postgres.parameters",
                [.. dropped.Select(static p => p.Path)]
            );
    }

    private const string Unlimited = "without that limit";

    private static readonly Dictionary<string, string> s_effects = new(StringComparer.Ordinal)
    {
        ["default_transaction_isolation"] = "its transactions are isolated as the server's default says",
        ["idle_in_transaction_session_timeout"] = Unlimited,
        ["lock_timeout"] = Unlimited,
        ["options"] = "without anything that it sets there, such as search_path",
        ["role"] = "keeps the rights of the role that logged in",
        ["search_path"] = "reads and writes tables of another schema",
        ["statement_timeout"] = Unlimited,
        ["transaction_timeout"] = Unlimited,
    };
}
