using System.CommandLine;
using HAPostgres.Runtime.Cli;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands.Setup;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Swarm;
using Spectre.Console;

namespace HAPostgres.Runtime.Commands;

/// <summary>
/// Prepares swarm, hosts and operator's machine. Looks first, says what it will do, asks, and then does only what is missing.
/// </summary>
internal static class SetupCommand
{
    /// <summary>Shared with <c>up</c>.</summary>
    public static Option<string[]> TakeData { get; } =
        new("--take-data")
        {
            Description =
                "Adopt the existing data in this member's directory, even though neither a .hapostgres marker file nor a node "
                + "label identifies its owner. Repeatable.",
            HelpName = "member",
            AllowMultipleArgumentsPerToken = false,
        };

    public static CommandDefinition Definition { get; } =
        new(
            "setup",
            "Prepare the swarm: label nodes and create missing directories, secrets, certificates and the application network. "
                + "Also checks the Swarm heartbeat period.",
            static async (context, parsed, cancel) =>
            {
                await RunAsync(context, parsed.GetValue(TakeData) ?? [], cancel);
                return ExitCode.Success;
            }
        )
        {
            Guard = new(true, InMaintenance.Allowed, false, "it prepares hosts, labels and secrets, and restarts nothing")
            {
                WorksStopped = true,
                WhileUnfinished = WhileUnfinished.IfHostIsDown,
            },
            NeedsStack = true,
            Options = [CommandDefinition.NewSwarm, TakeData],
            Examples =
            [
                "setup                                show the changes and prompt before applying them",
                "setup --yes --map node1=db-a         map a host to a node with a different name",
            ],
        };

    /// <param name="taken">Members whose unmarked directory the operator has named as theirs.</param>
    public static async Task RunAsync(CommandContext context, IReadOnlyCollection<string> taken, CancellationToken cancel)
    {
        IReadOnlyDictionary<string, SwarmNode> hosts = await context.Report.StepAsync("map hosts", () => MapAsync(context, cancel));
        IReadOnlyDictionary<string, HostState> states = await context.Report.StepAsync(
            "inspect hosts",
            "Inspecting hosts",
            () => HostProbe.AllAsync(context, hosts, cancel)
        );
        bool deployed = (await context.Swarm.ServicesAsync(context.Topology.Name, cancel)).Count > 0;
        LeftoverData.Check(context.Topology, states, deployed);
        DirectoryOwnership.Check(context.Topology, hosts, states, taken);
        SetupPlan plan = await SetupPlan.MakeAsync(context, hosts, states, cancel);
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
        foreach (string note in await SecurityUpdates.NotesAsync(context, cancel))
            context.Report.Warn("images", note);
        if (!plan.IsEmpty)
        {
            foreach (string line in plan.Describe())
                context.Report.Line("will", line);
            context.Report.Confirm("Apply these changes?", context.Options.Yes);
            await context.Report.StepAsync("apply", "Applying the changes", () => plan.ApplyAsync(context, cancel));
        }
        // Only now every host has them.
        await context.Report.StepAsync(
            "check images",
            "Checking images",
            () => ImageContents.CheckAsync(context, ImageContents.Named(context.Topology), hosts, cancel)
        );
        context.Report.Good(
            "setup",
            plan.IsEmpty
                ? "nothing to change"
                : $"{context.Topology.Name} is ready to deploy. Its secrets directory is {context.Secrets.Chosen}"
        );
    }

    public static async Task<IReadOnlyDictionary<string, SwarmNode>> MapAsync(CommandContext context, CancellationToken cancel)
    {
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        bool ask = context.Report.Interactive && !context.Options.Yes;
        IReadOnlyDictionary<string, SwarmNode> map = new HostMapper(context.Topology, nodes).Map(
            context.Options.Map,
            ask ? (host, free) => Ask(context, host, free) : null
        );
        foreach ((string host, SwarmNode node) in map)
        {
            context.Report.Detail("host", $"{host} is node {node.Hostname} ({node.Address})");
            NodeLabels.Missing(context.Topology, host, node);
            if (!node.Ready)
                throw new DeployException(
                    ExitCode.PreconditionMissing,
                    $"Node {node.Hostname} (host '{host}') is down.",
                    "Start Docker on the node and wait until 'docker node ls' shows it as Ready, or map the host to another node."
                );
            if (node.Availability != "active")
                throw new DeployException(
                    ExitCode.PreconditionMissing,
                    $"Node {node.Hostname} (host '{host}') does not accept tasks (availability: {node.Availability}).",
                    $"docker node update --availability active {node.Hostname}"
                );
        }
        return map;
    }

    private static SwarmNode Ask(CommandContext context, string host, IReadOnlyList<SwarmNode> free)
    {
        if (free.Count == 0)
            throw new DeployException(
                ExitCode.PreconditionMissing,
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
