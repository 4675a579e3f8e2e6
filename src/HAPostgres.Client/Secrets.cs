namespace HAPostgres.Client;

/// <summary>Finds the CA certificate and the password. A missing file is reported when a connection needs it.</summary>
internal sealed class Secrets(ClusterDatabase database, HAPostgresOptions options)
{
    private const string Folder = "/run/secrets";
    private const string Certificate = "ca.crt";

    public string RootCertificate => options.RootCertificate ?? Find(Certificate) ?? $"{Folder}/{Certificate}";

    public string Password()
    {
        if (options.Password is { } password)
            return password;
        string target = $"role_{database.Role.Name}_password";
        string file = options.PasswordFile ?? Find(target) ?? throw Missing(target, nameof(HAPostgresOptions.PasswordFile));
        return File.ReadAllText(file).TrimEnd('\r', '\n');
    }

    /// <summary>Returns the error for a missing secret, if one explains a failed open.</summary>
    public Exception? Explain(Exception failure) =>
        options.ConnectionString is null && options.RootCertificate is null && Find(Certificate) is null
            ? Missing(Certificate, nameof(HAPostgresOptions.RootCertificate))
            : Failures.Chain(failure).FirstOrDefault(static e => e.Data.Contains(Folder));

    private string? Find(string target) => Files(target).FirstOrDefault(File.Exists);

    /// <summary>A service can mount a secret under the name that the cluster's containers use, or under the secret's own name.</summary>
    private IEnumerable<string> Files(string target) =>
        database
            .Cluster.Secrets.Where(s => s.Target == target)
            .Select(static s => s.Name)
            .Prepend(target)
            .Distinct()
            .Select(static name => $"{Folder}/{name}");

    private InvalidOperationException Missing(string target, string setting)
    {
        string section = $"HAPostgres:{database.Cluster.Name}";
        InvalidOperationException error = new(
            $"Cannot connect to cluster '{database.Cluster.Name}': {string.Join(" or ", Files(target))} does not exist. "
                + $"Mount the secret, or set {section}:{setting} to another file. For a local server, set {section}:ConnectionString "
                + "or run 'hapg dev up'."
        )
        {
            Data = { [Folder] = target },
        };
        Failures.MarkFinal(error);
        return error;
    }
}
