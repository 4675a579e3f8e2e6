using System.Text;
using System.Threading.Channels;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Ssh;

namespace HAPostgres.InMemory;

/// <summary>Simulates <c>docker exec</c> of hapg_agent/reader.py.</summary>
/// <param name="run">Returns the agent's response, or null if it hangs.</param>
internal sealed class InMemoryExec(Func<JobRequest, JobAnswer?> run)
{
    public List<string> Containers { get; } = [];

    public ContainerExecCreateResponse Create(string container)
    {
        Containers.Add(container);
        return new() { ID = container };
    }

    public MultiplexedStream Start(string container, InMemorySwarm swarm)
    {
        TaskResponse task = swarm.ListTasks(new()).Single(t => t.Status?.ContainerStatus?.ContainerID == container);
        var secrets = swarm.Objects.MountedBy(task.Spec!.ContainerSpec!);
        return new(
            new Reader(request => run(JobRequest.Decode([$"HAPG_REQUEST_0={request}"]) with { Secrets = secrets })),
            multiplexed: true
        );
    }

    private sealed class Reader(Func<string, JobAnswer?> answer) : DuplexStream(Null, Null)
    {
        private readonly Channel<byte[]> _frames = Channel.CreateUnbounded<byte[]>(new() { AllowSynchronousContinuations = true });
        private MemoryStream _frame = new();

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            string[] line = Encoding.UTF8.GetString(buffer.Span).Split(' ', 2);
            JobAnswer? response = answer(line[1]);
            if (response is { Output: "" })
                _frames.Writer.TryComplete();
            else if (response is not null)
                _frames.Writer.TryWrite(InMemoryTasks.Frame(1, $"{line[0]} {response.Output}\n"));
            return ValueTask.CompletedTask;
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_frame.Position == _frame.Length && await _frames.Reader.WaitToReadAsync(cancellationToken))
                _frame = new(await _frames.Reader.ReadAsync(cancellationToken));
            return await _frame.ReadAsync(buffer, cancellationToken);
        }
    }
}
