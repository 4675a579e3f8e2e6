using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>
/// Ends what the poolers' connections to PostgreSQL keep: prepared statements, and the settings of their login. PgBouncer's RECONNECT would
/// keep the clients, and one that knows a statement's old columns reads the new ones by them.
/// </summary>
internal static class PoolerRestart
{
    /// <summary>One pooler after the other, as the service's update_config says.</summary>
    public static async Task RunAsync(CommandContext context, CancellationToken cancel)
    {
        string service = $"{context.Topology.Name}_{ServiceNames.PgBouncer}";
        DesiredState desired = DesiredState.Of(context.Topology, context.Swarm.SwarmId);
        ReadinessWatch readiness = new(context, desired, await TaskWatch.BeginAsync(context, desired, cancel));
        ServiceUpdateWait turnover = await ServiceUpdateWait.BeginAsync(context, service, cancel);
        await context.Swarm.UpdateServiceAsync(
            service,
            static now =>
            {
                now.TaskTemplate!.ForceUpdate++;
                return now;
            },
            cancel
        );
        try
        {
            await readiness.WaitForTasksAsync(turnover, cancel);
        }
        catch (ServiceFailure failure)
        {
            throw new DeployException(
                failure.ToDeployException("").ExitCode,
                failure.Message,
                $"Run 'logs {ServiceNames.PgBouncer}' to find the cause. Fix it, then run 'restart --poolers' again."
            );
        }
    }
}
