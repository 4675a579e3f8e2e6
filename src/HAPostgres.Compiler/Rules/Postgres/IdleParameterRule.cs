namespace HAPostgres.Rules;

internal sealed class IdleParameterRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3085", "Parameter is disabled by another parameter", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        foreach ((string name, string other, Func<PostgresTopology, bool> idles) in s_pairs)
        {
            // A default that is written out is no mistake, nor is what is off as well.
            string value = postgres.Setting(name);
            if (!context.Parameters.ContainsKey(name) || value == Default(postgres, name) || value is "off" or "0" || !idles(postgres))
                continue;
            string reason = postgres.FindParameter(other)?.Value ?? postgres.Setting(other);
            context.Report(
                Descriptor,
                fix => $"{name} has no effect while {other} is {reason}. Change {other}, or {fix.RemoveParameter(name, $"remove {name}")}",
                $"postgres.parameters.{name}",
                $"postgres.parameters.{other}"
            );
        }
    }

    private static string Default(PostgresTopology postgres, string name) => (postgres with { Parameters = new([]) }).Setting(name);

    private static bool Unexplained(PostgresTopology postgres) => postgres.Setting("auto_explain.log_analyze") == "off";

    private static bool Unwritten(PostgresTopology postgres) => postgres.Setting("bgwriter_lru_maxpages") == "0";

    private static readonly (string Name, string Other, Func<PostgresTopology, bool> Idles)[] s_pairs =
    [
        ("auto_explain.log_buffers", "auto_explain.log_analyze", Unexplained),
        ("auto_explain.log_triggers", "auto_explain.log_analyze", Unexplained),
        ("auto_explain.log_wal", "auto_explain.log_analyze", Unexplained),
        ("bgwriter_delay", "bgwriter_lru_maxpages", Unwritten),
        ("bgwriter_lru_multiplier", "bgwriter_lru_maxpages", Unwritten),
        ("commit_delay", "commit_siblings", static p => p.Number("commit_siblings", 5) >= p.Number("max_connections", 100)),
        ("io_workers", "io_method", static p => p.Version >= 18 && p.Setting("io_method") != "worker"),
        ("log_min_duration_sample", "log_min_duration_statement", static p =>
            p.Time("log_min_duration_statement") is { } all && p.Time("log_min_duration_sample") >= all
        ),
        ("log_statement_sample_rate", "log_min_duration_sample", static p => p.Time("log_min_duration_sample") is null),
        ("max_parallel_maintenance_workers", "max_parallel_workers", static p => p.Number("max_parallel_workers", 8) == 0),
        ("recovery_prefetch", "maintenance_io_concurrency", static p => p.Number("maintenance_io_concurrency", 10) == 0),
        ("track_activity_query_size", "track_activities", static p => p.Setting("track_activities") == "off"),
    ];
}
