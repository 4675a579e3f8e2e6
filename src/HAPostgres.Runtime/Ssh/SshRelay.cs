using System.IO.Pipes;
using System.Security.Cryptography;

namespace HAPostgres.Runtime.Ssh;

/// <summary>
/// A local address for a remote engine, which only this user can use. With an ssh:// address, the docker command would run ssh itself,
/// without the limit and the options of <see cref="SshLogin"/>.
/// </summary>
internal sealed class SshRelay : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly SshHost _host;
    private readonly string _pipe;
    private readonly Task _accepting;

    public SshRelay(SshHost host)
    {
        string name = $"hapg-{RandomNumberGenerator.GetHexString(16)}";
        // On Unix, a pipe whose name is an absolute path is a socket with that path.
        (_host, _pipe) = (host, OperatingSystem.IsWindows() ? name : Path.Combine(Path.GetTempPath(), name));
        _accepting = AcceptAsync(Listen(), _end.Token);
    }

    public string Address => OperatingSystem.IsWindows() ? $"npipe:////./pipe/{_pipe}" : $"unix://{_pipe}";

    /// <summary>Why a login failed. The docker command sees only a closed connection.</summary>
    public string? Failure { get; private set; }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private NamedPipeServerStream Listen() =>
        new(
            _pipe,
            PipeDirection.InOut,
            NamedPipeServerStream.MaxAllowedServerInstances,
            PipeTransmissionMode.Byte,
            PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly
        );

    private async Task AcceptAsync(NamedPipeServerStream next, CancellationToken end)
    {
        try
        {
            while (true)
            {
                await next.WaitForConnectionAsync(end);
                // The address exists only while it has an instance.
                (NamedPipeServerStream client, next) = (next, Listen());
                _ = ServeAsync(client, end);
            }
        }
        finally
        {
            await next.DisposeAsync();
        }
    }

    private async Task ServeAsync(NamedPipeServerStream client, CancellationToken end)
    {
        try
        {
            await using SshConnection engine = await SshConnection.OpenAsync(_host, [], end, end);
            // "docker run" closes its sending side before it reads the output.
            _ = client.CopyToAsync(engine, end);
            await engine.CopyToAsync(client, end);
        }
        catch (DeployException e)
        {
            Failure = e.Message;
        }
        finally
        {
            await client.DisposeAsync();
        }
    }
}
