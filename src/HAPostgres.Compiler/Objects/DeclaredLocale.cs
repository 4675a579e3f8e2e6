using static HAPostgres.Objects.SqlText;

namespace HAPostgres.Objects;

/// <summary>Encoding, locale and template of a database: it gets them when it is made, and keeps them.</summary>
internal static class DeclaredLocale
{
    /// <summary>What follows the owner in <c>CREATE DATABASE</c>.</summary>
    public static string Options(DatabaseTopology database)
    {
        bool stated = database.Encoding is not null || database.LocaleProvider is not null;
        string options = (database.Template ?? (stated ? "template0" : null)) is { } template ? $" TEMPLATE {Name(template)}" : "";
        if (database.Encoding is { } encoding)
            options += $" ENCODING {Literal(encoding)}";
        // The cluster's own locale is of UTF8 alone.
        string? plain = database.Encoding is null or "UTF8" ? null : "C";
        if (database is { LocaleProvider: LocaleProvider.Icu, Locale: { } language })
            options += $" LOCALE_PROVIDER icu ICU_LOCALE {Literal(language)}";
        else if ((plain = database.Locale ?? plain) is not null)
            options += " LOCALE_PROVIDER libc";
        return plain is null ? options : $"{options} LOCALE {Literal(plain)}";
    }

    public static IEnumerable<DeclaredItem> Of(DatabaseTopology database)
    {
        var key = new ItemKey(ItemKey.Database, database.Name, "");
        if (database.Encoding is { } encoding)
            yield return new(key with { What = "encoding" }, encoding, "") { IsMadeWithIt = true, IsFixed = true };
        if (database.Locale is { } locale)
            yield return new(
                key with
                {
                    What = "locale",
                },
                $"{(database.LocaleProvider == LocaleProvider.Icu ? "icu" : "libc")} {locale}",
                ""
            )
            {
                IsMadeWithIt = true,
                IsFixed = true,
            };
    }

    /// <summary>
    /// PostgreSQL writes language tags in a form of its own: their parts in another order, and without "true". The C library knows
    /// "C.UTF-8" as "C.utf8", too.
    /// </summary>
    public static bool IsSame(string one, string other) => Parts(one).SequenceEqual(Parts(other));

    private static IEnumerable<string> Parts(string locale) =>
        locale
            .ToLowerInvariant()
            .Replace("utf-8", "utf8")
            .Split('-', '_')
            .Where(static p => p != "true")
            .OrderBy(static p => p, StringComparer.Ordinal);
}
