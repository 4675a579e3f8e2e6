using HAPostgres.Names;
using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class SearchPathRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3098", "search_path lists a schema that is skipped", RuleSeverity.Warning);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        ILookup<string, string> owners = postgres
            .Databases.SelectMany(static d => d.Schemas)
            .ToLookup(static s => s.Name, static s => s.Owner);
        HashSet<string> known =
        [
            .. owners.Select(static o => o.Key),
            .. postgres.Databases.SelectMany(static d => d.Extensions),
            .. s_implicit,
        ];
        var spelling = new Spelling(known);
        // Migrations and SQL files can create any schema. A manifest that declares schemas and has no files probably declares them all.
        bool complete = owners.Count > 0 && postgres.Databases.All(static d => d.SqlFiles.Count == 0);
        foreach (SessionScope scope in context.Sessions)
        {
            if (!scope.Settings.TryGetValue("search_path", out string? path))
                continue;
            HashSet<string>? granted = scope is { IsBroad: false, Role: { IsGroup: false, MemberOf.Count: 0 } role }
                ? [.. context.Roles.GrantsOf(role.Name).Select(static g => g.Grant.Schema)]
                : null;
            string? fault = (IdentifierList.Split(path, postgres.Version) ?? [])
                .Select(name =>
                    !known.Contains(name) ? Undeclared(name)
                    : complete
                    && name != "public"
                    && owners.Contains(name)
                    && granted?.Contains(name) == false
                    && !owners[name].Contains(scope.Role!.Name)
                        ? $"\"{name}\", in which the role has no privileges. Add a grant with \"schema\": \"{name}\""
                    : null
                )
                .FirstOrDefault(static f => f is not null);
            if (fault is not null)
                context.Report(
                    Descriptor,
                    $"{scope.Subject}: PostgreSQL skips the search_path entry {fault}",
                    scope.PathOf("postgres.parameters.search_path")!
                );
        }

        string? Undeclared(string name) =>
            name.IndexOfAny(['\'', ',', ';']) >= 0
                ? $"\"{name}\". Separate the names with commas and omit the quotes, as in \"sales, public\""
            : spelling.Nearest(name) is { } meant && (owners.Contains(meant) || meant is "public" or "$user")
                ? $"\"{name}\", which is not declared. Did you mean \"{meant}\"?"
            : complete ? $"\"{name}\", which is not declared. Add it to the schemas of a database"
            : null;
    }

    /// <summary>PostgreSQL's own, and those that common extensions create.</summary>
    private static readonly string[] s_implicit =
    [
        "",
        "public",
        "$user",
        "pg_catalog",
        "pg_temp",
        "information_schema",
        "ag_catalog",
        "cron",
        "oracle",
        "tiger",
        "topology",
    ];
}
