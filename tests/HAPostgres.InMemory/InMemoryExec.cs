using Docker.DotNet;
using Docker.DotNet.Models;

namespace HAPostgres.InMemory;

/// <summary>Simulates <c>docker exec</c> of local-read.sh.</summary>
/// <param name="run">Returns the script's result, or null if it hangs.</param>
internal sealed class InMemoryExec(Func<JobRequest, JobAnswer?> run)
{
    private readonly Dictionary<string, JobRequest> _requests = [];

    public List<string> Containers { get; } = [];

    public ContainerExecCreateResponse Create(string container, ContainerExecCreateParameters parameters)
    {
        Containers.Add(container);
        string id = $"exec{Containers.Count}";
        _requests[id] = new("", parameters.Env!.Select(static e => e.Split('=', 2)).ToDictionary(static e => e[0], static e => e[1]), null);
        return new() { ID = id };
    }

    public MultiplexedStream Start(string id) =>
        new(
            run(_requests[id]) is { } answer
                ? new MemoryStream(InMemoryTasks.Frame(1, answer.Output + (answer.ExitCode == 0 ? _requests[id]["HAPG_END"] : "")))
                : new SilentStream(),
            multiplexed: true
        );
}
