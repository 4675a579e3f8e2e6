namespace HAPostgres.Runtime.Secrets;

/// <summary>
/// Where the cluster's passwords and certificates lie on the operator's machine: <c>.env</c> and <c>tls/</c> in a directory that is no
/// output of a build and, by default, in no repository. The rendered scripts look in the same place.
/// </summary>
internal sealed class SecretsDirectory
{
    /// <summary>Names the directory, as --secrets does.</summary>
    public const string Variable = "HAPOSTGRES_SECRETS";

    public const string EnvFileName = ".env";
    public const string TlsName = "tls";

    private static readonly string[] s_ownFiles = [EnvFileName, TlsName, SecretsOwner.FileName, ".gitignore"];

    /// <summary>Finder and Explorer create these files in a directory that a user opens.</summary>
    internal static readonly string[] FileManagerFiles = [".DS_Store", "desktop.ini", "Thumbs.db"];

    private SecretsDirectory(string chosen, string besideArtifacts, GivenSecrets given)
    {
        Chosen = chosen;
        BesideArtifacts = besideArtifacts;
        Given = given;
    }

    /// <summary>Where they belong.</summary>
    public string Chosen { get; }

    /// <summary>Where versions before this one kept them.</summary>
    public string BesideArtifacts { get; }

    public GivenSecrets Given { get; }

    /// <summary>
    /// Whether an older version's secrets still lie beside the artifacts. They are copied in an order in which .env comes last: with it
    /// everything has arrived.
    /// </summary>
    public bool IsUnmoved =>
        File.Exists(Path.Combine(BesideArtifacts, EnvFileName))
            ? !File.Exists(Path.Combine(Chosen, EnvFileName))
            : File.Exists(Path.Combine(BesideArtifacts, TlsName, "ca.crt")) && !File.Exists(Path.Combine(Chosen, TlsName, "ca.crt"));

    /// <summary>Where they are now.</summary>
    public string FullPath => IsUnmoved ? BesideArtifacts : Chosen;

    public string EnvPath => Path.Combine(FullPath, EnvFileName);

    public string TlsDirectory => Path.Combine(FullPath, TlsName);

    /// <summary>
    /// Certificates and keys that take the place of those in <see cref="TlsDirectory"/>, until all of the cluster has them.
    /// </summary>
    public string NextTlsDirectory => Path.Combine(TlsDirectory, "next");

    public string CaPath => TlsFile("ca.crt");

    /// <param name="file">Such as ca.crt.</param>
    public string TlsFile(string file) => Given.TlsFile(file) ?? Path.Combine(TlsDirectory, file);

    public EnvFile ReadEnv() => EnvFile.Read(EnvPath, Given);

    /// <param name="option">The directory that the command line names.</param>
    /// <param name="artifacts">The cluster's rendered files.</param>
    /// <param name="variable">Reads an environment variable.</param>
    /// <exception cref="DeployException">The directory cannot be one for secrets.</exception>
    public static SecretsDirectory Find(string? option, string cluster, string artifacts, Func<string, string?> variable)
    {
        string chosen = Path.TrimEndingDirectorySeparator(
            Path.GetFullPath(option ?? Named(variable, Variable) ?? Path.Combine(Home(variable), "hapostgres", cluster))
        );
        StringComparison paths = OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;
        if (WithSeparator(chosen).StartsWith(WithSeparator(artifacts), paths))
            throw Refuse($"The secrets directory {chosen} is inside the artifacts directory, which is build output.");
        if (File.Exists(chosen))
            throw Refuse($"{chosen} is a file, not a directory.");
        return new SecretsDirectory(chosen, artifacts, new GivenSecrets(variable));
    }

    /// <summary>
    /// That of a second cluster. What the environment says of secrets, such as HAPOSTGRES_SECRETS, is for the command's own.
    /// </summary>
    /// <param name="option">The directory that the command line names.</param>
    /// <param name="artifacts">Rendered files, in which no secrets may lie.</param>
    /// <exception cref="DeployException">The directory cannot be one for secrets.</exception>
    public static SecretsDirectory OfOther(string? option, string cluster, string artifacts) =>
        Find(option, cluster, artifacts, static name =>
            name is "HOME" or "XDG_CONFIG_HOME" ? Environment.GetEnvironmentVariable(name) : null
        );

    /// <summary>
    /// Makes the directory, private and ignored by any git work tree around it, now or later, before the first secret is written.
    /// </summary>
    /// <exception cref="DeployException">It holds files that are none of the cluster's secrets.</exception>
    public void Open(SecretsOwner owner)
    {
        CheckContent();
        PrivateFile.CreateDirectory(Chosen);
        if (!IsIgnored)
            PrivateFile.Write(IgnoreFile, "# This directory contains secrets. Never commit it.\n*\n");
        if (SecretsOwner.Read(Chosen) != owner)
            owner.Write(Chosen);
    }

    /// <summary>Whether git ignores all that is in the directory, wherever it lies.</summary>
    public bool IsIgnored => File.Exists(IgnoreFile) && EnvFile.Lines(IgnoreFile).Any(static l => l.Trim() == "*");

    private string IgnoreFile => Path.Combine(Chosen, ".gitignore");

    /// <summary>The git work tree around the directory, whose <c>git clean -fdX</c> would delete it; null where there is none.</summary>
    public string? WorkTree
    {
        get
        {
            for (DirectoryInfo? at = new(Chosen); at is not null; at = at.Parent)
            {
                if (Path.Exists(Path.Combine(at.FullName, ".git")))
                    return at.FullName;
            }
            return null;
        }
    }

    // A directory that is ignored by its own .gitignore must hold nothing that belongs into a repository.
    private void CheckContent()
    {
        if (!Directory.Exists(Chosen))
            return;
        string[] others =
        [
            .. Directory
                .EnumerateFileSystemEntries(Chosen)
                .Select(static e => Path.GetFileName(e)!)
                .Where(static n =>
                    !s_ownFiles.Contains(n) && !FileManagerFiles.Contains(n) && !n.EndsWith(".new", StringComparison.Ordinal)
                )
                .Order(StringComparer.Ordinal),
        ];
        if (others.Length == 0)
            return;
        string names = string.Join(", ", others.Take(3)) + (others.Length > 3 ? ", …" : "");
        throw Refuse(
            $"{Chosen} contains other files ({names}). Secrets require a dedicated directory, because the entire directory is private "
                + "and ignored by Git."
        );
    }

    private static DeployException Refuse(string message) =>
        new(ExitCode.PreconditionMissing, message, "Specify an empty or new directory with --secrets or HAPOSTGRES_SECRETS.");

    private static string WithSeparator(string path) => Path.TrimEndingDirectorySeparator(path) + Path.DirectorySeparatorChar;

    /// <summary>The directory of the user's configuration files.</summary>
    public static string Home(Func<string, string?> variable)
    {
        if (OperatingSystem.IsWindows())
            return Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData);
        // As the XDG Base Directory Specification has it: a relative path does not count.
        if (Named(variable, "XDG_CONFIG_HOME") is ['/', ..] configured)
            return configured;
        return Path.Combine(
            Named(variable, "HOME")
                ?? throw DeployException.PreconditionMissing(
                    "HOME is not set, so there is no default secrets directory.",
                    "Set HOME, or specify the directory with --secrets or HAPOSTGRES_SECRETS."
                ),
            ".config"
        );
    }

    private static string? Named(Func<string, string?> variable, string name) => variable(name) is { Length: > 0 } value ? value : null;
}
