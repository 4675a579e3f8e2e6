using HAPostgres.Hba;

namespace HAPostgres.Projects;

internal sealed class StandbyBehaviourRule : StandbyRule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG9317", "A standby cluster would behave differently after promotion", RuleSeverity.Warning);

    protected override IEnumerable<Difference> Differences(ClusterTopology standby, StandbyTopology followed, ClusterTopology other)
    {
        (string Path, string Here, string There)[] differ =
        [
            .. s_meaning
                .Select(n => (Path: $"postgres.parameters.{n}", Here: standby.Postgres.Setting(n), There: other.Postgres.Setting(n)))
                .Append((Path: "pgbouncer.poolMode", Here: Spelt(standby.PgBouncer.PoolMode), There: Spelt(other.PgBouncer.PoolMode)))
                .Where(static s => Plain(s.Here) != Plain(s.There)),
        ];
        string[] paths = [.. differ.Select(static d => d.Path)];
        if (differ.Length > 0)
            yield return new(
                string.Join(", ", differ.Select(d => $"{d.Path.Split('.').Last()} is \"{d.Here}\" here and \"{d.There}\" in {other.Name}"))
                    + $". After {standby.Name} is promoted, the same statements would behave differently. Use the same values in "
                    + "both manifests",
                paths,
                paths
            );
        // Whom a line asks for a password, the cluster's own last line asks as well.
        string[] lines =
        [
            .. other
                .Postgres.Hba.Where(static l => HbaReader.Read(l, out _) is { AsksForPassword: false })
                .Select(Fields)
                .Except(standby.Postgres.Hba.Select(Fields)),
        ];
        if (lines.Length > 0)
            yield return new(
                $"{other.Name} has pg_hba.conf lines that are missing from {standby.Name} (\"{lines[0]}\"). After promotion, "
                    + "connections that these lines reject or authenticate by another method would use password authentication. Add "
                    + "the lines to both manifests",
                ["postgres.hba"],
                ["postgres.hba"]
            );
    }

    /// <summary>Parameters that decide what a statement means, or how its result is written.</summary>
    private static readonly string[] s_meaning =
    [
        "array_nulls",
        "bytea_output",
        "datestyle",
        "default_text_search_config",
        "default_transaction_isolation",
        "intervalstyle",
        "lc_monetary",
        "lc_numeric",
        "lc_time",
        "search_path",
        "standard_conforming_strings",
        "timezone",
        "transform_null_equals",
    ];

    /// <summary>Without what makes no difference: "UTC" is "GMT", and "a, b" is "a,b".</summary>
    private static string Plain(string value) =>
        value.Replace(" ", "").Replace("pg_catalog.", "").ToLowerInvariant() is var plain && plain is "utc" or "etc/utc" ? "gmt" : plain;

    private static string Fields(string line) =>
        string.Join(" ", HbaTokens.Split(line).Select(static f => string.Join(",", f.Select(static t => t.Text))));

    private static string Spelt(PoolMode mode) => mode.ToString().ToLowerInvariant();
}
