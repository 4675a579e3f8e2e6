namespace HAPostgres.SqlScripts;

/// <summary>Finds invalid bytes outside the comments of an SQL file.</summary>
internal static class SqlEncoding
{
    /// <returns>The offset of the first invalid byte in a statement or in the rows of COPY, or null if there is none.</returns>
    public static int? FirstInvalid(string text) =>
        text.IndexOf(SourceText.Replacement) < 0
            ? null
            : Values(text)
                .Select(v => (int?)text.IndexOf(SourceText.Replacement, v.Start, v.End - v.Start))
                .FirstOrDefault(static i => i >= 0);

    private static IEnumerable<(int Start, int End)> Values(string text)
    {
        foreach (SqlStatement statement in SqlStatement.Split(text))
        {
            for (int at = statement.Start; SqlToken.Next(text, at) is { } token && token.Start < statement.End; at = token.End)
                yield return (token.Start, Math.Min(token.End, statement.End));
            yield return (statement.End, statement.EndOfRows(text));
        }
    }
}
