using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;
using Spectre.Console;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>Prepares the swarm, the hosts and this machine. It creates only what is missing, so it needs no progress record.</summary>
internal static class ClusterSetup
{
    /// <param name="taken">Members whose unmarked directory the operator has named as theirs.</param>
    public static async Task RunAsync(CommandContext context, IReadOnlyCollection<string> taken, CancellationToken cancel)
    {
        IReadOnlyDictionary<string, SwarmNode> hosts = await HostsAsync(
            context,
            context.Report.Interactive && !context.Options.Yes,
            cancel
        );
        await ImageSupply.RunAsync(context, hosts, cancel);
        SetupPlan plan = await InspectAsync(context, hosts, taken, cancel);
        plan.Networks.Check();
        plan = plan with { Inherited = InheritedSecrets.Missing(context) };
        foreach (string gap in plan.Gaps)
            context.Report.Warn(
                "secrets",
                $"{context.Secrets.FullPath} is missing {gap}. Run 'secrets fetch NAME' to retrieve it from the swarm."
            );
        foreach (string warning in plan.Upkeep.Warnings())
            context.Report.Warn("secrets", warning);
        if (await context.Swarm.HeartbeatAsync(cancel) is { } heartbeat && SwarmHeartbeat.Advice(heartbeat) is { } advice)
            context.Report.Warn("swarm", $"{advice.What}. {advice.Remedy}");
        if (TaskHistory.Advice(await context.Swarm.TaskHistoryAsync(cancel)) is { } history)
            context.Report.Warn("swarm", $"{history.What}. {history.Remedy}");
        if (HostSizeMismatch.Find(context.Topology, hosts.GetValueOrDefault) is { } sizes)
            context.Report.Warn("hosts", $"{sizes.What}. {sizes.Remedy}");
        foreach (string note in await SecurityUpdates.NotesAsync(context, cancel))
            context.Report.Warn("images", note);
        if (!plan.IsEmpty)
        {
            foreach (string line in plan.Describe())
                context.Report.Line("will", line);
            context.Report.Confirm("Apply these changes?", context.Options.Yes);
            await context.Report.StepAsync("apply", "Applying the changes", () => plan.ApplyAsync(context, cancel));
        }
        await plan.Networks.TestUnusedAsync(cancel);
        // Only now every host has them.
        await context.Report.StepAsync("check images", "Checking images", () =>
            ImageContents.CheckAsync(context, ImageContents.Named(context.Topology), hosts, cancel)
        );
        context.Report.Good(
            "setup",
            plan.IsEmpty
                ? "nothing to change"
                : $"{context.Topology.Name} is ready to deploy. Its secrets directory is {context.Secrets.Chosen}"
        );
    }

    /// <param name="ask">Whether to prompt for the node of a host that matches none.</param>
    public static Task<IReadOnlyDictionary<string, SwarmNode>> HostsAsync(CommandContext context, bool ask, CancellationToken cancel) =>
        context.Report.StepAsync("map hosts", () => MapAsync(context, ask, cancel));

    /// <summary>Checks the hosts and the data on them, and finds what is missing. Changes nothing.</summary>
    public static async Task<SetupPlan> InspectAsync(
        CommandContext context,
        IReadOnlyDictionary<string, SwarmNode> hosts,
        IReadOnlyCollection<string> taken,
        CancellationToken cancel
    )
    {
        IReadOnlyDictionary<string, HostState> states = await context.Report.StepAsync("inspect hosts", "Inspecting hosts", () =>
            HostProbe.AllAsync(context, hosts, cancel)
        );
        bool deployed = (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).Count > 0;
        ImageCheck.CheckPlatforms(hosts, states);
        LeftoverData.Check(context.Topology, states, deployed);
        DirectoryOwnership.Check(context.Topology, hosts, states, taken);
        return await SetupPlan.MakeAsync(context, hosts, states, cancel);
    }

    private static async Task<IReadOnlyDictionary<string, SwarmNode>> MapAsync(CommandContext context, bool ask, CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        IReadOnlyDictionary<string, SwarmNode> map = new HostMapper(context.Topology, nodes).Map(
            context.Options.Map,
            ask ? (host, free) => Ask(context, host, free) : null
        );
        foreach ((string host, SwarmNode node) in map)
        {
            context.Report.Detail("host", $"{host} is node {node.Hostname} ({node.Address})");
            NodeLabels.Missing(context.Topology, host, node);
            if (!node.Ready)
                throw DeployException.PreconditionMissing(
                    $"Node {node.Hostname} (host '{host}') is down.",
                    "Start Docker on the node and wait until 'docker node ls' shows it as Ready, or map the host to another node."
                );
            if (node.Availability != "active")
                throw DeployException.PreconditionMissing(
                    $"Node {node.Hostname} (host '{host}') does not accept tasks (availability: {node.Availability}).",
                    $"docker node update --availability active {node.Hostname}"
                );
        }
        return map;
    }

    private static SwarmNode Ask(CommandContext context, string host, IReadOnlyList<SwarmNode> free)
    {
        if (free.Count == 0)
            throw DeployException.PreconditionMissing(
                $"No unassigned Swarm node is available for host '{host}'.",
                "Join another node to the swarm, or remove the host from the manifest."
            );
        return context.Report.Console.Prompt(
            new SelectionPrompt<SwarmNode>()
                .Title($"Which node is host [bold]{Markup.Escape(host)}[/]?")
                .UseConverter(static n => Markup.Escape($"{n.Hostname} ({n.Address})"))
                .AddChoices(free)
        );
    }
}
