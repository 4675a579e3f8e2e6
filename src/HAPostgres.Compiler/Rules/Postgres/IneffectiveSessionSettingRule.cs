using HAPostgres.Names;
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
        if (context.Parameters.TryGetValue("search_path", out string? path))
            CheckSearchPath(context, IdentifierList.Split(path, version) ?? []);
    }

    /// <remarks>Migrations can create any schema, so only a name that is close to a declared one is reported.</remarks>
    private void CheckSearchPath(RuleContext context, IReadOnlyList<string> names)
    {
        IEnumerable<DatabaseTopology> databases = context.Session!.Database is { } own ? [own] : context.Topology.Postgres.Databases;
        HashSet<string> known = [.. databases.SelectMany(static d => d.Schemas).Select(static s => s.Name), .. s_builtIn];
        foreach (string name in names.Where(n => !known.Contains(n)).Take(MostNames))
        {
            string? fault =
                name.IndexOfAny(['\'', ',', ';']) >= 0 ? "Separate the names with commas and omit the quotes, as in \"sales, public\""
                : known.FirstOrDefault(k => IsTypo(name, k)) is { } meant ? $"Did you mean \"{meant}\"?"
                : null;
            if (fault is not null)
                context.ReportUnusable(
                    Descriptor,
                    $"search_path lists \"{name}\", which is not a declared schema, and PostgreSQL silently skips it. {fault}",
                    "postgres.parameters.search_path"
                );
        }
    }

    private static bool IsTypo(string name, string known) =>
        name.Length > 3 && !name.Any(char.IsDigit) && new EditDistance().Between(name.ToLowerInvariant(), known, 1) is not null;

    private const int MostNames = 100;

    private static readonly string[] s_builtIn = ["public", "$user", "pg_catalog", "pg_temp"];
}
