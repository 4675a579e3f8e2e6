namespace HAPostgres.SqlScripts;

/// <summary>Finds the statements of an SQL file that fail when <c>deploy</c> runs the file in one transaction.</summary>
internal sealed class SqlFileCheck(PostgresTopology postgres, DatabaseTopology database)
{
    private readonly OwnerStatements _owner = new(postgres, database);

    private readonly MissingObjects _missing = new(postgres, database);

    private readonly TableOrder _tables = new();

    /// <summary>Call this for each file of the database, in the order in which they run.</summary>
    public IEnumerable<ManifestDiagnostic> Run(SourceText file)
    {
        SqlStatement[] all = [.. Unconditional(SqlStatement.Split(file.Text))];
        SqlStatement? closing = SqlStatement.Wrapper(all)?.Commit;
        foreach (SqlStatement statement in all)
        {
            var span = new SourceSpan(file, statement.Start, statement.End);
            // These two have to see every statement.
            string? missing = _missing.Warning(statement),
                order = _tables.Warning(statement);
            if (statement.Unclosed is { } open)
                yield return new(
                    BuildRules.SqlStatement,
                    "the string, quoted name or comment that starts here is never closed. Close it",
                    new SourceSpan(file, open.Start, open.Start + 1).ToLocation()
                );
            else if (!ReferenceEquals(statement, closing) && Error(statement) is { } error)
                yield return new(BuildRules.SqlStatement, error, span.ToLocation());
            else if ((SqlSyntax.Warning(statement) ?? _owner.Warning(statement) ?? missing ?? order) is { } warning)
                yield return new(BuildRules.SqlPrivilege, warning, span.ToLocation());
        }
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
