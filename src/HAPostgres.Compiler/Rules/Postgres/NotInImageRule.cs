using HAPostgres.Names;
using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class NotInImageRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3069", "The image has no such time zone, locale or access method", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        // The content of an image of the user's own is not known.
        if (context.Manifest.Patroni.Image is not null || ImageInventory.Of(postgres.Version) is not ImageInventory image)
            return;
        var reported = new HashSet<string>(StringComparer.Ordinal);
        foreach (KeyValuePair<string, string> parameter in context.Parameters)
        {
            string? fault = parameter.Key.ToLowerInvariant() switch
            {
                "timezone" or "log_timezone" => TimeZone(parameter.Value, image),
                "lc_messages" when context.Session is not null && parameter.Value.Length > 0 => Locale(parameter.Value, postgres.Version),
                "lc_messages" or "default_table_access_method" when context.Session is not null => null,
                _ when Resolving.StatedParameters.IsAmerican(parameter.Key, parameter.Value) => null,
                "lc_messages" when !LibcLocale.IsBuiltIn(parameter.Value) =>
                    "messages but in English, as Patroni and 'logs' read them. Write \"C.UTF-8\"",
                var name when LibcLocale.Parameters.Contains(name) && parameter.Value.Length > 0 => Locale(
                    parameter.Value,
                    postgres.Version
                ),
                "timezone_abbreviations" when !image.TimeZoneAbbreviations.Contains(parameter.Value, LibcParsing.IgnoringCase) =>
                    "file of abbreviations of that name: PostgreSQL would reject it. It has "
                        + $"{string.Join(", ", image.TimeZoneAbbreviations)}",
                "default_table_access_method" when parameter.Value.Length > 0 && parameter.Value != "heap" =>
                    "library that brings a table access method: every CREATE TABLE would fail. Remove it; \"heap\" is the default",
                _ => null,
            };
            // initdb writes the same locale four times.
            if (
                fault is not null
                && reported.Add(parameter.Key.StartsWith("lc_", StringComparison.OrdinalIgnoreCase) ? parameter.Value : parameter.Key)
            )
                context.Report(
                    Descriptor,
                    $"{parameter.Key} is \"{parameter.Value}\", and HAPostgres's own image of PostgreSQL {postgres.Version} has no {fault}",
                    $"postgres.parameters.{parameter.Key}"
                );
        }
    }

    private static string? TimeZone(string value, ImageInventory image)
    {
        string name = value.StartsWith(":", StringComparison.Ordinal) ? value.Substring(1) : value;
        // PostgreSQL also reads offsets and POSIX's own rules, which have a digit or a sign ("-7", "CET-1CEST"), and the system's own zone.
        if (
            image.HasTimeZone(name)
            || LibcParsing.EqualsIgnoringCase(name, "GMT")
            || name is "localtime" or "posixrules"
            || name.Any(static c => c is (>= '0' and <= '9') or '+' or '-')
        )
            return null;
        string meant = Spelling.Nearest(name, image.TimeZones) is string near
            ? $"did you mean \"{near}\"?"
            : "write one such as \"Europe/Berlin\" or \"UTC\"";
        return $"such time zone: PostgreSQL would reject it; {meant}";
    }

    /// <summary>What is wrong with a locale of the C library, to follow "has no"; null where the image has it, or gets it.</summary>
    public static string? Locale(string name, int version)
    {
        if (LibcLocale.IsBuiltIn(name) || DebianPackages.Of(version)!.OfLocale(name) is not null)
            return null;
        string meant = name.Split('.', '@')[0].Replace('-', '_') + ".utf8";
        return Spelling.Nearest(meant, DebianPackages.Of(version)!.Locales) is { } near
            ? $"such locale; did you mean \"{near.Replace(".utf8", ".UTF-8")}\"?"
            : "such locale; write one for UTF-8, such as \"de_DE.UTF-8\" or \"C.UTF-8\"";
    }
}
