using Docker.DotNet.Models;
using HAPostgres.Resolving;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Workflows;

/// <summary>Sends a test alert and a heartbeat through the bundled Alertmanager, and reports both results.</summary>
internal sealed class TestNotification(CommandContext context)
{
    /// <summary>The port of the second Alertmanager, which sends the heartbeat if the first one has a custom configuration.</summary>
    internal const int HeartbeatPort = 9095;

    private const double Timeout = 90;

    private readonly List<(string Message, string Remedy)> _failures = [];

    private ClusterTopology Topology => context.Topology;

    private InternalJob Job =>
        new(context)
        {
            Secrets = [.. InternalJob.ClientCertificate, SecretFiles.PrometheusPassword],
            Networks = [$"{Topology.Name}_{Topology.Networks.Backend}"],
        };

    /// <returns>The receivers that accepted the alert, and whether a heartbeat was sent.</returns>
    public async Task<(string[] Receivers, bool Heartbeat)> SendAsync(CancellationToken cancel)
    {
        ServiceSpec[] services = [.. (await context.Swarm.ServicesAsync(Topology.Name, cancel)).Select(static s => s.Spec!)];
        if (Topology.Monitoring?.Prometheus is null || NotificationUrl.Mounts(Topology, services) is not { } mounts)
            throw DeployException.PreconditionMissing(
                "Notifications require the bundled Prometheus.",
                "Set monitoring.prometheus in the manifest, build, and run 'deploy'."
            );
        bool isCustom = mounts.Any(static m => m.File!.Name == SecretFile.Alertmanager);
        bool hasHeartbeat = mounts.Any(static m => m.File!.Name == NotificationUrl.Heartbeat.Target);
        foreach (NotificationUrl url in isCustom ? [NotificationUrl.Heartbeat] : NotificationUrl.All)
        {
            if (
                context.ReadEnv()[url.Variable] is { } value and not NotificationUrl.Off
                && mounts.All(m => m.SecretName != url.SecretName(context, value))
            )
                context.Report.Warn("not deployed", $"the value of {url.Variable} is not tested. Run 'deploy' first.");
        }

        string[] receivers = await SendAlertAsync(isCustom, cancel);
        if (!hasHeartbeat)
            context.Report.Warn("heartbeat", $"no URL is deployed. Set {NotificationUrl.Heartbeat.Variable} in .env, and run 'deploy'.");
        else
            await SendHeartbeatAsync(isCustom ? HeartbeatPort : PrometheusTopology.AlertmanagerPort, cancel);
        return _failures.Count == 0
            ? (receivers, hasHeartbeat)
            : throw DeployException.Failed(
                string.Join(' ', _failures.Select(static f => f.Message)),
                string.Join(' ', _failures.Select(static f => f.Remedy)) + " 'logs prometheus' shows a receiver's error."
            );
    }

    private async Task<string[]> SendAlertAsync(bool isCustom, CancellationToken cancel)
    {
        const string Unconfirmed = "The test notification was not confirmed";
        Request request = new(Address(PrometheusTopology.AlertmanagerPort), Topology.HAProxy.StatsUser, Timeout);
        AgentResult<Destination[]> result = await context.Report.StepAsync(
            "notify",
            "Sending a test alert",
            () => Job.RunAsync(request, cancel),
            static r => r.Succeeded
        );
        if (!result.Succeeded)
        {
            string source = isCustom ? $"your {SecretFile.Alertmanager}" : $"{NotificationUrl.Alert.Variable} in .env";
            _failures.Add(($"{Unconfirmed}: {result.Error}.", $"Check {source}, and run 'deploy'."));
            return [];
        }
        if (!isCustom && result.Value.Any(static d => d.Integration == "msteams"))
        {
            _failures.Add(
                (
                    $"{Unconfirmed}: the URL belongs to a retired Teams connector, which also reports success if it discards a message.",
                    $"Create a webhook in the Workflows app of Teams, set {NotificationUrl.Alert.Variable} to its URL, and run 'deploy'."
                )
            );
            return [];
        }
        string[] receivers = [.. result.Value.Select(static d => d.Receiver).Distinct()];
        context.Report.Good("notified", $"the receiver {string.Join(", ", receivers)} accepted the notification");
        if (result.Value.Any(static d => d.Integration is "msteams" or "msteamsv2"))
            context.Report.Warn("Teams", "a workflow responds before it posts the message. Check that the message is in the channel.");
        return receivers;
    }

    private async Task SendHeartbeatAsync(int port, CancellationToken cancel)
    {
        HeartbeatRequest request = new(Address(port), Topology.HAProxy.StatsUser, Timeout);
        AgentResult<Done> result = await context.Report.StepAsync(
            "heartbeat",
            "Sending a heartbeat",
            () => Job.RunAsync(request, cancel),
            static r => r.Succeeded
        );
        if (result.Succeeded)
            context.Report.Good("heartbeat", "the heartbeat URL accepted a request");
        else
            _failures.Add(
                (
                    $"The heartbeat was not confirmed: {result.Error}.",
                    $"Check {NotificationUrl.Heartbeat.Variable} in .env, and run 'deploy'."
                )
            );
    }

    private string Address(int port) => FormattableString.Invariant($"{ServiceNames.Prometheus}.{Topology.Domain}:{port}");

    [AgentJob("notify", "notification.send_test")]
    internal sealed record Request(string Address, string User, double Timeout) : IAgentRequest<Destination[]>;

    [AgentJob("heartbeat", "notification.send_heartbeat")]
    internal sealed record HeartbeatRequest(string Address, string User, double Timeout) : IAgentRequest<Done>;

    /// <param name="Integration">Alertmanager's name for the kind of destination, such as "email".</param>
    internal sealed record Destination(string Receiver, string Integration);
}
