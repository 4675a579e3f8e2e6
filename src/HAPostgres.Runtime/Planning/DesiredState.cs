using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using HAPostgres.Artifacts;
using HAPostgres.Artifacts.Compose;
using HAPostgres.Runtime.Etcd;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Planning;

/// <summary>All that a stack asks of the swarm: what <c>plan</c> compares and <c>deploy</c> makes true.</summary>
internal sealed record DesiredState
{
    /// <summary>Networks of the stack's own, by name.</summary>
    public required IReadOnlyDictionary<string, NetworksCreateParameters> Networks { get; init; }

    /// <summary>Contents by name.</summary>
    public required IReadOnlyDictionary<string, byte[]> Configs { get; init; }

    /// <summary>Names of all its configs, also of a stack whose contents only the swarm still has.</summary>
    public required IReadOnlySet<string> ConfigNames { get; init; }

    /// <summary>Names of secrets that services mount.</summary>
    public required IReadOnlySet<string> Secrets { get; init; }

    /// <summary>In the order of the file. They refer to networks, configs and secrets by name.</summary>
    public required IReadOnlyList<ServiceSpec> Services { get; init; }

    /// <summary>Patroni's dynamic configuration.</summary>
    public required JsonObject Dynamic { get; init; }

    /// <summary>Whether the first deployment is unfinished, so that the members may still need the files for the bootstrap.</summary>
    public bool Bootstraps { get; init; }

    /// <summary>What is written down of it: all but the contents of configs, which the swarm keeps under their names.</summary>
    public JsonObject Recorded() =>
        new()
        {
            ["networks"] = JsonSerializer.SerializeToNode(Networks.Values),
            ["configs"] = JsonSerializer.SerializeToNode(ConfigNames.Order(StringComparer.Ordinal)),
            ["secrets"] = JsonSerializer.SerializeToNode(Secrets.Order(StringComparer.Ordinal)),
            ["services"] = JsonSerializer.SerializeToNode(Services),
            ["dynamic"] = Dynamic.DeepClone(),
        };

    public static DesiredState FromRecord(JsonObject record) =>
        new()
        {
            Networks = record["networks"].Deserialize<List<NetworksCreateParameters>>()!.ToDictionary(static n => n.Name!),
            Configs = new Dictionary<string, byte[]>(),
            ConfigNames = record["configs"].Deserialize<HashSet<string>>()!,
            Secrets = record["secrets"].Deserialize<HashSet<string>>()!,
            Services = record["services"].Deserialize<List<ServiceSpec>>()!,
            Dynamic = record["dynamic"]!.DeepClone().AsObject(),
        };

    public bool SameAs(DesiredState other) => JsonNode.DeepEquals(Recorded(), other.Recorded());

    /// <summary>
    /// The configs that the services mount, and those that no service of the stack does: what was deployed is read from them.
    /// </summary>
    /// <param name="services">Of its services, those that are created or updated.</param>
    public IEnumerable<string> ConfigsFor(IEnumerable<ServiceSpec> services)
    {
        HashSet<string> mounted = [.. MountedBy(Services)];
        return MountedBy(services).Concat(ConfigNames.Where(c => !mounted.Contains(c))).Distinct().Order(StringComparer.Ordinal);
    }

