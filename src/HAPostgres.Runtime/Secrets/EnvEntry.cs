using System.Text.RegularExpressions;

namespace HAPostgres.Runtime.Secrets;

/// <summary>An assignment or a comment in <c>.env</c>. docs/passwords.md lists the differences from Docker Compose's syntax.</summary>
/// <param name="Name">Empty if the line assigns nothing.</param>
/// <param name="Comment">The rest of the line from its comment sign on.</param>
internal sealed partial record EnvEntry(string Name, string Value, string Comment, bool Exported = false, bool UsesColon = false)
{
    /// <summary>Another server's password can contain " #". The passwords that 'setup' accepts have no spaces.</summary>
    public const string ImportPassword = "HAPOSTGRES_IMPORT_PASSWORD";

    /// <returns>Null if the syntax is invalid.</returns>
    public static EnvEntry? Parse(string text)
    {
        text = text.Trim();
        if (text.Contains('\0', StringComparison.Ordinal))
            return null;
        if (NoAssignment().Match(text) is { Success: true } other)
            return new("", "", other.Groups["comment"].Value);
        if (Assignment().Match(text) is not { Success: true, Groups: var parts } start)
            return null;
        string name = parts["name"].Value;
        (string value, string comment) = SplitValue(text[start.Length..], name == ImportPassword);
        return new(name, value, comment, parts["export"].Success, parts["colon"].Success);
    }

    /// <summary>Adds quotes only if the value needs them.</summary>
    /// <exception cref="DeployException">No line can represent the value.</exception>
    public static string Format(string name, string value) =>
        Array.Find([$"{name}={value}", $"{name}='{value}'", $"{name}=\"{value}\""], line =>
            !line.AsSpan().ContainsAny('\r', '\n', SourceText.Replacement) && Parse(line)?.Value == value
        )
        ?? throw DeployException.PreconditionMissing(
            $"The value of {name} cannot be stored in .env, because it has a line break, ambiguous quotes or the character U+FFFD.",
            $"Store the value in a file, and set {name}_FILE to its path."
        );

    private static (string Value, string Comment) SplitValue(string rest, bool mayContainSpaces)
    {
        string text = rest.TrimStart();
        bool enclosed = text is ['"', .., '"'] or ['\'', .., '\''];
        // "a"#b" is a password, and "a" # see "b" is a password with a comment.
        if (
            QuotedWithComment().Match(text) is { Success: true, Groups: var parts }
            && (!enclosed || (parts["gap"].Length > 0 && !mayContainSpaces))
        )
            return (parts["value"].Value[1..^1], parts["comment"].Value);
        if (enclosed)
            return (text[1..^1], "");
        return !mayContainSpaces && CommentSign().Match(rest) is { Success: true, Index: int at }
            ? (rest[..at].Trim(), rest[(at + 1)..])
            : (text, "");
    }

    /// <summary>A name without a value refers to the environment. It must be in upper case, unlike a stray piece of a password.</summary>
    [GeneratedRegex(@"^((export\s+)?[A-Z_][A-Z0-9_]*)?\s*(?<comment>#.*)?\z", RegexOptions.NonBacktracking)]
    private static partial Regex NoAssignment();

    [GeneratedRegex(@"^(?<export>export\s+)?(?<name>[\w.\[\]-]+)\s*(=|(?<colon>:))", RegexOptions.NonBacktracking)]
    private static partial Regex Assignment();

    [GeneratedRegex("""^(?<value>"(?s:.*?)"|'(?s:.*?)')(?<gap>\s*)(?<comment>#.*)\z""", RegexOptions.NonBacktracking)]
    private static partial Regex QuotedWithComment();

    [GeneratedRegex(@"\s#", RegexOptions.NonBacktracking)]
    private static partial Regex CommentSign();
}
