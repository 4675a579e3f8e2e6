using System.Text;
using Docker.DotNet;
using Docker.DotNet.Models;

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

    private sealed class Reader(Func<string, JobAnswer?> answer) : FrameStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            string[] line = Encoding.UTF8.GetString(buffer.Span).Split(' ', 2);
            JobAnswer? response = answer(line[1]);
            if (response is { Output: "" })
                Complete();
            else if (response is not null)
                Deliver(InMemoryTasks.Frame(1, $"{line[0]} {response.Output}\n"));
            return ValueTask.CompletedTask;
        }
    }
}
