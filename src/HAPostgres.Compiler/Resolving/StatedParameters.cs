using HAPostgres.Manifests;

namespace HAPostgres.Resolving;

/// <summary>The manifest's parameters, without what whole files say of the system that they were written on.</summary>
internal static class StatedParameters
{
    public static IReadOnlyDictionary<string, string> Of(Manifest manifest) =>
        manifest
            .Postgres.Parameters.Where(static p => !LeavesToSystem(p.Key, p.Value))
            .ToDictionary(
                static p => p.Key,
                p => manifest.Patroni.Image is null && IsAmerican(p.Key, p.Value) ? "C.UTF-8" : p.Value,
                StringComparer.Ordinal
            );

    /// <summary>
    /// What initdb writes into most files. The locale C has the same words, numbers and dates, and needs no package.
    /// </summary>
    public static bool IsAmerican(string parameter, string value) =>
        parameter.StartsWith("lc_", StringComparison.OrdinalIgnoreCase)
        && (value == "en_US" || value.StartsWith("en_US.", StringComparison.Ordinal));

    private static bool LeavesToSystem(string parameter, string value) =>
        value == "0" && parameter.StartsWith("tcp_keepalives_", StringComparison.OrdinalIgnoreCase);
}