    public static IEnumerable<string> MountedBy(IEnumerable<ServiceSpec> services) =>
        services.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Configs ?? []).Select(static c => c.ConfigName ?? "");

    /// <param name="swarm">The id of the swarm for which it is; empty as <c>docker stack deploy</c> has it.</param>
    public static DesiredState Of(ClusterTopology topology, string swarm = "")
    {
        var rendered = RenderedStack.Of(topology);
        ComposeFile stack = rendered.Compose;
        StackNames names = new(topology.Name, stack);
        Dictionary<string, string> networks = stack.Networks.Keys.Select(names.Network).ToDictionary(static n => n);
        Dictionary<string, string> configs = stack.Configs.Keys.Select(names.Config).ToDictionary(static n => n);
        Dictionary<string, string> secrets = stack.Secrets.Keys.Select(names.Secret).ToDictionary(static n => n);
        ServiceTranslator translator = new(names, new SwarmIds(networks, configs, secrets) { Swarm = swarm });
        return new DesiredState
        {
            Networks = stack
                .Networks.Where(static n => n.Value.External is not true)
                .ToDictionary(n => names.Network(n.Key), n => Network(names, n.Key, n.Value)),
            Configs = stack.Configs.ToDictionary(c => names.Config(c.Key), c => Encoding.UTF8.GetBytes(rendered.Configs[c.Key])),
            ConfigNames = configs.Keys.ToHashSet(),
            Secrets = secrets.Keys.ToHashSet(),
            Services = [.. stack.Services.Select(s => translator.Translate(s.Key, s.Value))],
            Dynamic = JsonSerializer.SerializeToNode(rendered.Dynamic)!.AsObject(),
        };
    }

    /// <summary>
    /// The same with the names by which members of etcd find each other's hosts, and Prometheus the proxies. Their addresses are the
    /// swarm's to tell, so they are in no rendered file.
    /// </summary>
    public DesiredState WithHostNames(ClusterTopology topology, IReadOnlyList<SwarmNode> nodes)
    {
        List<string> names =
        [
            .. topology.Etcd.Members.SelectMany(m =>
                nodes
                    .Where(n => n.Label($"{topology.LabelPrefix}etcd") == m.Host)
                    .Select(n => $"{n.Address} {EtcdMembership.HostName(topology, m)}")
            ),
        ];
        foreach (ServiceSpec service in Services.Where(s => ServiceKinds.Of(topology, s.Name!) == ServiceKind.Etcd))
            service.TaskTemplate!.ContainerSpec!.Hosts = topology.Etcd.HostPort is null ? null : names;
        foreach (ServiceSpec service in Services.Where(s => ServiceKinds.Of(topology, s.Name!) == ServiceKind.Prometheus))
            service.TaskTemplate!.ContainerSpec!.Hosts =
            [
                .. NodeLabels
                    .HostsOf(topology, nodes)
                    .Where(h => topology.HAProxy.Hosts.Contains(h.Key))
                    .Select(static h => $"{h.Value.Address} {h.Key}"),
            ];
        return this;
    }

    /// <summary>
    /// Returns a copy whose bootstrap creates none of the declared roles and databases, so that no application can connect.
    /// </summary>
    public DesiredState WithoutApplications(ClusterTopology topology)
    {
        DesiredState empty = Of(topology with { Postgres = topology.Postgres with { Roles = default, Databases = default } });
        string script = Scripts(empty.Services).First().ConfigName!;
        var services = JsonSerializer.SerializeToNode(Services).Deserialize<List<ServiceSpec>>()!;
        HashSet<string> replaced = [.. Scripts(services).Select(static c => c.ConfigName!)];
        foreach (SwarmConfigReference mount in Scripts(services))
            (mount.ConfigName, mount.ConfigID) = (script, script);
        return this with
        {
            Services = services,
            Configs = Configs.Where(c => !replaced.Contains(c.Key)).Append(new(script, empty.Configs[script])).ToDictionary(),
            ConfigNames = ConfigNames.Except(replaced).Append(script).ToHashSet(),
        };

        static IEnumerable<SwarmConfigReference> Scripts(IEnumerable<ServiceSpec> all) =>
            all.SelectMany(static s => s.TaskTemplate?.ContainerSpec?.Configs ?? [])
                .Where(static c => c.File?.Name == "/etc/hapostgres/post-bootstrap.sql");
    }

    /// <summary>Adds the <see cref="NotificationUrl"/> secrets of the last deployment.</summary>
    public DesiredState WithDeployedUrls(ClusterTopology topology, ClusterState state)
    {
        foreach (SecretReference mount in NotificationUrl.Mounts(topology, state.LastRecord?.State.Services ?? []) ?? [])
        {
            if (NotificationUrl.IsSecret(topology, mount.SecretName!) && state.Secrets.Contains(mount.SecretName!))
                NotificationUrl.Mounts(topology, Services)?.Add(mount);
        }
        return this;
    }

    /// <summary>The network that is outside of the stack, as <c>setup</c> makes it.</summary>
    public static NetworksCreateParameters ApplicationNetwork(NetworkTopology networks)
    {
        Dictionary<string, string> options = [];
        if (networks.ApplicationEncrypted)
            options.Add(ComposeNetwork.EncryptedOption, "");
        if (networks.Mtu is int mtu)
            options.Add(ComposeNetwork.MtuOption, mtu.ToString(CultureInfo.InvariantCulture));
        return new()
        {
            Name = networks.Application,
            Driver = "overlay",
            Attachable = !networks.ApplicationForServicesOnly,
            Options = options,
            IPAM = NetworkAddresses.Of(networks.ApplicationSubnet)!,
        };
    }

    private static NetworksCreateParameters Network(StackNames names, string key, ComposeNetwork network) =>
        new()
        {
            Name = names.Network(key),
            Driver = network.Driver ?? "overlay",
            Internal = network.Internal is true,
            Attachable = network.Attachable is true,
            Options = (IDictionary<string, string>?)network.DriverOpts ?? new Dictionary<string, string>(),
            IPAM = NetworkAddresses.Of(network.Ipam?.Config.Single().Subnet)!,
            Labels = names.Labels,
        };
}
