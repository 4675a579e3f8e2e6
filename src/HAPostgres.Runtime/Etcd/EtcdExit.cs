using Docker.DotNet.Models;

namespace HAPostgres.Runtime.Etcd;

/// <summary>An exit code after which a member must be removed from etcd and added again.</summary>
internal enum EtcdExit
{
    /// <summary>etcd stops normally if a peer reports that the member was removed.</summary>
    Removed = 0,

    /// <summary>For example, the member's volume lacks entries that the member has acknowledged ("tocommit is out of range").</summary>
    Panicked = 2,

    /// <summary>The entrypoint has found that the cluster does not expect the member with this volume (EX_CONFIG).</summary>
    Refused = 78,
}

internal static class EtcdExits
{
    /// <summary>A removed member exits at once. One that has run for longer was stopped, for example by a reboot.</summary>
    private static readonly TimeSpan s_shortRun = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Ignores the tasks from before the last change of the service, because a service that is scaled to zero keeps its failed tasks.
    /// Only a refusal counts the first time, because the other exit codes also have temporary causes.
    /// </summary>
    /// <param name="updated">When the service was last changed, by the managers' clock.</param>
    /// <param name="tasks">The service's tasks, newest first.</param>
    /// <returns>Null if the member is running, or has ended for another reason.</returns>
    public static EtcdExit? Of(DateTime? updated, IEnumerable<TaskResponse> tasks) =>
        tasks.Where(t => t.Status?.State is >= TaskState.Running && !(t.CreatedAt < updated)).Take(2).Select(Of).ToList() switch
        {
            [EtcdExit.Refused, ..] => EtcdExit.Refused,
            [var last, var previous] when last == previous => last,
            _ => null,
        };

    private static EtcdExit? Of(TaskResponse task) =>
        (task.Status!.State, (EtcdExit?)task.Status.ContainerStatus?.ExitCode) switch
        {
            (TaskState.Complete, _) when !(task.Status.Timestamp - task.CreatedAt > s_shortRun) => EtcdExit.Removed,
            (not TaskState.Running, EtcdExit.Refused) => EtcdExit.Refused,
            (TaskState.Failed, EtcdExit.Panicked) => EtcdExit.Panicked,
            _ => null,
        };
}
