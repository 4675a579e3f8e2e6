namespace HAPostgres.SqlScripts;

/// <summary>A statement of an SQL file, or a meta-command of psql.</summary>
/// <param name="Words">The text of its tokens; of a meta-command, its name with the backslash and then its arguments.</param>
/// <param name="Unclosed">A string, quoted name or comment that the file ends in.</param>
internal sealed record SqlStatement(int Start, int End, string[] Words, SqlToken? Unclosed = null)
{
    public bool IsMetaCommand => Words[0][0] == '\\';

    public bool Has(string first, string second) => Words.Skip(1).Where((word, i) => word == second && Words[i] == first).Any();

    /// <summary>The name that a quoted or unquoted word stands for.</summary>
    public static string Name(string word) => word[0] == '"' ? word.Trim('"') : word.ToLowerInvariant();

    /// <summary>For a CREATE statement, the kind of object and the words from its name on; otherwise null.</summary>
    public (string Kind, string[] FromName)? Created { get; } =
        Words is ["CREATE", ..]
        && Words.Skip(1).SkipWhile(static w => w is "OR" or "REPLACE" or "UNLOGGED" or "MATERIALIZED" or "UNIQUE").ToArray()
            is [var kind, ..] rest
            ? (kind, [.. rest.Skip(rest is [_, "IF", "NOT", "EXISTS", ..] ? 4 : 1)])
            : null;

    /// <summary>Splits a file as psql does: at semicolons outside parentheses and function bodies. Skips the rows of COPY.</summary>
    public static IEnumerable<SqlStatement> Split(string text)
    {
        List<string> words = [];
        int start = 0,
            parentheses = 0,
            blocks = 0,
            at = 0;
        while (SqlToken.Next(text, at) is { } token)
        {
            at = token.End;
            start = words.Count == 0 ? token.Start : start;
            if (!token.IsClosed)
            {
                yield return new(start, at, [.. words, token.Text], token);
                yield break;
            }
            SqlStatement? command = token.Text == "\\" ? MetaCommand(text, token.Start) : null;
            // \g, \gset and \gexec send the statement.
            bool ends = command is null
                ? token.Text == ";" && parentheses <= 0 && blocks == 0
                : command.Words[0] is "\\g" or "\\gx" or "\\gset" or "\\gexec";
            SqlStatement? statement = ends && words.Count > 0 ? new(start, at, [.. words]) : null;
            if (ends)
                (words, parentheses, blocks) = ([], 0, 0);
            else if (command is null)
            {
                parentheses += token.Text switch
                {
                    "(" => 1,
                    ")" => -1,
                    _ => 0,
                };
                blocks += BlockChange(words, token.Text, blocks);
                words.Add(token.Text);
            }
            foreach (SqlStatement found in new[] { statement, command }.OfType<SqlStatement>())
            {
                yield return found;
                at = found.EndOfRows(text);
            }
        }
        if (words.Count > 0)
            yield return new(start, at, [.. words]);
    }

    /// <returns>The first and the last statement, if they start and commit a transaction.</returns>
    public static (SqlStatement Begin, SqlStatement Commit)? Wrapper(IEnumerable<SqlStatement> statements) =>
        statements.Where(static s => !s.IsMetaCommand).ToList() is [var first, .., var last]
        && first.Words is ["BEGIN", ..] or ["START", "TRANSACTION", ..]
        && last.Words is ["COMMIT" or "END"] or ["COMMIT" or "END", "WORK" or "TRANSACTION"]
            ? (first, last)
            : null;

    /// <summary>Within BEGIN ATOMIC, END also closes CASE.</summary>
    private static int BlockChange(List<string> before, string word, int blocks) =>
        word switch
        {
            "ATOMIC" when before is [.., "BEGIN"] => 1,
            "CASE" when blocks > 0 => 1,
            "END" when blocks > 0 => -1,
            _ => 0,
        };

    private static SqlStatement MetaCommand(string text, int start)
    {
        int end = SqlToken.EndOfLine(text, start);
        string[] words = text.Substring(start, end - start).Split([' ', '\t', ';'], StringSplitOptions.RemoveEmptyEntries);
        return new(start, end, [words[0], .. words.Skip(1).Select(static w => w.ToUpperInvariant())]);
    }

    /// <returns>The end of the rows that follow COPY FROM STDIN. For other statements, this is <see cref="End"/>.</returns>
    public int EndOfRows(string text) =>
        Words[0] is not ("COPY" or "\\copy") || !Has("FROM", "STDIN") ? End
        : text.IndexOf("\n\\.\n", End, StringComparison.Ordinal) is >= 0 and int end ? end + "\n\\.".Length
        : text.Length;
}
