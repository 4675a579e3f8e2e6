using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>The reads from the managers, and the state for a plan.</summary>
internal sealed partial class StateReader
{
    private const StateParts PlanParts =
        StateParts.Members | StateParts.Etcd | StateParts.EtcdSteps | StateParts.Dynamic | StateParts.Settings | StateParts.Objects;

    private static readonly ScaledLimit s_patience = ScaledLimit.Response(TimeSpan.FromSeconds(20));

    /// <summary>Makes three requests to a manager, which is cheap enough for a loop.</summary>
    public async Task<ClusterState> SwarmAsync(CancellationToken cancel) =>
        new()
        {
            Nodes = await context.Swarm.NodesAsync(cancel),
            Services = await context.Swarm.ServicesAsync(context.Topology.Name, cancel),
            Tasks = await context.Swarm.StackTasksAsync(context.Topology.Name, cancel),
        };

    public async Task<ClusterState> ForPlanAsync(CancellationToken cancel)
    {
        var pending = (await new Revocations(context).ReadAsync(cancel)).Where(static r => r.IsPending);
        ClusterState basis = await StackAsync(cancel) with { Unrevoked = Revocations.Declaring(context.Topology, pending) };
        if (!basis.MembersRun(context.Topology))
            return basis;
        // Without what it logs in with nothing would be seen, at whatever patience.
        _ = context.Observer;
        basis = await WithClusterAsync(
            basis,
            PlanParts,
            basis.IsEtcdDown(context.Topology) ? TimeSpan.Zero : context.Scale.Of(s_patience),
            cancel
        );
        if (LostPackages.Of(context.Topology, basis).Count > 0)
            basis = basis with { PackageUse = await Observation.OfAsync(() => PackageUse.ReadAsync(context, cancel), cancel) };
        return basis with { PortsFailed = context.Observer.PortsFailed };
    }

    /// <summary>The topology of the running services. During a deployment, it is the one that is being deployed.</summary>
    public async Task<ClusterTopology> DeployedAsync(CancellationToken cancel) => (await StackAsync(cancel)).Running(context.Topology);

    /// <summary>Only what the managers know.</summary>
    public Task<ClusterState> StackAsync(CancellationToken cancel) =>
        context.Swarm.Shared.ReadAsync($"state of {context.Topology.Name}", () => ListAsync(cancel));

    private async Task<ClusterState> ListAsync(CancellationToken cancel)
    {
        string name = context.Topology.Name;
        ClusterState state = await SwarmAsync(cancel);
        IReadOnlyList<NetworkResponse> networks = await NetworksAsync(context.Swarm, cancel);
        SwarmSecrets secrets = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        IList<SwarmConfig> configs = [.. await context.Swarm.ConfigsAsync(cancel)];
        IReadOnlyList<DeploymentRecord> records = await new DeploymentHistory(context).ListAsync(cancel);
        List<string> unseen = [];
        IReadOnlyList<ClusterTopology> topologies = DeployedTopologies.Read(context.Topology, configs, records, unseen);
        return state with
        {
            Specs = [.. state.Services.Select(s => ByName(s.Spec!, networks, secrets))],
            Networks = networks.GroupBy(static n => n.Name ?? "").ToDictionary(static g => g.Key, static g => g.First()),
            StackConfigs = configs
                .Where(c => Label(c, StackLabels.Namespace) == name && Label(c, StackLabels.Record) is null)
                .Select(static c => c.Spec!.Name ?? "")
                .ToHashSet(),
            MountedConfigs = configs
                .IntersectBy(DesiredState.MountedBy(state.Services.Select(static s => s.Spec!)), static c => c.Spec?.Name)
                .ToDictionary(static c => c.Spec!.Name!, static c => c.Spec!.Data?.ToArray() ?? []),
            RecordedConfigs = records.SelectMany(static r => r.State.ConfigNames).ToHashSet(),
            Configs = configs.Select(static c => c.Spec?.Name ?? "").ToHashSet(),
            Secrets = secrets.Names,
            LastRecord = records is [.., var newest] ? newest : null,
            HasRun = records.Any(static r => r.Done),
            DeployedTopologies = topologies,
            UnseenTopologies = unseen,
        };
    }

    /// <summary>
    /// The stack's services with networks and secrets by the names that stacks have for them; ids mean nothing outside of this swarm.
    /// </summary>
    public static async Task<IReadOnlyList<ServiceSpec>> ServicesAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<NetworkResponse> networks = await NetworksAsync(context.Swarm, cancel);
        SwarmSecrets secrets = await SwarmSecrets.ReadAsync(context.Swarm, cancel);
        return [.. (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).Select(s => ByName(s.Spec!, networks, secrets))];
    }

    /// <summary>Those of the swarm, and the one by which containers on each of its hosts have a way out.</summary>
    public static async Task<IReadOnlyList<NetworkResponse>> NetworksAsync(SwarmClient swarm, CancellationToken cancel) =>
        [
            .. (
                await swarm.Retries.SendAsync(() => swarm.Api.Networks.ListNetworksAsync(new NetworksListParameters(), cancel), cancel)
            ).Where(static n => n.Scope == "swarm" || n.Name == "docker_gwbridge"),
        ];

    private static ServiceSpec ByName(ServiceSpec spec, IReadOnlyList<NetworkResponse> networks, SwarmSecrets secrets)
    {
        ServiceSpec copy = JsonSerializer.Deserialize<ServiceSpec>(JsonSerializer.Serialize(spec))!;
        StoppedService.Restore(copy);
        foreach (NetworkAttachmentConfig attachment in copy.TaskTemplate?.Networks ?? [])
            attachment.Target = networks.FirstOrDefault(n => n.ID == attachment.Target)?.Name ?? attachment.Target;
        foreach (SecretReference secret in copy.TaskTemplate?.ContainerSpec?.Secrets ?? [])
            secret.SecretName = secrets.NameOf(secret);
        return copy;
    }

    private static string? Label(SwarmConfig config, string name) =>
        config.Spec?.Labels?.TryGetValue(name, out string? value) == true ? value : null;
}
