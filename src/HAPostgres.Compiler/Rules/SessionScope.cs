namespace HAPostgres.Rules;

/// <summary>The <c>settings</c> of one role or database.</summary>
/// <param name="Path">Of the role or database.</param>
/// <param name="Settings">By names as the manifest spells them; lookups ignore case.</param>
internal sealed record SessionScope(
    string Path,
    IReadOnlyDictionary<string, string> Settings,
    RoleTopology? Role,
    DatabaseTopology? Database
)
{
    private const string Parameters = "postgres.parameters.";

    private readonly Dictionary<string, string> _spelling = Settings.Keys.ToDictionary(static k => k, StringComparer.OrdinalIgnoreCase);

    public string Subject => Role is null ? $"database \"{Database!.Name}\"" : $"role \"{Role.Name}\"";

    /// <summary>
    /// Whether the settings apply to an application as a whole: those of a database or of its owner. Other roles often have special
    /// settings on purpose.
    /// </summary>
    public bool IsBroad { get; init; }

    /// <returns>This scope's setting for a path below <c>postgres.parameters</c>; null if it does not set the parameter.</returns>
    public string? PathOf(string path) =>
        path.StartsWith(Parameters, StringComparison.Ordinal) && _spelling.TryGetValue(path.Substring(Parameters.Length), out string? name)
            ? $"{Path}.settings.{name}"
            : null;

    public static IEnumerable<SessionScope> All(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        for (int i = 0; i < postgres.Roles.Count; i++)
        {
            if (postgres.Roles[i] is { Settings.Count: > 0 } role)
                yield return new($"postgres.roles[{i}]", context.Manifest.Postgres.Roles![i].Settings, role, null)
                {
                    IsBroad = context.Roles.IsOwner(role.Name),
                };
        }
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            if (postgres.Databases[i] is { Settings.Count: > 0 } database)
                yield return new($"postgres.databases[{i}]", context.Manifest.Postgres.Databases![i].Settings, null, database)
                {
                    IsBroad = true,
                };
        }
    }
}
