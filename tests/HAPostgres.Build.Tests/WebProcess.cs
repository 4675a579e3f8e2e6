using System.Collections.Concurrent;
using System.Diagnostics;

namespace HAPostgres.Build;

/// <summary>A running ASP.NET Core application on a free loopback port.</summary>
internal sealed class WebProcess : IDisposable
{
    private const string Listening = "Now listening on: ";

    private readonly ConcurrentQueue<string?> _output = [];
    private readonly TaskCompletionSource<Uri> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;

    public WebProcess(string assembly, params string[] arguments)
    {
        _process = Process.Start(
            new ProcessStartInfo("dotnet", [assembly, "--urls", "http://127.0.0.1:0", .. arguments])
            {
                WorkingDirectory = Path.GetDirectoryName(assembly),
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        _process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.OutputDataReceived += (_, line) =>
        {
            _output.Enqueue(line.Data);
            if (line.Data?.Split(Listening) is [_, var address])
                _address.TrySetResult(new(address));
        };
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    public string Output => string.Join('\n', _output);

    /// <summary>Waits until the application accepts requests.</summary>
    public async Task<HttpClient> ConnectAsync(CancellationToken cancel)
    {
        await Task.WhenAny(_address.Task, _process.WaitForExitAsync(cancel), Task.Delay(TimeSpan.FromMinutes(2), cancel));
        return _address.Task.IsCompleted
            ? new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = await _address.Task }
            : throw new InvalidOperationException($"The application did not start:\n{Output}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
