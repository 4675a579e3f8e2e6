using System.Globalization;
using System.Text;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Agent;

/// <summary>One process of hapg_agent/reader.py in a container on the connected manager. It answers requests concurrently.</summary>
internal sealed class AgentSession : IDisposable
{
    /// <summary>If memory runs out, the kernel kills the reader instead of the member. The timeout ends an abandoned reader.</summary>
    private const string Wrapper = "echo 1000 >/proc/self/oom_score_adj && HOME=/nonexistent exec timeout 60 bash -c \"$0\"";

    private const string Module = "reader";

    /// <summary>A later request could run into the timeout of <see cref="Wrapper"/>.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(45);

    private readonly List<TaskCompletionSource<string>> _responses = [];
    private readonly CancellationTokenSource _end = new();
    private readonly SwarmClient _swarm;
    private readonly string _container;
    private readonly long _started;
    private readonly Task _receiving;

    /// <summary>Completes when all earlier requests are written.</summary>
    private Task<MultiplexedStream> _input;

    public AgentSession(SwarmClient swarm, string container)
    {
        (_swarm, _container, _started) = (swarm, container, swarm.Clock.GetTimestamp());
        _input = StartAsync(_end.Token);
        _receiving = ReceiveAsync(_input, _end.Token);
    }

    public bool HasEnded => _receiving.IsCompleted;

    public bool AcceptsRequests(string container) => container == _container && _swarm.Clock.GetElapsedTime(_started) < s_lifetime;

    /// <returns>The response; empty if the process did not start or has ended.</returns>
    public async Task<string> AskAsync(string request)
    {
        TaskCompletionSource<string> response = new();
        lock (_responses)
        {
            _responses.Add(response);
            _input = SendAsync(_input, Encoding.UTF8.GetBytes($"{_responses.Count - 1} {request}\n"));
        }
        return await Task.WhenAny(response.Task, _receiving) == response.Task ? await response.Task : "";
    }

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
    }

    private static async Task<MultiplexedStream> SendAsync(Task<MultiplexedStream> input, byte[] line)
    {
        MultiplexedStream stream = await input;
        await stream.WriteAsync(line, 0, line.Length, CancellationToken.None);
        return stream;
    }

    private async Task<MultiplexedStream> StartAsync(CancellationToken cancel)
    {
        ContainerExecCreateParameters parameters = new()
        {
            AttachStdin = true,
            AttachStdout = true,
            User = "999:999",
            Cmd = ["/bin/bash", "-c", Wrapper, AgentProtocol.ScriptFor(Module)],
            Env = [$"HAPG_AGENT={AgentBundle.For($"{Module}.main")}"],
        };
        ContainerExecCreateResponse process = await _swarm.Api.Exec.CreateContainerExecAsync(_container, parameters, cancel);
        return await _swarm.Api.Exec.StartContainerExecAsync(process.ID, new(), cancel);
    }

    private async Task ReceiveAsync(Task<MultiplexedStream> starting, CancellationToken cancel)
    {
        using MultiplexedStream stream = await starting;
        LogLines lines = new();
        byte[] buffer = new byte[1 << 15];
        while (await stream.ReadOutputAsync(buffer, 0, buffer.Length, cancel) is { EOF: false } read)
        {
            foreach (string[] line in lines.Take(buffer.AsSpan(0, read.Count)).Select(static l => l.Split(' ', 2)))
            {
                TaskCompletionSource<string> response;
                lock (_responses)
                    response = _responses[int.Parse(line[0], CultureInfo.InvariantCulture)];
                response.SetResult(line[1]);
            }
        }
    }
}
