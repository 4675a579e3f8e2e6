namespace HAPostgres.SqlScripts;

/// <summary>A parsed SQL file, with the findings that apply to every database that runs it in one transaction.</summary>
internal sealed class SqlScript
{
    public SqlScript(SourceText file)
    {
        SqlStatement[] all = [.. Unconditional(SqlStatement.Split(file.Text))];
        SqlStatement? closing = SqlStatement.Wrapper(all)?.Commit;
        Text = file.Text;
        Steps = [.. all.Select(s => new Step(s, new(file, s.Start, s.End), Check(file, s, closing), MissingObjects.Candidates(s.Words)))];
    }

    public string Text { get; }

    public IReadOnlyList<Step> Steps { get; }

    /// <param name="Candidates">The result of <see cref="MissingObjects.Candidates"/>.</param>
    public sealed record Step(SqlStatement Statement, SourceSpan Span, ManifestDiagnostic? Finding, int[] Candidates);

    private static ManifestDiagnostic? Check(SourceText file, SqlStatement statement, SqlStatement? closing)
    {
        if (statement.Unclosed is { } open)
            return new(
                BuildRules.SqlStatement,
                "the string, quoted name or comment that starts here is never closed. Close it",
                new SourceSpan(file, open.Start, open.Start + 1).ToLocation()
            );
        var span = new SourceSpan(file, statement.Start, statement.End);
        return !ReferenceEquals(statement, closing) && Error(statement) is { } error
                ? new(BuildRules.SqlStatement, error, span.ToLocation())
            : SqlSyntax.Warning(statement) is { } warning ? new(BuildRules.SqlPrivilege, warning, span.ToLocation())
            : null;
    }

    /// <summary>The statements that psql certainly runs, as far as they can be split reliably.</summary>
    private static IEnumerable<SqlStatement> Unconditional(IEnumerable<SqlStatement> statements)
    {
        int conditions = 0;
        foreach (SqlStatement statement in statements)
        {
            if (statement.Words is ["\\if", ..])
            {
                conditions++;
                yield return statement;
            }
            else if (statement.Words is ["\\endif", ..])
                conditions--;
            else if (statement.Words is ["\\q" or "\\quit", ..] or ["SET", .., "STANDARD_CONFORMING_STRINGS", _, not ("ON" or "'on'")])
                yield break;
            else if (conditions == 0)
                yield return statement;
        }
    }

    private static string? Error(SqlStatement statement) =>
        statement.Words switch
        {
            ["ROLLBACK", "TO", ..] or ["ROLLBACK", _, "TO", ..] => null,
            ["COMMIT" or "END" or "ROLLBACK" or "ABORT", ..] or ["PREPARE", "TRANSACTION", ['\'', ..]] =>
                $"{statement.Words[0]} ends the transaction in which deploy runs the whole file. Remove it, or split the file. Only one "
                    + "BEGIN at the start and one COMMIT at the end are allowed",
            ["\\c" or "\\connect", ..] =>
                "\\connect ends the transaction in which deploy runs the whole file. Remove it, and list the file in the sqlFiles of the "
                    + "target database",
            var words when !statement.IsMetaCommand && words.Count(static w => w == "(") != words.Count(static w => w == ")") =>
                "the parentheses of this statement do not match. Add the missing parenthesis",
            _ when OutsideTransaction(statement) is var (name, remedy) =>
                $"{name} cannot run inside a transaction, but deploy runs each file in a single transaction. {remedy}",
            _ => null,
        };

    /// <summary>The callers of PreventInTransactionBlock in PostgreSQL.</summary>
    private static (string Name, string Remedy)? OutsideTransaction(SqlStatement statement)
    {
        const string Psql = "Run it with psql instead",
            Blocking = "Remove CONCURRENTLY, or run the statement with psql";
        string[] words = statement.Words;
        return words switch
        {
            ["CREATE" or "DROP", "INDEX", "CONCURRENTLY", ..] or ["CREATE", "UNIQUE", "INDEX", "CONCURRENTLY", ..] => (
                $"{words[0]} INDEX CONCURRENTLY",
                Blocking
            ),
            ["REINDEX", _, "CONCURRENTLY", ..] or ["REINDEX", "(", "CONCURRENTLY", ")" or ",", ..] => ("REINDEX CONCURRENTLY", Blocking),
            ["REINDEX", "SCHEMA" or "DATABASE" or "SYSTEM", ..] => ($"REINDEX {words[1]}", Psql),
            ["ALTER", "TABLE", .., "CONCURRENTLY"] when statement.Has("DETACH", "PARTITION") => ("DETACH PARTITION CONCURRENTLY", Blocking),
            ["VACUUM", ..] => ("VACUUM", "Use ANALYZE if the file needs fresh statistics"),
            ["CLUSTER"] or ["CLUSTER", "VERBOSE"] => ("CLUSTER without a table", "Specify the table"),
            ["CREATE", "DATABASE", ..] => ("CREATE DATABASE", "Declare the database in postgres.databases"),
            ["DROP", "DATABASE", ..] or ["CREATE" or "DROP", "TABLESPACE", ..] or ["DISCARD", "ALL"] => ($"{words[0]} {words[1]}", Psql),
            ["ALTER", "DATABASE", _, "SET", "TABLESPACE", ..] => ("ALTER DATABASE SET TABLESPACE", Psql),
            ["ALTER", "SYSTEM", ..] => ("ALTER SYSTEM", "Set the parameter in postgres.parameters"),
            ["CREATE", "SUBSCRIPTION", ..] when !words.Contains("CONNECT") && !words.Contains("CREATE_SLOT") => (
                "CREATE SUBSCRIPTION",
                Psql
            ),
            _ => null,
        };
    }
}
