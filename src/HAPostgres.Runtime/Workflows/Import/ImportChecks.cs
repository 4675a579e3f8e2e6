using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Hosts;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Images;

namespace HAPostgres.Runtime.Workflows.Import;

/// <summary>Examines the source, the cluster and its disks before an import. Changes nothing.</summary>
internal sealed class ImportChecks(CommandContext context)
{
    /// <summary>The WAL of the copy is as large as the data, but checkpoints, replicas and the archive consume it meanwhile.</summary>
    private const long MaxWal = 16L << 30;

    private ClusterTopology Topology => context.Topology;

    public async Task<Plan> RunAsync(CancellationToken cancel)
    {
        Findings found = new(0, [], [], [], [], []);
        string[] unseen = [];
        if (
            (await ImageSupply.PlanAsync(context, hosts: null, cancel)).Count > 0
            || await context.Swarm.FindNetworkAsync(Topology.Networks.Application, cancel) is null
        )
            unseen = ["the source of the import: it can be examined only after the hosts have the images and 'setup' has run"];
        else
        {
            try
            {
                found = await ExamineAsync(cancel);
            }
            catch (DeployException e)
            {
                found = found with { Obstacles = [$"{e.Message} {e.Remedy}"] };
            }
        }

        ImportTopology source = Topology.ImportFrom!;
        var changes =
            from database in source.Databases
            let contents = found.Contents.GetValueOrDefault(database.Name)
            select new Change(Subject.Database, database.Name, $"import from {source.Host}", null, contents, Effect.Nothing);
        ImportDifferences differences = new(context, found.Differences);
        return new(
            [.. changes],
            [.. found.Obstacles.Select(static o => new Blocker(o, null)), .. differences.Blockers],
            [.. found.Notes, .. differences.Notes, .. found.Offline.Select(static reason => $"An online import is not possible: {reason}")],
            unseen
        );
    }

    private async Task<Findings> ExamineAsync(CancellationToken cancel)
    {
        string name = ImportProgress.ServiceOf(Topology);
        if ((await context.Swarm.AllServicesAsync(cancel)).Any(s => s.Spec?.Name == name))
            throw DeployException.Failed($"The import needs the service name {name}, which is in use.", "Remove that service first.");
        // Without a leader, the deployment comes first. The import service checks the cluster again before it copies.
        bool deployed =
            await RunningImage.OfAsync(context, ServiceKind.Patroni, cancel) is not null
            && (await context.Observer.LookAsync(cancel)).IsSeen(out ClusterView? view, out _)
            && view.ServingLeader is not null;
        var result = await context.Report.StepAsync("examine", "Examining the source", () =>
            new ImportService(context).ExamineAsync(deployed, cancel)
        );
        Findings found = result.Need("The source could not be examined", "Fix the cause, then run 'plan'.");
        if (found.Obstacles.Length > 0)
            return found;

        var hosts = NodeLabels.HostsOf(Topology, await context.Swarm.NodesAsync(cancel));
        string?[] shortages = await Task.WhenAll(
            from member in Topology.Patroni.Members
            // The deployment prepares the directory of a new member.
            where hosts.TryGetValue(member.Host, out SwarmNode? node) && node.Label($"{Topology.LabelPrefix}patroni") is not null
            select ShortageAsync(member, hosts[member.Host], found.Bytes + Math.Min(found.Bytes, MaxWal), cancel)
        );
        return found with { Obstacles = [.. shortages.OfType<string>()] };
    }

    private async Task<string?> ShortageAsync(PatroniMember member, SwarmNode node, long needed, CancellationToken cancel)
    {
        if (!node.Ready)
            return $"The host of {member.Name} is down. Start it before the import.";
        SwarmJob job = new()
        {
            NodeId = node.Id,
            Mounts =
            [
                new()
                {
                    Type = "bind",
                    Source = member.DataDirectory,
                    Target = "/mnt",
                    ReadOnly = true,
                },
            ],
        };
        var result = await new AgentClient(context).RunAsync(new FreeSpace("/mnt"), job, cancel);
        if (!result.Succeeded)
            return $"The free space of {member.Name} could not be read: {result.Error}. Run 'doctor' to find the cause.";
        long free = result.Value;
        return free >= needed
            ? null
            : $"The import needs {needed >> 20} MB for data and WAL on the disk of {member.Name}, but {free >> 20} MB are free. "
                + "Free some space, or enlarge the disk.";
    }

    /// <summary>The output of importer/findings.py.</summary>
    internal sealed record Findings(
        long Bytes,
        Dictionary<string, string> Contents,
        string[] Notes,
        string[] Obstacles,
        Dictionary<string, string> Differences,
        string[] Offline
    );

    [AgentJob("free-space", "host.inspection.free_space", Reads = true)]
    internal sealed record FreeSpace(string Path) : IAgentRequest<long>;
}
