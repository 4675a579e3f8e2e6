using System.Globalization;
using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;

namespace HAPostgres.Runtime.Dev;

/// <summary>A local Docker Engine that is in no swarm, or is the only node of its swarm.</summary>
internal sealed class DevEngine(SwarmClient swarm, string id)
{
    /// <summary>Marks a swarm that <c>dev up</c> initialized. The value is <see cref="Bridge"/> if that network was new, too.</summary>
    private const string Label = "hapostgres.dev";

    private const string Bridge = "docker_gwbridge";

    public SwarmClient Swarm => swarm;

    public string Id => id;

    public bool HasSwarm => swarm.NodeId is not null;

    private IDockerClient Api => swarm.Api;

    public static async Task<DevEngine> ConnectAsync(string? host, ScaledLimit.Scale scale, CancellationToken cancel)
    {
        SwarmClient swarm = SwarmClient.Open(host, scale);
        try
        {
            if (swarm.Endpoint.Split(':')[0] is not ("unix" or "npipe"))
                throw DeployException.BadUsage(
                    $"A development cluster runs only on a local Docker socket, but the selected engine is {swarm.Endpoint}.",
                    "Omit --host, unset DOCKER_HOST, or run 'docker context use default'."
                );
            SystemInfoResponse info = await swarm.InfoAsync(cancel);
            Check(info, swarm.Endpoint);
            if (info.Swarm?.LocalNodeState != "inactive")
                await swarm.CheckManagerAsync(cancel);
            return new(swarm, info.ID);
        }
        catch
        {
            swarm.Dispose();
            throw;
        }
    }

    private static void Check(SystemInfoResponse info, string endpoint)
    {
        string? obstacle = info switch
        {
            { Swarm: { Nodes: > 1 } or { LocalNodeState: "active", ControlAvailable: false } } => "is in a swarm that has other nodes",
            { OSType: not "linux" } => "does not run Linux containers",
            { LiveRestoreEnabled: true } => "has live-restore enabled, which Swarm does not support",
            _ when info.SecurityOptions?.Contains("name=rootless") == true => "runs in rootless mode, which has no overlay networks",
            _ when int.TryParse(info.ServerVersion?.Split('.')[0], CultureInfo.InvariantCulture, out int major)
                    && major < Preconditions.OldestEngine =>
                $"has version {info.ServerVersion}, which is below {Preconditions.OldestEngine}",
            _ => null,
        };
        if (obstacle is not null)
            throw DeployException.PreconditionMissing(
                $"Docker Engine at {endpoint} cannot be used for a development cluster, because it {obstacle}. Nothing was changed.",
                "Select another local engine with --host, DOCKER_HOST or 'docker context use'."
            );
    }

    /// <summary>The swarm listens on loopback, so no other machine can join it.</summary>
    public async Task InitializeAsync(CancellationToken cancel)
    {
        string created = await swarm.FindNetworkAsync(Bridge, CancellationToken.None) is null ? Bridge : "swarm";
        SwarmInitParameters parameters = new()
        {
            ListenAddr = "127.0.0.1:2377",
            AdvertiseAddr = "127.0.0.1",
            Spec = new() { Labels = new Dictionary<string, string> { [Label] = created } },
        };
        // The engine completes the request even if the caller is gone.
        await Api.Swarm.InitSwarmAsync(parameters, CancellationToken.None);
        await swarm.CheckManagerAsync(cancel);
    }

    /// <summary>Leaves the swarm if <c>dev up</c> initialized it and it is empty.</summary>
    public async Task LeaveAsync(Reporter report, CancellationToken cancel)
    {
        if (!HasSwarm || (await Api.Swarm.InspectSwarmAsync(cancel)).Spec?.Labels?.TryGetValue(Label, out string? created) != true)
            return;
        string[] left =
        [
            .. (await ObjectsAsync(cancel)).Select(static o => o.Description),
            .. (await swarm.NodesAsync(cancel)).SelectMany(static n => n.Labels.Keys).Select(static l => $"node label {l}"),
        ];
        if (left.Length > 0)
        {
            report.Line("swarm", $"kept, because it still has {Plural.Of(left.Length, "object")}, such as the {left[0]}");
            return;
        }
        await Api.Swarm.LeaveSwarmAsync(new() { Force = true }, CancellationToken.None);
        report.Good("swarm", "removed");
        if (created == Bridge && await swarm.FindNetworkAsync(Bridge, CancellationToken.None) is { } bridge)
            await Cleanup.TryAsync(report, $"the network {Bridge} is kept", () => Api.Networks.DeleteNetworkAsync(bridge.ID));
    }

    /// <summary>The swarm's services, secrets, configs and networks, without the ingress network.</summary>
    public async Task<IReadOnlyList<SwarmObject>> ObjectsAsync(CancellationToken cancel) =>
        [
            .. (await swarm.AllServicesAsync(cancel)).Select(static s => new SwarmObject("service", s.Spec!.Name!, s.Spec.Labels)),
            .. (await Api.Secrets.ListAsync(cancel)).Select(static s => new SwarmObject("secret", s.Spec!.Name!, s.Spec.Labels)),
            .. (await Api.Configs.ListConfigsAsync(cancel)).Select(static c => new SwarmObject("config", c.Spec!.Name!, c.Spec.Labels)),
            .. (await Api.Networks.ListNetworksAsync(new(), cancel))
                .Where(static n => n is { Scope: "swarm", Ingress: false })
                .Select(static n => new SwarmObject("network", n.Name, n.Labels)),
        ];
}

internal sealed record SwarmObject(string Kind, string Name, IDictionary<string, string>? Labels)
{
    public string Description => $"{Kind} {Name}";

    /// <summary>Whether the object has one of the cluster's names or labels.</summary>
    public bool Matches(ClusterTopology cluster) =>
        Name == cluster.Networks.Application
        || cluster.Secrets.Any(s => s.Name == Name)
        || Labels?.Any(l =>
            l.Value == cluster.Name && l.Key is StackLabels.Namespace or StackLabels.Cluster or StackLabels.Lock or StackLabels.SwarmJob
        ) == true;
}
