using System.Text.Json;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>Looks at all that a plan is made of.</summary>
internal sealed class StackReader(CommandContext context)
{
    private const StateParts Parts =
        StateParts.Members | StateParts.Etcd | StateParts.EtcdSteps | StateParts.Dynamic | StateParts.Settings | StateParts.Objects;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    public async Task<ClusterState> ReadAsync(CancellationToken cancel)
    {
        ClusterState basis = await ReadSwarmAsync(cancel);
        if (!basis.MembersRun(context.Topology))
            return basis;
        // Without what it logs in with nothing would be seen, at whatever patience.
        _ = context.Observer;
        basis = await new StateReader(context).WithClusterAsync(
            basis,
            Parts,
            basis.IsEtcdDown(context.Topology) ? TimeSpan.Zero : s_patience,
            cancel
        );
        if (LostPackages.Of(context.Topology, basis).Count > 0)
            basis = basis with { PackageUse = await Observation.OfAsync(() => PackageUse.ReadAsync(context, cancel), cancel) };
        return basis with { PortsFailed = context.Observer.PortsFailed };
    }

    /// <summary>Only what the managers know.</summary>
    public Task<ClusterState> ReadSwarmAsync(CancellationToken cancel) =>
        context.Swarm.Shared.ReadAsync($"state of {context.Topology.Name}", () => ListAsync(cancel));

    private async Task<ClusterState> ListAsync(CancellationToken cancel)
    {
        string name = context.Topology.Name;
        ClusterState state = await new StateReader(context).SwarmAsync(cancel);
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
            RecordedConfigs = records.SelectMany(static r => r.State.ConfigNames).ToHashSet(),
            Configs = configs.Select(static c => c.Spec?.Name ?? "").ToHashSet(),
            Secrets = secrets.Names,
            LastRecord = records is [.., var newest] ? newest : null,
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
            .. (await swarm.Api.Networks.ListNetworksAsync(new NetworksListParameters(), cancel)).Where(static n =>
                n.Scope == "swarm" || n.Name == "docker_gwbridge"
            ),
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
