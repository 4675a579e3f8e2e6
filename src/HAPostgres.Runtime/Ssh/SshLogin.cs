using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace HAPostgres.Runtime.Ssh;

/// <summary>Starts every ssh process that logs in, and limits the concurrent logins.</summary>
internal static class SshLogin
{
    /// <summary>
    /// By default, sshd starts to drop connections when 10 are not yet authenticated (MaxStartups). The limit covers all hosts, because
    /// they can share a jump host.
    /// </summary>
    public const int Limit = 4;

    private const string Greeting = "hapg-logged-in";

    private const int WindowsThreads = 128;

    private static readonly SemaphoreSlim s_slots = new(Limit);

    /// <summary>ssh uses the first value of an option, so the caller's options take precedence over these.</summary>
    private static readonly string[] s_defaults =
    [
        "-T",
        "-oBatchMode=yes",
        "-oRemoteCommand=none",
        "-oPermitLocalCommand=no",
        "-oClearAllForwardings=yes",
    ];

    /// <summary>The options that limit the wait for a server that does not respond.</summary>
    public static string[] Timeouts(int connectSeconds, ScaledLimit.Scale scale)
    {
        return [$"-oConnectTimeout={Scaled(connectSeconds)}", $"-oServerAliveInterval={Scaled(10)}"];

        int Scaled(int seconds) => (int)scale.Of(ScaledLimit.Docker(TimeSpan.FromSeconds(seconds))).TotalSeconds;
    }

    /// <summary>Returns when the remote command starts or ssh exits. The output of the user's shell startup files is discarded.</summary>
    /// <param name="arguments">Options, "--", the host, and the words of a shell command.</param>
    /// <exception cref="Win32Exception">ssh is not installed.</exception>
    public static Task<Process> RunAsync(string[] arguments, bool hasInput, CancellationToken cancel)
    {
        int command = Array.IndexOf(arguments, "--") + 2;
        return StartAsync(
            arguments[..command],
            $"echo {Greeting}; {string.Join(' ', arguments[command..])}",
            async ssh =>
            {
                // A forced command prints no greeting, and may run until its input ends.
                if (!hasInput)
                    ssh.StandardInput.BaseStream.Close();
                await SkipPastAsync(ssh.StandardOutput.BaseStream, $"{Greeting}\n", cancel);
                return ssh;
            },
            cancel
        );
    }

    /// <param name="destination">Options, "--" and the host.</param>
    /// <param name="loggedIn">Waits for the first response. If it throws, the process is killed.</param>
    /// <exception cref="Win32Exception">ssh is not installed.</exception>
    public static async Task<T> StartAsync<T>(
        string[] destination,
        string command,
        Func<Process, Task<T>> loggedIn,
        CancellationToken cancel
    )
    {
        string[] login = [.. destination[..^2], .. s_defaults, .. destination[^2..]];
        // On Windows, each pending read from a child process occupies a pool thread, and the pool grows slowly.
        ThreadPool.GetMinThreads(out int workers, out int ports);
        if (OperatingSystem.IsWindows() && workers < WindowsThreads)
            ThreadPool.SetMinThreads(WindowsThreads, ports);

        await s_slots.WaitAsync(cancel);
        Process? ssh = null;
        try
        {
            string[] overrides = await SshSettings.OverridesAsync(login, cancel);
            ssh = Process.Start(Command([.. overrides, .. login, command]))!;
            return await loggedIn(ssh);
        }
        catch when (ssh is not null)
        {
            ssh.Kill();
            throw;
        }
        finally
        {
            s_slots.Release();
        }
    }

    /// <summary>Ctrl-C signals the whole process group, but cleanup and psql still need their connections.</summary>
    public static ProcessStartInfo Command(string[] arguments)
    {
        ProcessStartInfo start = OperatingSystem.IsWindows()
            ? new("ssh", arguments) { CreateNewProcessGroup = true }
            : new("/bin/sh", ["-c", "trap '' INT; exec ssh \"$@\"", "sh", .. arguments]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.StandardOutputEncoding = start.StandardErrorEncoding = Encoding.UTF8;
        return start;
    }

    /// <summary>Quotes a word for a POSIX shell.</summary>
    public static string Quote(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <returns>False if the stream ended first.</returns>
    public static async Task<bool> SkipPastAsync(Stream output, string text, CancellationToken cancel)
    {
        byte[] last = new byte[text.Length];
        while (!Ascii.Equals(last, text))
        {
            Array.Copy(last, 1, last, 0, last.Length - 1);
            if (await output.ReadAsync(last.AsMemory(^1), cancel) == 0)
                return false;
        }
        return true;
    }
}
