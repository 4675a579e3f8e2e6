using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;

namespace HAPostgres.Runtime.Ssh;

/// <summary>One ssh process whose standard streams are connected to a Docker Engine. It exits when this program does.</summary>
internal sealed class SshConnection : DuplexStream
{
    private const int ErrorLines = 4;

    /// <summary>A ControlPersist master or a ProxyCommand can keep standard error open after ssh has exited.</summary>
    private static readonly TimeSpan s_exitTimeout = TimeSpan.FromSeconds(5);

    private readonly Process _process;
    private readonly Stream _input;
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly Task _errorsRead;
    private readonly Task<int> _exit;
    private CancellationTokenRegistration _lifetime;
    private int _disposed;

    private SshConnection(Process process)
        : base(process.StandardOutput.BaseStream, process.StandardInput.BaseStream)
    {
        (_process, _input) = (process, process.StandardInput.BaseStream);
        _errorsRead = ReadErrorsAsync();
        _exit = WaitForExitAsync();
    }

    public bool HasExited => _exit.IsCompleted;

    /// <summary>Receives each further line of ssh's error output.</summary>
    public Action<string>? OnError { get; set; }

    /// <summary>Logs in and waits until the engine responds.</summary>
    /// <param name="options">Additional options of ssh.</param>
    /// <param name="lifetime">Closes the connection at any later time.</param>
    /// <exception cref="DeployException">The login or the remote command failed.</exception>
    public static async Task<SshConnection> OpenAsync(SshHost host, string[] options, CancellationToken lifetime, CancellationToken cancel)
    {
        using var opening = CancellationTokenSource.CreateLinkedTokenSource(lifetime, cancel);
        SshConnection? connection = null;
        try
        {
            return await SshLogin.StartAsync(
                [.. options, .. SshLogin.Timeouts(20, host.Scale), .. host.Login],
                host.Command,
                async ssh =>
                {
                    connection = new SshConnection(ssh);
                    await connection.PingAsync(host, opening.Token);
                    connection._lifetime = lifetime.Register(connection.Dispose);
                    return connection;
                },
                opening.Token
            );
        }
        catch (Win32Exception e)
        {
            throw host.Failure($"exec: ssh: {e.Message.TrimEnd('.')}", exitCode: 127);
        }
        catch when (connection is not null)
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await base.ReadAsync(buffer, cancellationToken);
        if (count > 0 || buffer.IsEmpty)
            return count;
        await Task.WhenAny(Task.WhenAll(_exit, _errorsRead), Task.Delay(s_exitTimeout, cancellationToken));
        if (!HasExited || await _exit == 0)
            return 0;
        string reason = _errors.IsEmpty ? $"ssh exited with code {await _exit}" : string.Join(' ', _errors).TrimEnd('.');
        throw new EndOfStreamException(reason);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await base.WriteAsync(buffer, cancellationToken);
            // On Windows, the standard input of a process is buffered.
            await _input.FlushAsync(cancellationToken);
        }
        catch (IOException)
        {
            // "Broken pipe" would hide the cause. The next read reports it: an early response, such as a full disk, or ssh's error.
        }
    }

    public override void Flush()
    {
        // Each write is flushed, and flushing a broken pipe would throw.
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _lifetime.Unregister();
            _process.Kill();
            _ = _exit.ContinueWith(_ => _process.Dispose(), TaskScheduler.Default);
        }
        try
        {
            base.Dispose(disposing);
        }
        catch (IOException)
        {
            // On Windows, closing a broken pipe repeats its last failed write.
        }
    }

    // This also consumes anything that the user's shell startup files print.
    private async Task PingAsync(SshHost host, CancellationToken cancel)
    {
        await WriteAsync("HEAD /_ping HTTP/1.1\r\nHost: docker\r\n\r\n"u8.ToArray(), cancel);
        try
        {
            if (!await SshLogin.SkipPastAsync(this, "\r\n\r\n", cancel))
                throw new EndOfStreamException("the connection was closed");
        }
        catch (EndOfStreamException e)
        {
            throw host.Failure(e.Message.TrimEnd('.'), HasExited ? await _exit : null);
        }
    }

    private async Task<int> WaitForExitAsync()
    {
        await _process.WaitForExitAsync(CancellationToken.None);
        return _process.ExitCode;
    }

    private async Task ReadErrorsAsync()
    {
        using StreamReader errors = _process.StandardError;
        while (await errors.ReadLineAsync(CancellationToken.None) is { } line)
        {
            if (string.IsNullOrWhiteSpace(line))
                continue;
            _errors.Enqueue(string.Concat(line.Trim().Where(static c => !char.IsControl(c))));
            if (_errors.Count > ErrorLines)
                _errors.TryDequeue(out _);
            OnError?.Invoke(line);
        }
    }
}
