using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Runtime.Dev;

/// <summary>Makes a user's commands and tests take turns. It covers all development clusters, because they share the swarm.</summary>
internal static class DevLock
{
    /// <summary>EWOULDBLOCK on Linux and macOS, and ERROR_SHARING_VIOLATION on Windows.</summary>
    private static readonly int[] s_held = [11, 35, unchecked((int)0x80070020)];

    public static async Task<IDisposable> TakeAsync(Reporter report, CancellationToken cancel)
    {
        PrivateFile.CreateDirectory(DevSession.Root);
        string path = Path.Combine(DevSession.Root, "lock");
        // Windows denies access to a file while its deletion is pending.
        FileOptions options = OperatingSystem.IsWindows() ? FileOptions.None : FileOptions.DeleteOnClose;
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, options);
            }
            catch (IOException e) when (s_held.Contains(e.HResult))
            {
                if (attempt == 0)
                    report.Line("waiting", "another command or test is changing a development cluster");
                await Task.Delay(50, cancel);
            }
        }
    }
}
