using Docker.DotNet;
using Docker.DotNet.Models;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Import;
using HAPostgres.Runtime.Workflows.Leaders;
using Spectre.Console;

namespace HAPostgres.Runtime.Workflows.Removal;

/// <summary>Removes the stack with all its records and, on request, its data on every host.</summary>
internal sealed class ClusterRemoval(CommandContext context)
{
    private static readonly ScaledLimit s_stopMargin = ScaledLimit.Docker(TimeSpan.FromMinutes(1));
    private static readonly ScaledLimit s_networkLimit = ScaledLimit.Docker(TimeSpan.FromSeconds(30));

    /// <summary>What a person has to type before data is deleted.</summary>
    public const string Confirmation = "DELETE ALL DATA";

    public async Task RunAsync(RemoveOptions options, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        IReadOnlyDictionary<string, SwarmNode> hosts = NodeLabels.HostsOf(topology, nodes);
        bool imports = await new DatabaseImport(context).CheckRemovalAsync(options.AllData, cancel);
        await WorkInProgress.AnnounceAsync(context, await MemberServices.PatroniNamesAsync(context, cancel), switchesOver: false, cancel);
        if (options.AllData)
            ConfirmDeletion(options);
        else
            context.Report.Confirm(
                $"Remove the stack {topology.Name}{(options.EtcdVolumes ? " and the etcd volumes" : "")}? PostgreSQL data is kept.",
                context.Options.Yes
            );
        if (options.EtcdVolumes)
            CheckReachable(topology, hosts);
        if (options.AllData)
            CheckMarks(
                topology,
                await context.Report.StepAsync("inspect hosts", "Inspecting hosts", () => HostProbe.AllAsync(context, hosts, cancel))
            );

        if (imports)
            await new ImportService(context).RemoveAsync(cancel);
        await context.Report.StepAsync("remove services", "Removing services", () => RemoveServicesAsync(cancel));
        await context.Report.StepAsync("remove networks and configs", "Removing networks and configs", () => RemoveObjectsAsync(cancel));
        if (options.EtcdVolumes)
            await context.Report.StepAsync("delete data", $"Deleting {(options.AllData ? "all data" : "the etcd volumes")}", () =>
                DataRemover.RunAsync(context, hosts, options.AllData, cancel)
            );
        if (options.AllData)
            await context.Report.StepAsync("remove secrets and network", "Removing secrets and the application network", () =>
                RemoveSharedAsync(cancel)
            );
        if (options.Labels)
            await context.Report.StepAsync("remove labels", "Removing node labels", () => RemoveLabelsAsync(nodes, cancel));
    }

    private void ConfirmDeletion(RemoveOptions options)
    {
        string? typed = options.Confirm;
        if (typed is null && context.Report.Interactive)
        {
            context.Report.Bad("warning", $"This permanently deletes every database of {context.Topology.Name} on every host.");
            typed = context.Report.Console.Ask<string>($"Type {Confirmation} to continue:");
        }
        if (typed?.Trim() != Confirmation)
            throw new DeployException(
                ExitCode.NotConfirmed,
                $"Nothing was removed: the deletion of all data was not confirmed{(typed is null ? "" : $" (you entered '{typed}')")}.",
                $"Type {Confirmation} at the prompt, or pass --confirm \"{Confirmation}\". --yes is not sufficient."
            );
    }

    // "Everything is deleted" must not be said while a host that is away keeps its copy.
    private static void CheckReachable(ClusterTopology topology, IReadOnlyDictionary<string, SwarmNode> hosts)
    {
        foreach (string host in topology.Hosts.Select(static h => h.Name))
        {
            if (!hosts.TryGetValue(host, out SwarmNode? node))
                throw DeployException.PreconditionMissing(
                    $"No node is labeled as host '{host}', so its data cannot be found. Nothing was removed.",
                    "Run 'setup' to label the node, or run 'remove --keep-data'."
                );
            if (!node.Ready)
                throw DeployException.PreconditionMissing(
                    $"Node {node.Hostname} (host '{host}') is down, so its data cannot be removed. Nothing was removed.",
                    "Start the node, or run 'remove --keep-data'."
                );
        }
    }

    // Before anything is removed: what is not known to be the cluster's is not deleted, and nothing is removed by half.
    private static void CheckMarks(ClusterTopology topology, IReadOnlyDictionary<string, HostState> states)
    {
        List<string> unmarked = [.. DirectoryOwnership.Unmarked(topology, states)];
        if (unmarked.Count > 0)
        {
            throw DeployException.PreconditionMissing(
                $"The member's ownership marker is missing in {string.Join(", ", unmarked)}, so the data may not belong to this "
                    + "cluster. Nothing was removed.",
                "If the data belongs to this cluster, run 'setup' first to mark it. Otherwise, omit --all-data."
            );
        }
    }

