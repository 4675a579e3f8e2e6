using HAPostgres.Resolving;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Secrets;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>What setup found missing.</summary>
internal sealed record SetupPlan
{
    public required IReadOnlyList<HostWork> Hosts { get; init; }

    public required IReadOnlySet<string> SecretsInSwarm { get; init; }

    public required IReadOnlyList<SecretFile> MissingSecrets { get; init; }

    public required NetworkSetup Networks { get; init; }

    /// <summary>Values that only the swarm has.</summary>
    public required IReadOnlyList<string> Gaps { get; init; }

    public required SecretsUpkeep Upkeep { get; init; }

    /// <summary>What a standby cluster has to take over first; null for nothing.</summary>
    public InheritedSecrets? Inherited { get; init; }

    public bool IsEmpty =>
        Upkeep.IsEmpty && Inherited is null && Hosts.All(static h => h.IsEmpty) && MissingSecrets.Count == 0 && Networks.Missing.Count == 0;

    public static async Task<SetupPlan> MakeAsync(
        CommandContext context,
        IReadOnlyDictionary<string, SwarmNode> hosts,
        IReadOnlyDictionary<string, HostState> states,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        SecretStore secrets = new(context.Swarm, topology, context.Secrets);
        IReadOnlySet<string> inSwarm = await secrets.InSwarmAsync(cancel);
        secrets.CheckCredentials(inSwarm);
        IReadOnlyList<SwarmNode> nodes = await context.Swarm.NodesAsync(cancel);
        return new SetupPlan
        {
            Hosts =
            [
                .. hosts.Select(h => new HostWork(
                    h.Key,
                    h.Value,
                    NodeLabels.Missing(topology, h.Key, h.Value),
                    DirectoryOwnership.Wanting(topology, h.Key, states[h.Key]),
                    DirectoryOwnership.Recognized(topology, h.Key, states[h.Key]),
                    states[h.Key].MissingImages,
                    nodes.FirstOrDefault(n => n.Id != h.Value.Id && NodeLabels.IsHost(topology, h.Key, n))
                )),
            ],
            SecretsInSwarm = inSwarm,
            MissingSecrets = secrets.Missing(inSwarm),
            Networks = await NetworkSetup.PlanAsync(context, hosts, states, cancel),
            Gaps = secrets.LocalGaps(inSwarm),
            Upkeep = new SecretsUpkeep(context.Secrets, new SecretsOwner(topology.Name, context.Swarm.SwarmId)),
        };
    }

    public IEnumerable<string> Describe()
    {
        foreach (string line in Upkeep.Describe())
            yield return line;
        if (Inherited is not null)
            yield return Inherited.Describe();
        foreach (HostWork host in Hosts)
        {
            if (host.Lost is { } lost)
                yield return $"remove the labels of {host.Host} from node {lost.Hostname}, which is down. Its members will be "
                    + $"rebuilt on {host.Node.Hostname}. The data on {lost.Hostname} is not deleted.";
            if (host.Labels.Count > 0)
                yield return $"label node {host.Node.Hostname}: {string.Join(", ", host.Labels)}";
            foreach (MemberDirectory directory in host.Directories.Except(host.Recognized))
                yield return $"create {directory.Path} on {host.Node.Hostname} for {directory.Member} (uid 999, mode 0700)";
            foreach (MemberDirectory directory in host.Recognized)
                yield return $"mark the existing cluster data in {directory.Path} on {host.Node.Hostname} "
                    + $"as belonging to {directory.Member}";
            foreach (string image in host.Images)
                yield return ImagePull.Describe(image, host.Node.Hostname);
        }
        if (MissingSecrets.Count > 0)
            yield return $"create {Plural.Of(MissingSecrets.Count, "Swarm secret")}, generating missing passwords and certificates: "
                + $"{string.Join(", ", MissingSecrets.Select(static s => s.Key))}";
        if (Networks.Missing.Count > 0)
            yield return $"create {Plural.Of(Networks.Missing.Count, "overlay network")}: "
                + string.Join(", ", Networks.Missing.Select(static n => n.Name));
    }

    public async Task ApplyAsync(CommandContext context, CancellationToken cancel)
    {
        Upkeep.Apply(context.Report);
        Inherited?.Apply(context.Secrets, new SecretsOwner(context.Topology.Name, context.Swarm.SwarmId), context.Report);
        foreach (Step step in Steps(context))
            await step.Run(cancel);
        await Networks.CreateAsync(cancel);
    }

