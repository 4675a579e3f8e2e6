using Xunit;

namespace HAPostgres;

public class Version16Tests
{
    [Theory]
    [InlineData("'extensions': ['@']", "pg_trigram", "pg_trgm", "HAPG3043")]
    [InlineData("'extensions': [@]", "'pg_logicalinspect'", "'adminpack', 'old_snapshot', 'postgis'", "HAPG3043")]
    [InlineData("'extensions': [{ 'name': 'pg_stat_statements', 'version': '@' }]", "1.11", "1.10", "HAPG3097")]
    [InlineData(
        "'extensions': ['citext'], 'grants': [{ 'role': 'app', 'schema': 's' }] @",
        "",
        ", 'schemas': [{ 'name': 's', 'owner': 'postgres' }]",
        "HAPG3097"
    )]
    [InlineData("'locale': '@'", "en_UK.UTF-8", "en_GB.UTF-8", "HAPG3097")]
    [InlineData("'localeProvider': 'icu', 'locale': '@'", "jp-JP", "ja-JP", "HAPG3097")]
    public void A_database_is_checked(string settings, string wrong, string right, string rule) =>
        Mistakes.AssertFixed(Postgres($"'databases': [{{ 'name': 'app', {settings} }}]"), wrong, right, rule);

    [Theory]
    [InlineData("timezone", "Europe/Hamburg", "Europe/Berlin", "HAPG3069")]
    [InlineData("timezone", "America/New-York", "America/Port-au-Prince", "HAPG3069")]
    [InlineData("shared_preload_libraries", "auto_explian", "auto_explain", "HAPG3035")]
    [InlineData("lc_messages", "de_DE.UTF-8", "C.UTF-8", "HAPG3097")]
    [InlineData("default_text_search_config", "germna", "german", "HAPG3070")]
    public void A_parameter_is_checked(string name, string wrong, string right, string rule) =>
        Mistakes.AssertFixed(Postgres($"'parameters': {{ '{name}': '@' }}"), wrong, right, rule);

    private static string Postgres(string settings) => $"{Samples.Pgdg} 'postgres': {{ 'version': 16, {settings} }}";
}
