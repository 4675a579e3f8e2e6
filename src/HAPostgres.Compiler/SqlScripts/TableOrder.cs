using static HAPostgres.SqlScripts.SqlStatement;

namespace HAPostgres.SqlScripts;

/// <summary>Finds a table that is created twice, or after a statement that needs it.</summary>
internal sealed class TableOrder
{
    private readonly HashSet<string> _created = [];

    private readonly HashSet<string> _used = [];

    public string? Warning(SqlStatement statement)
    {
        string[] words = statement.Words;
        // After these statements, a name can mean another table.
        if (
            words is ["DROP" or "DO" or "CALL" or "SELECT" or "SET" or "RESET" or "ROLLBACK" or "\\if", ..]
            || words.Any(static w => w is "RENAME" or "SCHEMA" or "TEMP" or "TEMPORARY")
        )
        {
            _created.Clear();
            _used.Clear();
            return null;
        }
        string? warning = words is ["CREATE", "TABLE", not "IF", ..] ? Create(TableAt(words, 2)) : null;
        _used.UnionWith(Uses(statement).Select(at => TableAt(words, at)));
        return warning;
    }

    private string? Create(string table) =>
        !_created.Add(table) ? $"an earlier statement already creates the table \"{table}\". Remove the duplicate"
        : _used.Contains(table)
            ? $"an earlier statement uses the table \"{table}\" before it exists. Change the order of the statements or of sqlFiles"
        : null;

    /// <returns>The positions of the names of tables that must exist.</returns>
    private static IEnumerable<int> Uses(SqlStatement statement) =>
        statement.Words switch
        {
            ["INSERT", "INTO", _, ..] or ["ALTER", "TABLE", not ("IF" or "ONLY"), ..] => [2],
            ["COPY", not "(", ..] => [1],
            ["CREATE", "TABLE", ..] => After("REFERENCES", statement.Words),
            _ when statement.Created is ("INDEX", _) => After("ON", statement.Words),
            _ => [],
        };

    private static IEnumerable<int> After(string keyword, string[] words) =>
        Enumerable.Range(1, words.Length - 1).Where(i => words[i - 1] == keyword);

    private static string TableAt(string[] words, int at) =>
        at + 2 < words.Length && words[at + 1] == "." ? $"{Name(words[at])}.{Name(words[at + 2])}" : Name(words[at]);
}
