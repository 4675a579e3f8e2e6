using HAPostgres.SqlScripts;

namespace HAPostgres.Client.Analyzers;

/// <summary>SQL as words, as far as an analyzer needs it: no comments, one statement after the other.</summary>
internal static class Sql
{
    /// <summary>Stands for what is known only when the program runs.</summary>
    public const char Gap = '\uFFFC';

    /// <summary>Words in capital letters, signs, and texts and names with their quotes.</summary>
    public static IEnumerable<string[]> Statements(string text)
    {
        List<string> words = [];
        for (int at = 0; SqlToken.Next(text, at) is { } token; at = token.End)
        {
            if (token.Text != ";")
            {
                words.Add(token.Text);
                continue;
            }
            if (words.Count > 0)
                yield return [.. words];
            words.Clear();
        }
        if (words.Count > 0)
            yield return [.. words];
    }
}
