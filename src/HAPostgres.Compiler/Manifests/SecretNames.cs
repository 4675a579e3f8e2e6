namespace HAPostgres.Manifests;

internal static class SecretNames
{
    private static readonly string[] s_words = ["password", "passwd", "secret", "apikey", "privatekey", "credential"];

    /// <summary>Whether a name says that its value is a secret.</summary>
    public static bool LooksLikeSecret(string name)
    {
        string plain = name.Replace("_", "").Replace("-", "").ToLowerInvariant();
        return s_words.Any(plain.Contains);
    }

    /// <summary>How to provide the secret that the manifest has at this path.</summary>
    public static string Remedy(string path) =>
        path.Split('.') switch
        {
            ["importFrom", ..] => "Set the source's password as HAPOSTGRES_IMPORT_PASSWORD in .env in the secrets directory",
            ["backup", _, _, ..] or ["standbyOf", "repository", ..] =>
                "Provide the repository's credentials in the secrets directory. 'hapg setup' lists the required variables and files",
            ["standbyOf", ..] => "Copy .env from the secrets directory of the primary cluster, whose passwords a standby cluster shares",
            ["images", ..] => "Run 'docker login' for the registry",
            _ => "'hapg setup' generates passwords and stores them as Swarm secrets. To use an existing Swarm secret, add its name to "
                + "secrets.names",
        };
}
