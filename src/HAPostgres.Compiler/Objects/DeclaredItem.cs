namespace HAPostgres.Objects;

/// <summary>What one line of the catalogue is about.</summary>
/// <param name="Kind">"role" or "database".</param>
/// <param name="What">Which part of it; empty for the role or database itself.</param>
/// <param name="Detail">Tells those apart that a plan shows as one; empty where there is but one.</param>
internal sealed record ItemKey(string Kind, string Name, string What, string Detail = "")
{
    public const string Role = "role";

    public const string Database = "database";

    /// <summary>The login, the password and the memberships of a role that the manifest no longer declares.</summary>
    public const string Access = "access";

    /// <summary>The role or database itself. It is not public, so that it is not serialized.</summary>
    internal ItemKey Whole => new(Kind, Name, "");
}

/// <summary>One thing that the manifest says of a role or a database, in the words of the catalogue.</summary>
/// <param name="Set">The statement that makes it so.</param>
internal sealed record DeclaredItem(ItemKey Key, string Value, string Set)
{
    /// <summary>Whether the statement that makes the role or database says it as well.</summary>
    public bool IsMadeWithIt { get; init; }

    /// <summary>Whether it can never change after that.</summary>
    public bool IsFixed { get; init; }

    /// <summary>Takes it back when it has left the manifest; null for what then stays.</summary>
    public string? Unset { get; init; }

    /// <summary>Whether the value is a list of names, which PostgreSQL spells in its own way.</summary>
    public bool IsNameList { get; init; }

    /// <summary>The database in which the statement runs; null for any.</summary>
    public string? Database { get; init; }

    /// <summary>The extension whose script <see cref="Set"/> runs, if any.</summary>
    public ExtensionOptions? Extension { get; init; }
}

/// <summary>One difference between the catalogue and the manifest.</summary>
/// <param name="From">What the server has; null for nothing.</param>
/// <param name="To">What the manifest says; null for nothing.</param>
/// <param name="Database">In which the statement runs; null for any.</param>
internal sealed record ObjectStep(ItemKey Key, string? From, string? To, string? Database, string Sql)
{
    /// <summary>The extension whose script the statement runs, if any.</summary>
    public ExtensionOptions? Extension { get; init; }

    public override string ToString() =>
        $"{Key.Kind} {Key.Name}{(Key.What.Length == 0 ? "" : $" {Key.What}")}"
        + (
            (From, To) switch
            {
                (null, null) => "",
                (null, _) => $": {To}",
                _ => $": {From} -> {To ?? "none"}",
            }
        );

    public static string Summary(IEnumerable<ObjectStep> steps) => string.Join(", ", Grouped(steps));

    /// <summary>Those of one thing as one, for people.</summary>
    public static IReadOnlyList<ObjectStep> Grouped(IEnumerable<ObjectStep> steps) =>
        [
            .. steps
                .GroupBy(static s => s.Key with { Detail = "" })
                .Select(static g => new ObjectStep(
                    g.Key,
                    Joined(g.Select(static s => s.From)),
                    Joined(g.Select(static s => s.To)),
                    null,
                    ""
                )),
        ];

    private static string? Joined(IEnumerable<string?> values) =>
        values.OfType<string>().Distinct().ToArray() is { Length: > 0 } some ? string.Join(", ", some) : null;
}