    private async Task RemoveServicesAsync(CancellationToken cancel)
    {
        string stack = context.Topology.Name;
        IReadOnlyList<SwarmService> services = await context.Swarm.ServicesAsync(stack, cancel);
        // Proxies and poolers first: clients are turned away before the databases stop.
        foreach (SwarmService service in services.OrderBy(static s => s.Spec!.Mode?.Global is null ? 1 : 0))
        {
            await IgnoreMissing(context.Swarm.Api.Swarm.RemoveServiceAsync(service.ID!, cancel));
            context.Report.Detail("service", $"{service.Spec!.Name} removed");
        }
        TimeSpan limit = context.Topology.Patroni.StopGracePeriod.TimeSpan + context.Scale.Of(s_stopMargin);
        IReadOnlyList<TaskResponse> left = [];
        bool gone = await Wait.UntilAsync(
            context.Clock,
            limit,
            async () =>
            {
                HashSet<string> down = [.. (await context.Swarm.NodesAsync(cancel)).Where(static n => !n.Ready).Select(static n => n.Id)];
                left = [.. (await context.Swarm.StackTasksAsync(stack, cancel)).Where(t => ServiceScale.MayRun(t, down))];
                return left.Count == 0;
            },
            cancel
        );
        if (!gone)
            throw new DeployException(
                ExitCode.TimedOut,
                $"{stack} still has {Plural.Of(left.Count, "running container")} {limit.TotalSeconds:0} s after its services were removed.",
                "Run 'remove' again to continue."
            );
    }

    public async Task RemoveObjectsAsync(CancellationToken cancel)
    {
        IDockerClient api = context.Swarm.Api;
        string stack = context.Topology.Name;
        IEnumerable<SwarmConfig> configs = await api.Configs.ListConfigsAsync(cancel);
        foreach (SwarmConfig config in configs.Where(c => Belongs(c.Spec?.Labels, StackLabels.Namespace, stack)))
            await IgnoreMissing(api.Configs.RemoveConfigAsync(config.ID!, cancel));
        var networks = await api.Networks.ListNetworksAsync(new NetworksListParameters { Filters = Filters.Stack(stack) }, cancel);
        foreach (NetworkResponse network in networks.Where(static n => n.Scope == "swarm"))
            await RemoveNetworkAsync(network.ID!, network.Name!, cancel);
    }

    // The last container's address is given back a moment after it is gone.
    public async Task RemoveNetworkAsync(string id, string name, CancellationToken cancel)
    {
        string reason = "";
        bool gone = await Wait.UntilAsync(
            context.Clock,
            context.Scale.Of(s_networkLimit),
            async () =>
            {
                try
                {
                    await IgnoreMissing(context.Swarm.Api.Networks.DeleteNetworkAsync(id, cancel));
                    return true;
                }
                catch (DockerApiException e)
                {
                    reason = EngineRefusal.Explain(e);
                    return false;
                }
            },
            cancel
        );
        if (gone)
            context.Report.Detail("network", $"{name} removed");
        else
            context.Report.Warn("network", $"{name} could not be removed: {reason}");
    }

    public async Task RemoveSharedAsync(CancellationToken cancel)
    {
        IDockerClient api = context.Swarm.Api;
        HashSet<string> names = [.. context.Topology.Secrets.Select(static s => s.Name)];
        foreach (
            Secret secret in (await api.Secrets.ListAsync(cancel)).Where(s =>
                names.Contains(s.Spec?.Name ?? "") || Belongs(s.Spec?.Labels, StackLabels.Cluster, context.Topology.Name)
            )
        )
            await IgnoreMissing(api.Secrets.DeleteAsync(secret.ID!, cancel));
        if (await context.Swarm.FindNetworkAsync(context.Topology.Networks.Application, cancel) is { } network)
            await RemoveNetworkAsync(network.ID!, network.Name!, cancel);
    }

    public async Task RemoveLabelsAsync(IReadOnlyList<SwarmNode> nodes, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        HashSet<string> hosts = [.. topology.Hosts.Select(static h => h.Name), "true"];
        foreach (SwarmNode node in nodes)
        {
            // With an empty prefix another cluster may use the same names; only values of this one are taken away.
            List<string> own = [.. NodeLabels.Names(topology).Where(n => node.Label(n) is { } value && hosts.Contains(value))];
            if (own.Count == 0)
                continue;
            await NodeLabels.RemoveAsync(context.Swarm, node, own, cancel);
            context.Report.Detail("label", $"{node.Hostname}: {string.Join(", ", own)} removed");
        }
    }

    private static bool Belongs(IDictionary<string, string>? labels, string label, string value) =>
        labels?.TryGetValue(label, out string? actual) == true && actual == value;

    private static async Task IgnoreMissing(Task work)
    {
        try
        {
            await work;
        }
        catch (DockerApiException e) when (e.StatusCode == System.Net.HttpStatusCode.NotFound)
        {
            // Another client was faster.
        }
    }
}

internal sealed record RemoveOptions(bool EtcdVolumes = false, bool AllData = false, string? Confirm = null, bool Labels = false);
