using Docker.DotNet.Models;
using SwarmTaskStatus = Docker.DotNet.Models.TaskStatus;

namespace HAPostgres.Containers;

/// <summary>Runs one task and reports its state. The container is kept for its log.</summary>
internal sealed class TaskContainer
{
    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Sandbox _sandbox;
    private volatile bool _abandoned;

    /// <param name="predecessors">Completes when the containers that this one replaces have exited.</param>
    public TaskContainer(Sandbox sandbox, TaskResponse task, ContainerDefinition definition, Task predecessors)
    {
        (_sandbox, Assignment, Definition) = (sandbox, task, definition);
        Completion = Task.Run(() => RunAsync(predecessors));
    }

    public TaskResponse Assignment { get; }

    public ContainerDefinition Definition { get; }

    public string Name => $"{_sandbox.Name}-{Definition.Service}-{Assignment.ID}";

    public SwarmTaskStatus Status { get; private set; } = new() { State = TaskState.Preparing };

    public Task Completion { get; }

    public void Stop() => _stop.TrySetResult();

    /// <summary>Prevents further restarts, which would race with the removal of the container.</summary>
    public void Abandon() => _abandoned = true;

    private async Task RunAsync(Task predecessors)
    {
        await predecessors;
        await Definition.CreateAsync(Name);
        await RunOnceAsync();
        while (!Definition.IsJob && !_stop.Task.IsCompleted && !_abandoned)
            await RunOnceAsync();
    }

    private async Task RunOnceAsync()
    {
        await _sandbox.Engine.Containers.StartContainerAsync(Name, new());
        Report(TaskState.Starting);
        Task<ContainerWaitResponse> exit = _sandbox.Engine.Containers.WaitContainerAsync(Name);
        Task end = Task.WhenAny(exit, _stop.Task);
        while (!end.IsCompleted && !await IsHealthyAsync())
            await end.WaitAsync(TimeSpan.FromSeconds(2)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!end.IsCompleted)
            Report(TaskState.Running);
        await end;
        bool stopped = !exit.IsCompleted;
        if (stopped)
            await Sandbox.DockerAsync("stop", "-t", $"{Definition.Spec.StopGracePeriod?.TotalSeconds ?? 10:0}", Name);
        long code = (await exit).StatusCode;
        Report(
            stopped ? TaskState.Shutdown
                : code == 0 ? TaskState.Complete
                : TaskState.Failed,
            code
        );
    }

    /// <summary>Before version 25, Docker Engine would wait for a full interval before the first check.</summary>
    private async Task<bool> IsHealthyAsync() =>
        Definition.Spec.Healthcheck?.Test is not ["CMD", ..] test
        || (await Sandbox.RunAsync("docker", ["exec", Name, .. test.Skip(1)])).ExitCode == 0;

    private void Report(TaskState state, long code = 0) =>
        Status = new()
        {
            State = state,
            Timestamp = DateTime.UtcNow,
            ContainerStatus = new() { ContainerID = Name, ExitCode = code },
        };
}