    /// <summary>The part that a deployment also performs.</summary>
    public IEnumerable<Step> Steps(CommandContext context)
    {
        Step[] all =
        [
            Of("host images", "pull images", Hosts.Where(static h => h.Images.Count > 0).Select(static h => $"host {h.Host}"), PullAsync),
            Of("directories", "prepare directories", Hosts.SelectMany(h => h.Directories.Select(d => $"{d.Path} on {h.Host}")), MakeAsync),
            Of(
                "labels",
                "label nodes",
                Hosts.Where(static h => h.Labels.Count > 0 || h.Lost is not null).Select(static h => h.Node.Hostname),
                c => LabelAsync(context, c)
            ),
            Of("secrets", "create secrets", MissingSecrets.Select(static s => s.Key), c => MakeSecretsAsync(context, c)),
        ];
        return all.Where(static s => s.Reason.Length > 0);

        static Step Of(string subject, string title, IEnumerable<string> items, Func<CancellationToken, Task> run) =>
            new("setup", subject, title, Effect.Nothing, run) { Reason = string.Join(", ", items) };

        Task PullAsync(CancellationToken cancel) => ImagePull.RunAsync(context, Hosts.Select(static h => (h.Node, h.Images)), cancel);

        async Task MakeAsync(CancellationToken cancel)
        {
            List<HostWork> unprepared = [.. Hosts.Where(static h => h.Directories.Count > 0)];
            await Networks.TestAddedHostsAsync([.. unprepared.Where(static h => h.Labels.Count > 0).Select(static h => h.Host)], cancel);
            await Task.WhenAll(unprepared.Select(h => PrepareAsync(context, h, cancel)));
        }
    }

    /// <summary>The nodes with the labels that this plan adds.</summary>
    public IReadOnlyList<SwarmNode> Labeled(ClusterTopology topology, IReadOnlyList<SwarmNode> nodes) =>
        [
            .. from node in nodes
            let added = Hosts.Where(h => h.Node.Id == node.Id).SelectMany(h => NodeLabels.Of(topology, h.Host))
            select node with
            {
                Spec = new() { Labels = added.UnionBy(node.Labels, static l => l.Key).ToDictionary() },
            },
        ];

    private async Task LabelAsync(CommandContext context, CancellationToken cancel)
    {
        // First: two nodes with one host's label could not be told apart.
        foreach (HostWork host in Hosts)
        {
            if (host.Lost is not { } lost)
                continue;
            await NodeLabels.RemoveAsync(context.Swarm, lost, NodeLabels.Names(context.Topology), cancel);
            context.Report.Detail("label", $"{lost.Hostname}: no longer {host.Host}");
        }
        foreach (HostWork host in Hosts.Where(static h => h.Labels.Count > 0))
        {
            await NodeLabels.SetAsync(context.Swarm, host.Node, NodeLabels.Of(context.Topology, host.Host), cancel);
            context.Report.Detail("label", $"{host.Node.Hostname}: {string.Join(", ", host.Labels)}");
        }
    }

    private static async Task PrepareAsync(CommandContext context, HostWork work, CancellationToken cancel)
    {
        await new HostPreparation(work.Directories, work.Recognized).RunAsync(context, work.Node, cancel);
        foreach (MemberDirectory directory in work.Directories)
            context.Report.Detail("directory", $"{directory.Path} on {work.Host}");
    }

    private async Task MakeSecretsAsync(CommandContext context, CancellationToken cancel)
    {
        if (MissingSecrets.All(SecretFiles.IsCreatedByDeploy))
        {
            await MonitoringPasswords.CreateMissingAsync(context, cancel);
            return;
        }
        SecretStore secrets = new(context.Swarm, context.Topology, context.Secrets);
        IReadOnlyList<string> names = Certificates.HostNames(context.Topology, await context.Swarm.NodesAsync(cancel));
        foreach (
            string made in secrets.CompleteLocally(SecretsInSwarm, names, new SecretsOwner(context.Topology.Name, context.Swarm.SwarmId))
        )
            context.Report.Detail("generated", $"{made} in {context.Secrets.Chosen}");
        await secrets.CreateAsync(MissingSecrets, cancel);
        context.Report.Detail("secrets", $"{MissingSecrets.Count} created in the swarm");
    }
}

/// <summary>What one host lacks.</summary>
/// <param name="Directories">To be made, marked, or given their owner and mode.</param>
/// <param name="Recognized">Those among them that hold the member's data already.</param>
/// <param name="Lost">The node that was this host until now, and is down.</param>
internal sealed record HostWork(
    string Host,
    SwarmNode Node,
    IReadOnlyList<string> Labels,
    IReadOnlyList<MemberDirectory> Directories,
    IReadOnlyList<MemberDirectory> Recognized,
    IReadOnlyList<string> Images,
    SwarmNode? Lost
)
{
    public bool IsEmpty => Lost is null && Labels.Count == 0 && Directories.Count == 0 && Images.Count == 0;
}
