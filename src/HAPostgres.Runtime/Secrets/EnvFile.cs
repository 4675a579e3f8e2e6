using System.Security.Cryptography;

namespace HAPostgres.Runtime.Secrets;

/// <summary>
/// The passwords in the operator's <c>.env</c>. Environment variables take precedence and are not written to the file.
/// </summary>
internal sealed class EnvFile(string path, GivenSecrets given)
{
    private const int PasswordLength = 32;

    /// <summary>Letters and digits only: they need no quoting in a URL, a connection string, SQL or a shell.</summary>
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private Dictionary<string, string> _values = Load(path).Values();

    public string Path { get; } = path;

    /// <summary>A value that is present and not empty.</summary>
    public string? this[string name] =>
        given.Password(name) ?? (_values.TryGetValue(name, out string? value) && value.Length > 0 ? value : null);

    /// <summary>
    /// What a server may take while a password changes, the present value first; empty where there is none. The next one is in a line of
    /// its own until the end.
    /// </summary>
    public IReadOnlyList<string> Accepted(string name) => [.. new[] { this[name], this[NextOf(name)] }.OfType<string>().Distinct()];

    /// <summary>The variable of the value that a password changes to.</summary>
    public static string NextOf(string name) => $"{name}_NEXT";

    /// <summary>Reads the file; an absent one is empty.</summary>
    /// <exception cref="DeployException">It cannot be read.</exception>
    public static EnvFile Read(string path, GivenSecrets given) => new(path, given);

    /// <exception cref="DeployException">The file cannot be read.</exception>
    public static string[] Lines(string path) => Open(path, File.ReadAllLines);

    /// <summary>If the file does not exist, the document has only a heading.</summary>
    /// <exception cref="DeployException">The file cannot be read or has an invalid line.</exception>
    public static EnvDocument Load(string path) =>
        new(
            path,
            File.Exists(path)
                ? Open(path, File.ReadAllBytes)
                : [.. "# Cluster passwords. Back up this file: if the swarm is lost, its secrets are lost too.\n"u8]
        );

    private static T Open<T>(string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DeployException.PreconditionMissing(
                $"{path} cannot be read: {e.Message}",
                "The file must be owned by the current user and have mode 0600."
            );
        }
    }

    public static string NewPassword() => RandomNumberGenerator.GetString(Alphabet, PasswordLength);

    /// <summary>Generates and stores the missing values.</summary>
    /// <returns>The names of the values that were made.</returns>
    public IReadOnlyList<string> Complete(IEnumerable<string> names)
    {
        List<string> made = [.. names.Where(n => this[n] is null)];
        if (made.Count > 0)
            Set(made.Distinct().ToDictionary(static n => n, static string? (_) => NewPassword()));
        return made;
    }

    /// <summary>Replaces values, or removes their lines where they are null. All other lines stay as they are.</summary>
    public void Set(IReadOnlyDictionary<string, string?> changes)
    {
        EnvDocument document = Load(Path);
        foreach ((string name, string? value) in changes)
            document.Set(name, value);
        PrivateFile.Write(Path, document.Content);
        _values = document.Values();
    }
}
