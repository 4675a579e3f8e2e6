using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HAPostgres.Cluster;

/// <summary>Another network namespace, such as that of a host of the lab.</summary>
internal static partial class NetworkNamespace
{
    private const int NetworkOnly = 0x40000000; // CLONE_NEWNET

    /// <summary>Puts the calling thread into it: sockets that it opens from now on belong to the namespace.</summary>
    /// <exception cref="IOException">There is none at this path.</exception>
    public static void Enter(string path)
    {
        using SafeFileHandle file = File.OpenHandle(path);
        if (SetNamespace(file, NetworkOnly) != 0)
            throw new IOException($"cannot enter the network namespace {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(SafeFileHandle file, int kind);
}
