using HAPostgres.Parameters;

namespace HAPostgres.Rules;

internal sealed class DatabaseLocaleRule : Rule
{
    public override RuleDescriptor Descriptor { get; } =
        new("HAPG3089", "Invalid database encoding, locale or template", RuleSeverity.Error);

    public override void Check(RuleContext context)
    {
        PostgresTopology postgres = context.Topology.Postgres;
        // The content of an image of the user's own is not known.
        ImageInventory? image = context.Manifest.Patroni.Image is null ? ImageInventory.Of(postgres.Version) : null;
        int? own = image is null ? null : postgres.Version;
        for (int i = 0; i < postgres.Databases.Count; i++)
        {
            DatabaseTopology database = postgres.Databases[i];
            string path = $"postgres.databases[{i}]";
            if (OfLocale(database, image, own) is { } fault)
                context.Report(
                    OfLocale(database, null, null) is null ? ExtensionOptionsRule.WarningOn16(context, Descriptor) : Descriptor,
                    $"{database.Name}: {fault}",
                    $"{path}.{(database.Locale is null ? "localeProvider" : "locale")}",
                    $"{path}.encoding"
                );
            if (OfTemplate(database, postgres.Databases.Take(i)) is { } unfit)
                context.Report(Descriptor, $"{database.Name}: {unfit}", $"{path}.template", $"{path}.locale", $"{path}.encoding");
        }
    }

    private static string? OfLocale(DatabaseTopology database, ImageInventory? image, int? version) =>
        database.LocaleProvider == LocaleProvider.Icu ? OfIcu(database, image) : OfLibrary(database, version);

    private static string? OfIcu(DatabaseTopology database, ImageInventory? image) =>
        database.Locale is not { } locale
            ? "ICU requires a locale. Specify a language tag, as in \"locale\": \"de-DE\", or \"und\" for the root locale"
        : s_notOfIcu.Contains(database.Encoding)
            ? $"ICU does not support the encoding {database.Encoding}. Remove the encoding to use UTF8, or remove localeProvider and "
                + "locale"
        : locale.Split('-', '_', '@')[0] is var language && image?.HasLanguage(language) == false
            ? $"ICU has no language \"{language}\" and would fall back to the root collation. Use a language tag such as \"de-DE\""
        : null;

    /// <param name="version">Of the product's own image; null for another one.</param>
    private static string? OfLibrary(DatabaseTopology database, int? version)
    {
        if (database.Locale is not { } locale)
            return null;
        if (version is { } own && NotInImageRule.Locale(locale, own) is { } fault)
            return $"the locale is \"{locale}\", but libc in the HAPostgres image has no {fault}";
        string encoding = database.Encoding ?? "UTF8";
        bool isOfUtf8 = locale.Split('.').Last().Replace("-", "").StartsWith("utf8", StringComparison.OrdinalIgnoreCase);
        return !isOfUtf8 || encoding is "UTF8" or "SQL_ASCII"
            ? null
            : $"the locale \"{locale}\" requires UTF8, but the encoding is {encoding}. Use the locale \"C\", which supports every "
                + "encoding, or remove the locale or the encoding";
    }

    private static string? OfTemplate(DatabaseTopology database, IEnumerable<DatabaseTopology> earlier) =>
        database.Template is null or "template0" ? null
        : (database.Encoding is not null || database.LocaleProvider is not null) && !MatchesTemplate(database, earlier)
            ? $"a database created from {database.Template} inherits its encoding and locale. Remove these options, or use \"template0\""
        : database.Template == "template1" || earlier.Any(d => d.Name == database.Template) ? null
        : $"the template \"{database.Template}\" does not exist when this database is created. Use template0, template1, or a database "
            + "that is listed earlier in postgres.databases";

    private static bool MatchesTemplate(DatabaseTopology database, IEnumerable<DatabaseTopology> earlier)
    {
        // A template can itself be a copy. Null represents template1.
        DatabaseTopology? origin = earlier
            .Reverse()
            .Aggregate((DatabaseTopology?)null, (found, d) => d.Name == (found ?? database).Template ? d : found);
        return (database.Encoding ?? "UTF8") == (origin?.Encoding ?? "UTF8")
            && (
                database is { Encoding: "UTF8", Locale: null }
                || (database.LocaleProvider, database.Locale) == (origin?.LocaleProvider, origin?.Locale)
            );
    }

    /// <summary>Encodings of PostgreSQL for which ICU has no name (pg_enc2icu_tbl in encnames.c).</summary>
    private static readonly string?[] s_notOfIcu = ["SQL_ASCII", "EUC_JIS_2004", "MULE_INTERNAL", "LATIN10", "WIN874"];
}
