namespace HAPostgres.Runtime.Secrets;

/// <summary>Files that only their owner may read, from their creation on.</summary>
internal static class PrivateFile
{
    private const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>All that a private file or directory may allow.</summary>
    private const UnixFileMode OwnerOnly = OwnerFile | UnixFileMode.UserExecute;

    /// <summary>Written beside the old file and moved over it: an interruption leaves one or the other, never half of one.</summary>
    /// <exception cref="DeployException">It cannot be written.</exception>
    public static void Write(string path, string text) => Write(path, System.Text.Encoding.UTF8.GetBytes(text));

    /// <exception cref="DeployException">It cannot be written.</exception>
    public static void Write(string path, byte[] content) => Try(path, () =>
        {
            string fresh = path + ".new";
            using (FileStream stream = Create(fresh))
                stream.Write(content);
            Protect(fresh);
            File.Move(fresh, path, overwrite: true);
        });

    /// <summary>A file or a directory.</summary>
    /// <exception cref="DeployException">It belongs to somebody else, or lies on a file system that cannot be written.</exception>
    public static void Protect(string path) => Try(path, () =>
        {
            if (OperatingSystem.IsWindows())
                WindowsAccess.Protect(path);
            else
                File.SetUnixFileMode(path, Directory.Exists(path) ? OwnerOnly : OwnerFile);
        });

    /// <exception cref="DeployException">It cannot be made.</exception>
    public static void CreateDirectory(string path) => Try(path, () =>
        {
            if (OperatingSystem.IsWindows())
                WindowsAccess.CreateDirectory(path);
            else
                Directory.CreateDirectory(path, OwnerOnly);
        });

    /// <returns>The permissions of a file or directory, such as "mode 0644". Null if it is private.</returns>
    public static string? Exposure(string path)
    {
        if (OperatingSystem.IsWindows())
            return WindowsAccess.Others(path) is [_, ..] others ? $"access for {string.Join(", ", others)}" : null;
        UnixFileMode mode = File.GetUnixFileMode(path);
        return (mode & ~OwnerOnly) == 0 ? null : $"mode {Convert.ToString((int)mode, 8).PadLeft(4, '0')}";
    }

    private static FileStream Create(string path) =>
        OperatingSystem.IsWindows()
            ? WindowsAccess.CreateFile(path)
            : new(
                path,
                new FileStreamOptions
                {
                    Mode = FileMode.Create,
                    Access = FileAccess.Write,
                    UnixCreateMode = OwnerFile,
                }
            );

    private static void Try(string path, Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DeployException.PreconditionMissing(
                $"Could not create or write {path}: {e.Message}",
                "The path must be owned by the current user. To use read-only files, pass them individually in environment variables "
                    + "such as NAME_FILE and TLS_CA_CRT_FILE."
            );
        }
    }
}
