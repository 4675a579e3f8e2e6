namespace HAPostgres.Json;

/// <summary>Texts that are no JSON at all: what is wrong with them is not at their first character.</summary>
internal static class OtherFormat
{
    /// <returns>What is wrong and what to do; null where it may be JSON.</returns>
    public static string? Of(string text)
    {
        // Read as UTF-8, each second byte of a Latin letter is a character of its own.
        if (text.Length > 1 && (text[0] == '\0' || text[1] == '\0'))
            return "the file is in UTF-16 without a byte order mark; save it as UTF-8";
        return IsYaml(text)
            ? "the file looks like YAML, but a manifest must be JSON: { \"name\": \"orders\", \"hosts\": [\"a\", \"b\", \"c\"] }"
            : null;
    }

    /// <summary>Whether the first line that is neither empty nor a comment starts a document, a list item or an unquoted key.</summary>
    private static bool IsYaml(string text)
    {
        using var lines = new StringReader(text.TrimStart('\uFEFF'));
        while (lines.ReadLine()?.TrimStart() is { } line)
        {
            if (line.Length > 0 && line[0] != '#')
                return line.StartsWith("---", StringComparison.Ordinal) || line.StartsWith("- ", StringComparison.Ordinal) || IsKey(line);
        }
        return false;
    }

    private static bool IsKey(string line) =>
        (char.IsLetter(line[0]) || line[0] == '_')
        && line.IndexOf(':') is > 0 and int colon
        && (colon + 1 == line.Length || char.IsWhiteSpace(line[colon + 1]))
        && line.Substring(0, colon).TrimEnd().All(static c => char.IsLetterOrDigit(c) || c is '_' or '-');
}
