using HAPostgres.SqlScripts;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>An SQL file without its enclosing BEGIN and COMMIT, so that sql_file.py can record the file in the same transaction.</summary>
/// <param name="Begin">The statements that start the transaction, with the isolation level that the file asks for.</param>
/// <param name="Body">The file with those statements and the COMMIT blanked out. Errors keep their line numbers.</param>
internal sealed record UnwrappedFile(string Begin, string Body)
{
    public static UnwrappedFile Of(string text)
    {
        SqlStatement[] all = [.. SqlStatement.Split(text).Where(static s => !s.IsMetaCommand)];
        if (SqlStatement.Wrapper(all) is not var (begin, commit))
            return new("BEGIN;", text);
        SqlStatement[] opening = [begin, .. all.Skip(1).TakeWhile(static s => s.Words is ["SET", "TRANSACTION", ..])];
        char[] body = text.ToCharArray();
        // A statement that ends in \g stays, because a \g without its statement would repeat the previous one.
        foreach (SqlStatement statement in opening.Append(commit).Where(s => text[s.End - 1] != '\\'))
        {
            for (int at = statement.Start; at < statement.End; at++)
                body[at] = body[at] == '\n' ? '\n' : ' ';
        }
        return new(string.Concat(opening.Select(static s => $"{string.Join(' ', s.Words)};")), new string(body));
    }
}
