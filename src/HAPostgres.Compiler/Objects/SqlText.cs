namespace HAPostgres.Objects;

/// <summary>Names and values as SQL that psql reads spells them.</summary>
internal static class SqlText
{
    public static string Name(string name) => $"\"{name.Replace("\"", "\"\"")}\"";

    public static string Literal(string text) => $"'{text.Replace("'", "''")}'";

    /// <summary>The environment variable in which a script of the image hands a password file's value to psql.</summary>
    public static string PasswordVariable(string target) =>
        $"HAPG_{Names.Patterns.Create("[^a-zA-Z0-9_]").Replace(target, "_").ToUpperInvariant()}";

    /// <summary>Completes a CREATE ROLE or ALTER ROLE statement with the password from a secret.</summary>
    internal static string WithPassword(string statement, string target) =>
        $"\\unset role_password\n\\getenv role_password {PasswordVariable(target)}\n{statement} PASSWORD :'role_password';";

    /// <summary>An expression for the OID of a role.</summary>
    internal static string RoleId(string role) => $"{Literal(Name(role))}::regrole";

    /// <summary>The text of an SQL file that is embedded in this assembly.</summary>
    internal static string Embedded(string name)
    {
        using var text = new StreamReader(typeof(SqlText).Assembly.GetManifestResourceStream(name)!);
        return text.ReadToEnd().Replace("\r\n", "\n");
    }
}
