namespace HAPostgres.Runtime;

/// <summary>A command that a message recommends.</summary>
/// <param name="Arguments">Words that need no quoting.</param>
/// <param name="Sql">The statements of the command psql.</param>
internal sealed record Invocation(string Arguments, bool IsDocker = false, string? Sql = null)
{
    public static Invocation Hapg(string arguments) => new(arguments);

    public static Invocation Docker(string arguments) => new(arguments, IsDocker: true);

    public override string ToString() => $"{(IsDocker ? "docker " : "")}{Arguments}{(Sql is null ? "" : $" -- -c '{Sql}'")}";
}
