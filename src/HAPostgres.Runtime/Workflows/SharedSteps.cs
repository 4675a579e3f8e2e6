using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Patroni;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Steps that several operations use.</summary>
internal sealed class SharedSteps(CommandContext context)
{
    /// <summary>Stops services and waits until their containers have exited.</summary>
    /// <param name="stop">Changes one service so that it has no tasks.</param>
    public Step Stop(string subject, Effect effect, IReadOnlyList<string> services, Func<string, CancellationToken, Task> stop) =>
        new(
            "stop",
            subject,
            $"stop {subject}",
            effect,
            async cancel =>
            {
                foreach (string service in services)
                    await stop(service, cancel);
                foreach (string service in services)
                    await ServiceScale.EndedAsync(context, service, cancel);
            }
        );

    /// <param name="accepts">Whether a view with a serving leader is the expected one; null to accept any.</param>
    public Step WaitForLeader(string member, string remedy, Func<ClusterView, bool>? accepts = null) =>
        new(
            "wait",
            "leader",
            $"wait for {member} to become the leader",
            Effect.Nothing,
            async cancel =>
            {
                TimeSpan limit = context.Options.Timeout;
                if (!await Wait.UntilAsync(context.Clock, limit, LeadsAsync, cancel))
                    throw new DeployException(
                        ExitCode.TimedOut,
                        $"{member} has not become the leader within {limit.TotalSeconds:0} s.",
                        remedy
                    );

                async Task<bool> LeadsAsync() =>
                    (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
                    && view.ServingLeader is not null
                    && accepts?.Invoke(view) != false;
            }
        )
        {
            SpanName = "leader",
        };

    public Step WaitForReplicas() =>
        new("wait", "replicas", "wait for the replicas", Effect.Nothing, cancel => ClusterHealth.WaitAsync(context, cancel))
        {
            SpanName = "replicas",
            DefersFailure = true,
        };

    /// <param name="achieved">The start of the error message, such as "The cluster is restored".</param>
    public Step WaitForPorts(string achieved) =>
        new("wait", "ports", "check the published ports", Effect.Nothing, cancel => new PublishedPorts(context).WaitAsync(achieved, cancel))
        {
            SpanName = "ports",
            DefersFailure = true,
        };
}
