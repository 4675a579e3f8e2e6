using HAPostgres.Resolving;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Sends a test alert through the bundled Alertmanager.</summary>
internal static class TestNotification
{
    /// <returns>The receivers that accepted it.</returns>
    public static async Task<string[]> SendAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        if (topology.Monitoring?.Prometheus is null)
            throw DeployException.PreconditionMissing(
                "Notifications require the bundled Prometheus.",
                "Set monitoring.prometheus in the manifest, build, and run 'deploy'."
            );
        InternalJob job = new(context)
        {
            Secrets = [.. InternalJob.ClientCertificate, SecretFiles.PrometheusPassword],
            Networks = [$"{topology.Name}_{topology.Networks.Backend}"],
        };
        Request request = new(
            $"{ServiceNames.Prometheus}.{topology.Domain}:{PrometheusTopology.AlertmanagerPort}",
            topology.HAProxy.StatsUser,
            90
        );
        return (await job.RunAsync(request, cancel)).Need(
            "The test notification was not confirmed",
            $"Check {NotificationUrl.Alert.Variable} in .env or your {SecretFile.Alertmanager}, and run 'deploy'. "
                + "'logs prometheus' shows the receiver's error."
        );
    }

    [AgentJob("notify", "notification.send_test")]
    internal sealed record Request(string Address, string User, double Timeout) : IAgentRequest<string[]>;
}
