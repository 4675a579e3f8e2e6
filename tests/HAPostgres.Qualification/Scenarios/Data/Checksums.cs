namespace HAPostgres.Qualification.Scenarios;

internal static class Checksums
{
    /// <summary>Covers the logged tables, materialized views and large objects, except the table of a running client.</summary>
    public const string OfPublicSchema = """
        SELECT count(*) || ' ' || md5(string_agg(
            query_to_xml(format('SELECT count(*), sum(hashtextextended(t::text, 0)) FROM %s t', oid::regclass), false, true, '')::text,
            '' ORDER BY relname))
        FROM pg_class WHERE relkind IN ('r', 'm') AND relpersistence = 'p' AND relname <> 'measured'
            AND (relnamespace = 'public'::regnamespace OR relname = 'pg_largeobject')
        """;
}
