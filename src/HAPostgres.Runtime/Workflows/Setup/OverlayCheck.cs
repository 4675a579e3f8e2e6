using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Probes;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Workflows.Setup;

/// <summary>Stops a command before it creates a member on a host that cannot reach the others through an overlay network.</summary>
internal sealed class OverlayCheck(CommandContext context, IReadOnlyDictionary<string, SwarmNode> hosts)
{
    public static string MemberNetwork(ClusterTopology topology) => $"{topology.Name}_{topology.Networks.Internal}";

    /// <summary>Tests the members' network if it exists.</summary>
    /// <param name="added">The hosts whose paths must work.</param>
    public async Task RunAsync(IReadOnlyList<string> added, CancellationToken cancel)
    {
        string network = MemberNetwork(context.Topology);
        if (added.Count > 0 && hosts.Count > 1 && await context.Swarm.FindNetworkAsync(network, cancel) is not null)
            await RejectAsync((await FaultsAsync(network, cancel)).Where(f => added.Contains(f.First) || added.Contains(f.Second)), cancel);
    }

    /// <returns>The largest MTU, up to that of the network, that all paths carry.</returns>
    public async Task<int> MeasureAsync(string network, int mtu, CancellationToken cancel)
    {
        List<OverlayProbe.Fault> faults = await FaultsAsync(network, cancel);
        await RejectAsync(faults.Where(static f => f.Echo.Largest == 0), cancel);
        if (faults.MinBy(static f => f.Echo.Largest) is not { } worst)
            return mtu;
        int carried = mtu - worst.Echo.Mtu + worst.Echo.Largest;
        return context.Topology.Networks.Mtu is null
            ? carried
            : throw DeployException.PreconditionMissing(
                $"networks.mtu is {mtu}, but the path between {worst.First} and {worst.Second} has an MTU of {carried}.",
                "Remove networks.mtu from the manifest, so that 'setup' uses the measured value."
            );
    }

    private async Task<List<OverlayProbe.Fault>> FaultsAsync(string network, CancellationToken cancel)
    {
        const string Untested = "could not test the overlay network";
        var test = await context.Report.StepAsync("test network", "Testing the overlay network", () =>
            Observation.OfAsync(() => new OverlayTest(context, hosts, network).RunAsync(cancel), cancel)
        );
        foreach (string failure in test.Known?.SelectMany(static h => h.Value.Failed($"{Untested} on {h.Key}")) ?? test.Failed(Untested))
            context.Report.Warn("network", failure);
        foreach (string host in OverlayProbe.UncheckedNames(test.Known ?? []).Select(static n => n.Source).Distinct())
            context.Report.Warn("network", $"could not test Swarm's DNS on {host}: the lookups timed out. {NameRules.TimeoutAdvice}");
        foreach (Finding finding in NameRules.OfNewTasks(test.Known ?? []))
            context.Report.Warn(finding.Where, $"{finding.What}. {finding.Remedy}");
        return OverlayProbe.Faults(test.Known ?? []);
    }

    private async Task RejectAsync(IEnumerable<OverlayProbe.Fault> faults, CancellationToken cancel)
    {
        if (!faults.Any())
            return;
        Observation<int> port = await Observation.OfAsync(() => context.Swarm.DataPathPortAsync(cancel), cancel);
        throw NetworkRules.Overlay(context.Topology, port, faults).First().Rejection();
    }
}
