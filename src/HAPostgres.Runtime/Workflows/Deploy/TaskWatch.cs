using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Follows the tasks of the stack's services and recognizes a failure that waiting will not heal.</summary>
internal sealed class TaskWatch
{
    /// <summary>A service whose tasks failed so often since the deployment began is given up: it fails for a reason of its own.</summary>
    private const int FailuresTolerated = 5;
    private const int LogLines = 20;

    private readonly CommandContext _context;
    private readonly HashSet<string> _wanted;
    private readonly TaskFailures _failures;

    private TaskWatch(CommandContext context, DesiredState desired, ClusterState before)
    {
        _context = context;
        // An etcd member that has lost its volume keeps failing until its own steps have added it again.
        var lost = before.EtcdExits(context.Topology).Keys.Select(member => $"{context.Topology.Name}_{member}");
        _wanted = [.. desired.Services.Select(static s => s.Name!).Except(lost)];
        _failures = new(before.Tasks);
    }

    /// <summary>
    /// Begins a watch: tasks that have failed by now are of no concern to it. No clock is asked, since the swarm's is another machine's.
    /// </summary>
    public static async Task<TaskWatch> BeginAsync(CommandContext context, DesiredState desired, CancellationToken cancel) =>
        new(context, desired, await new StateReader(context).SwarmAsync(cancel));

    /// <summary>Says which tasks have failed since the last look; what left the stack is no reason to stop.</summary>
    /// <exception cref="ServiceFailure">Waiting will not heal it.</exception>
    public void Check(ClusterState state)
    {
        ILookup<string, TaskResponse> tasks = state.Tasks.ToLookup(static t => t.ServiceID ?? "");
        foreach (SwarmService service in state.Services.Where(s => _wanted.Contains(s.Spec!.Name!)))
            CheckFailures(service, [.. tasks[service.ID ?? ""]]);
    }

    /// <summary>Prints the log of the task that failed. The service's log would begin with tasks of earlier deployments.</summary>
    public async Task ShowLogAsync(string service, CancellationToken cancel)
    {
        Reporter report = _context.Report;
        if (!(await Observation.OfAsync(() => _context.Swarm.TasksAsync(service, cancel), cancel)).IsSeen(out var tasks, out string? why))
            report.Bad(service, $"its tasks could not be read: {why}");
        else if (_failures.Suspect(tasks) is not { ID: { } task } suspect)
            report.Bad(service, "no log is available because no task has a container");
        else if (!(await TaskLog.LastLinesAsync(_context.Swarm, service, task, LogLines, cancel)).IsSeen(out var lines, out why))
            report.Bad(service, $"the log of task {task} ({TaskFailure.Describe(suspect)}) could not be read: {why}");
        else
        {
            string which = $"task {task} ({TaskFailure.Describe(suspect)})";
            report.Bad(service, lines.Count == 0 ? $"{which} wrote no log" : $"the last {Plural.Of(lines.Count, "log line")} of {which}:");
            foreach (string line in lines)
                report.Line("log", line);
        }
    }

    private void CheckFailures(SwarmService service, IReadOnlyList<TaskResponse> tasks)
    {
        string name = service.Spec!.Name!;
        IReadOnlyList<TaskResponse> failed = _failures.New(tasks);
        foreach (TaskResponse task in failed)
        {
            _context.Report.Warn(name, TaskFailure.Describe(task));
            string error = task.Status!.Err ?? "";
            if (TaskFailure.IsPortTaken(error))
                throw new ServiceFailure(
                    name,
                    ExitCode.PreconditionMissing,
                    $"A published port of {name} is already in use on its host: {error}",
                    "Find the process with 'ss -ltnp' on that host and stop it, or choose another port in the manifest. Then run "
                        + "'deploy' again."
                );
            if (TaskFailure.IsImageMissing(error))
                throw new ServiceFailure(
                    name,
                    ExitCode.PreconditionMissing,
                    $"The image of {name} is missing: {error}",
                    "Push the image to a registry that the hosts can reach, or load it on each host. Then run 'deploy' again."
                );
            if (error.Contains("bind source path does not exist", StringComparison.Ordinal))
                throw new ServiceFailure(
                    name,
                    ExitCode.PreconditionMissing,
                    $"The data directory of {name} is missing on its host: {error}",
                    "If its disk is not mounted, mount it. Otherwise, run 'setup' to create the directory. Then run 'deploy' again."
                );
        }
        if (failed.Count > 0 && _failures.CountOf(service.ID ?? "") is > FailuresTolerated and var count)
            throw new ServiceFailure(
                name,
                ExitCode.Failed,
                $"{name} failed {count} times. Last task: {TaskFailure.Describe(failed[0])}",
                "Check the log lines above. Fix the cause, then run 'deploy' again."
            );
    }
}
