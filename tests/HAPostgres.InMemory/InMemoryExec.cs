using Docker.DotNet;
using Docker.DotNet.Models;

namespace HAPostgres.InMemory;

/// <summary>Simulates <c>docker exec</c> of the agent.</summary>
/// <param name="run">Returns the agent's response, or null if it hangs.</param>
internal sealed class InMemoryExec(Func<JobRequest, JobAnswer?> run)
{
    private readonly Dictionary<string, JobRequest> _requests = [];

    public List<string> Containers { get; } = [];

    public ContainerExecCreateResponse Create(string container, ContainerExecCreateParameters parameters)
    {
        Containers.Add(container);
        string id = $"exec{Containers.Count}";
        _requests[id] = JobRequest.Decode(parameters.Env!);
        return new() { ID = id };
    }

    public MultiplexedStream Start(string id) =>
        new(
            run(_requests[id]) is { } answer ? new MemoryStream(InMemoryTasks.Frame(1, answer.Output)) : new SilentStream(),
            multiplexed: true
        );
}
