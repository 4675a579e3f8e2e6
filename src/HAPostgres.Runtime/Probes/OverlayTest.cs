using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;
using Paths = System.Collections.Generic.Dictionary<string, HAPostgres.Runtime.Observation<HAPostgres.Runtime.Probes.OverlayProbe.Path[]>>;

namespace HAPostgres.Runtime.Probes;

/// <summary>Runs <see cref="OverlayProbe"/> between hosts that have no members yet. An idle job on each host is the target.</summary>
internal sealed class OverlayTest(CommandContext context, IReadOnlyDictionary<string, SwarmNode> hosts, string network)
{
    public const string Purpose = "echo";

    /// <summary>The start of the name of a network that exists only for this test.</summary>
    public const string NetworkPrefix = "hapostgres-test-";

    /// <summary>A host that has just joined the swarm or the network learns the other containers' addresses with a delay.</summary>
    private static readonly ScaledLimit s_patience = ScaledLimit.Docker(TimeSpan.FromSeconds(12));

    /// <returns>The results by the host that sent the packets.</returns>
    /// <exception cref="DeployException">A target did not start.</exception>
    public async Task<Paths> RunAsync(CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task<SwarmJobResult>[] idle =
        [
            .. hosts.Values.Select(n => context.Jobs.RunAsync(JobOn(n) with { Purpose = Purpose, Script = "exec sleep 7200" }, end.Token)),
        ];
        try
        {
            List<OverlayProbe.Target> targets = [];
            Paths paths = [];
            await Wait.UntilAsync(context.Clock, TimeSpan.FromDays(1), HaveStartedAsync, cancel, eager: true);
            await Wait.UntilAsync(context.Clock, context.Scale.Of(s_patience), PassAsync, cancel);
            await RequireTargetsAsync();
            return paths;

            async Task<bool> HaveStartedAsync()
            {
                await RequireTargetsAsync();
                return (targets = await TargetsAsync(cancel)).Count == hosts.Count;
            }

            async Task<bool> PassAsync()
            {
                paths = (
                    await Task.WhenAll(hosts.Keys.Select(async h => (h, await Observation.OfAsync(() => ProbeAsync(h), cancel))))
                ).ToDictionary();
                return paths.Values.SelectMany(static p => p.Known ?? []).All(static p => p.Echo is { Largest: > 0, Known: true });
            }

            Task<OverlayProbe.Path[]> ProbeAsync(string host) =>
                OverlayProbe.SendAsync(targets.FindAll(t => t.Host != host), r =>
                    new AgentClient(context).RunAsync(r, JobOn(hosts[host]), cancel)
                );
        }
        finally
        {
            end.Cancel();
            await ((Task)Task.WhenAll(idle)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
        }

        async Task RequireTargetsAsync()
        {
            if (Array.FindIndex(idle, static job => job.IsCompleted) is >= 0 and var ended)
                throw DeployException.Failed($"the test container on {hosts.Keys.ElementAt(ended)} failed: {(await idle[ended]).Error}");
        }
    }

    private SwarmJob JobOn(SwarmNode node) =>
        new()
        {
            Image = context.Topology.Patroni.Image,
            NodeId = node.Id,
            Networks = [network],
            LeastLimit = context.Options.Timeout,
        };

    private async Task<List<OverlayProbe.Target>> TargetsAsync(CancellationToken cancel) =>
        [
            .. from task in await context.Jobs.RunningTasksAsync(Purpose, cancel)
            join service in await context.Swarm.AllServicesAsync(cancel) on task.ServiceID equals service.ID
            join host in hosts on task.NodeID equals host.Value.Id
            where service.Spec!.Labels![StackLabels.JobOwner] == context.RunId
            select new OverlayProbe.Target(service.Spec!.Name!, task.NetworksAttachments![0].Addresses![0].Split('/')[0], host.Key),
        ];
}
