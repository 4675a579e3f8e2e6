using HAPostgres.Parameters;

namespace HAPostgres.Resolving;

/// <summary>What sessions of a role or in a database begin with.</summary>
internal static class SessionSettings
{
    /// <summary>As SET ROLE has it. pg_settings, and so the catalogue, does not list it.</summary>
    public const string Role = "role";

    /// <returns>By names as PostgreSQL spells them, in which it keeps them.</returns>
    public static EquatableArray<PostgresParameter> Of(int version, IReadOnlyDictionary<string, string> stated) =>
        stated
            .Select(s => new PostgresParameter(Spelled(version, s.Key), s.Value))
            .OrderBy(static s => s.Name, StringComparer.Ordinal)
            .ToEquatableArray();

    private static string Spelled(int version, string name) =>
        name.Equals(Role, StringComparison.OrdinalIgnoreCase) ? Role : ParameterCatalog.Of(version)?.Find(name)?.Name ?? name;
}
