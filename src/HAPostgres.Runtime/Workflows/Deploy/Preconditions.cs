using System.Globalization;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Setup;

namespace HAPostgres.Runtime.Workflows.Deploy;

/// <summary>Everything that must be there before the first service is made, checked in one go and reported in one message.</summary>
internal static class Preconditions
{
    /// <summary>The first whose health checks know start_interval (release notes of Engine 25.0).</summary>
    public const int OldestEngine = 25;

    /// <param name="setup">The setup that the deployment performs first; null for none.</param>
    public static async Task CheckAsync(CommandContext context, SetupPlan? setup, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        nodes = setup?.Labeled(topology, nodes) ?? nodes;
        CheckEngines(topology, nodes);
        if (TaskHistory.Advice(await context.Swarm.TaskHistoryAsync(cancel)) is { } history)
            context.Report.Warn("swarm", $"{history.What}. {history.Remedy}");
        List<string> missing = [.. MissingLabels(topology, nodes)];
        IReadOnlySet<string> secrets = (await SwarmSecrets.ReadAsync(context.Swarm, cancel)).Names;
        missing.AddRange(
            topology
                .Secrets.Where(s => !secrets.Contains(s.Name) && setup?.MissingSecrets.Contains(s) != true)
                .Select(static s => $"secret {s.Name} is missing")
        );
        if (await context.Swarm.FindNetworkAsync(topology.Networks.Application, cancel) is null)
            missing.Add($"network {topology.Networks.Application} is missing");
        if (missing.Count > 0)
            throw DeployException.PreconditionMissing(
                $"The swarm is not ready for {topology.Name}: {string.Join("; ", missing)}.",
                "Run 'setup' first."
            );
        if (
            topology.Monitoring?.StatusPage is not null
            && !nodes.Any(n => n.Manager && n.Label($"{topology.LabelPrefix}haproxy") == "true")
        )
            throw DeployException.PreconditionMissing(
                "monitoring.statusPage requires a Swarm manager that runs a proxy, but no proxy host "
                    + $"({string.Join(", ", topology.HAProxy.Hosts)}) is a manager.",
                "Add a manager to haproxy.hosts, promote a proxy host with 'docker node promote', or remove monitoring.statusPage."
            );
        IReadOnlyList<SwarmService> all = await context.Swarm.AllServicesAsync(cancel);
        CheckPorts(topology, nodes, all);
        var deployed = all.Select(static s => s.Spec?.Name ?? "").Where(n => n.StartsWith(topology.Name + "_", StringComparison.Ordinal));
        // A development cluster has no directories, and its gateway already holds the ports.
        if (!topology.IsDevelopment && !deployed.Contains($"{topology.Name}_{ServiceNames.PgBouncer}"))
            await CheckHostsAsync(context, nodes, [.. deployed], cancel);
    }

    // Older ones forget a health check's start_interval, and then differ from the manifest for ever.
    internal static void CheckEngines(ClusterTopology topology, IReadOnlyList<SwarmNode> nodes)
    {
        List<string> old =
        [
            .. nodes
                .Where(n =>
                    NodeLabels.HostsOf(topology, nodes).Values.Contains(n)
                    && int.TryParse(n.EngineVersion.Split('.')[0], CultureInfo.InvariantCulture, out int major)
                    && major < OldestEngine
                )
                .Select(static n => $"{n.Hostname} has {n.EngineVersion}"),
        ];
        if (old.Count > 0)
            throw DeployException.PreconditionMissing(
                $"Docker Engine {OldestEngine} or later is required on every host of the cluster: {string.Join(", ", old)}.",
                "Update Docker Engine one host at a time, starting with the managers."
            );
    }

