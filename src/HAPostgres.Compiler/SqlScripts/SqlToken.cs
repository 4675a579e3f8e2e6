namespace HAPostgres.SqlScripts;

/// <summary>A word, a sign, a string or a quoted name. The analyzers compile this file too.</summary>
/// <param name="Text">As written, except that keywords and unquoted names are in upper case.</param>
/// <param name="IsClosed">False for a string, quoted name or comment that the text ends in.</param>
internal readonly record struct SqlToken(int Start, string Text, bool IsClosed = true)
{
    public int End => Start + Text.Length;

    /// <summary>Reads the first token from <paramref name="at"/> on, in one pass. Skips white space and comments.</summary>
    /// <returns>Null at the end of the text.</returns>
    public static SqlToken? Next(string text, int at)
    {
        while (at < text.Length)
        {
            if (char.IsWhiteSpace(text[at]))
                at++;
            else if (Has(text, at, "--"))
                at = EndOfLine(text, at);
            else if (!Has(text, at, "/*"))
                return Read(text, at);
            else if (EndOfComment(text, at) is int end)
                at = end;
            else
                return new(at, text.Substring(at), IsClosed: false);
        }
        return null;
    }

    public static int EndOfLine(string text, int at) => text.IndexOf('\n', at) is >= 0 and int end ? end : text.Length;

    private static SqlToken Read(string text, int start)
    {
        char first = text[start];
        int? end = start + 1;
        if (first is '\'' or '"')
            end = EndOfQuoted(text, start, escapes: false);
        else if (first is 'e' or 'E' && Has(text, start + 1, "'"))
            end = EndOfQuoted(text, start + 1, escapes: true);
        else if (IsWordPart(first))
            return new(start, text.Substring(start, EndOfWord(text, start, dollars: true) - start).ToUpperInvariant());
        else if (first == '$' && EndOfWord(text, start + 1, dollars: false) is int tagEnd && Has(text, tagEnd, "$"))
        {
            string tag = text.Substring(start, tagEnd + 1 - start);
            end = text.IndexOf(tag, tagEnd + 1, StringComparison.Ordinal) is >= 0 and int closing ? closing + tag.Length : null;
        }
        return new(start, text.Substring(start, (end ?? text.Length) - start), IsClosed: end is not null);
    }

    private static int EndOfWord(string text, int at, bool dollars)
    {
        while (at < text.Length && (IsWordPart(text[at]) || (dollars && text[at] == '$')))
            at++;
        return at;
    }

    private static int? EndOfQuoted(string text, int start, bool escapes)
    {
        char quote = text[start];
        for (int at = start + 1; at < text.Length; at++)
        {
            if ((escapes && text[at] == '\\') || (text[at] == quote && at + 1 < text.Length && text[at + 1] == quote))
                at++;
            else if (text[at] == quote)
                return at + 1;
        }
        return null;
    }

    /// <summary>Block comments nest.</summary>
    private static int? EndOfComment(string text, int at)
    {
        for (int depth = 0; at < text.Length; at++)
        {
            int change =
                Has(text, at, "/*") ? 1
                : Has(text, at, "*/") ? -1
                : 0;
            at += Math.Abs(change);
            if ((depth += change) == 0)
                return at + 1;
        }
        return null;
    }

    private static bool IsWordPart(char c) => char.IsLetterOrDigit(c) || c == '_';

    private static bool Has(string text, int at, string part) => string.CompareOrdinal(text, at, part, 0, part.Length) == 0;
}