    private static IEnumerable<string> MissingLabels(ClusterTopology topology, IReadOnlyList<SwarmNode> nodes)
    {
        foreach ((string label, string host) in NodeLabels.Pinned(topology))
        {
            List<SwarmNode> carriers = [.. nodes.Where(n => n.Label(label) == host)];
            if (carriers.Count == 0)
                yield return $"no node is labeled {label}={host}";
            else if (carriers.Count > 1)
                yield return $"{carriers.Count} nodes are labeled {label}={host} "
                    + $"({string.Join(", ", carriers.Select(static n => n.Hostname))})";
            else if (!carriers[0].Ready)
                yield return $"node {carriers[0].Hostname} ({label}={host}) is down";
        }
        foreach (
            (string role, int count) in new[] { ("pgbouncer", topology.PgBouncer.Hosts.Count), ("haproxy", topology.HAProxy.Hosts.Count) }
        )
        {
            int carriers = nodes.Count(n => n.Label(topology.LabelPrefix + role) == "true");
            if (carriers < count)
                yield return $"{carriers} of {count} nodes are labeled {topology.LabelPrefix}{role}=true";
        }
    }

    private static void CheckPorts(ClusterTopology topology, IReadOnlyList<SwarmNode> nodes, IReadOnlyList<SwarmService> services)
    {
        HashSet<int> wanted = [.. topology.Hosts.SelectMany(h => HostNeeds.Ports(topology, h.Name)).Select(static p => p.Port)];
        var taken =
            from spec in services.Select(static s => s.Spec).OfType<ServiceSpec>()
            where spec.Labels?.Contains(new(StackLabels.Namespace, topology.Name)) != true
            from port in spec.EndpointSpec?.Ports ?? []
            where port.PublishedPort is > 0 && wanted.Contains((int)port.PublishedPort)
            select (spec.Name, port.PublishedPort, port.PublishMode);
        if (taken.FirstOrDefault() is ({ } service, var number, var mode))
            throw DeployException.PreconditionMissing(
                $"Port {number} is already published by service {service} ({mode} mode), so it is not "
                    + $"available on {string.Join(", ", nodes.Select(static n => n.Hostname))}.",
                $"Choose another port in the manifest, or remove that service: docker service rm {service}"
            );
    }

    // What no manager knows: directories, images, and ports held by something that is no service.
    private static async Task CheckHostsAsync(
        CommandContext context,
        IReadOnlyList<SwarmNode> nodes,
        IReadOnlyList<string> deployed,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        IReadOnlyDictionary<string, SwarmNode> hosts = NodeLabels.HostsOf(topology, nodes);
        IReadOnlyDictionary<string, HostState> states = await HostProbe.AllAsync(context, hosts, cancel);
        ImageCheck.CheckPlatforms(hosts, states);
        LeftoverData.Check(topology, states, deployed: deployed.Count > 0);
        DirectoryOwnership.CheckMarks(topology, states);
        List<(string, string)> images = [.. states.SelectMany(s => s.Value.MissingImages.Select(i => (i, hosts[s.Key].Hostname)))];
        if (images.Count > 0)
            throw ImageCheck.Missing(images);
        List<string> directories =
        [
            .. states.SelectMany(static s => s.Value.Directories.Where(static d => !d.Ready).Select(d => $"{d.Path} on {s.Key}")),
        ];
        if (directories.Count > 0)
            throw DeployException.PreconditionMissing(
                $"Data directories are missing or not owned by uid 999 with mode 0700: {string.Join("; ", directories)}.",
                "Run 'setup' first. If a data disk is only unmounted, mount it instead."
            );
        List<string> taken =
        [
            .. states.SelectMany(s =>
                HostNeeds
                    .Ports(topology, s.Key)
                    .Where(p => s.Value.Ports.Contains(p.Port) && !deployed.Contains($"{topology.Name}_{p.Service}"))
                    .Select(p => $"{p.Port} ({p.Service}) on {s.Key}")
            ),
        ];
        if (taken.Count > 0)
            throw DeployException.PreconditionMissing(
                $"Published ports are already in use by a process outside the swarm: {string.Join("; ", taken)}.",
                "Find the process with 'ss -ltnp' on that host and stop it, or choose another port in the manifest."
            );
    }
}
