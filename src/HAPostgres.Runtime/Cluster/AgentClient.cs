using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Cluster;

/// <summary>Sends a request to the agent in a job, and returns its response.</summary>
internal sealed class AgentClient(CommandContext context)
{
    /// <param name="job">Where the job runs and what it mounts. The default image is the manifest's Patroni image.</param>
    public async Task<AgentResult<T>> RunAsync<T>(IAgentRequest<T> request, SwarmJob job, CancellationToken cancel)
    {
        var kind = AgentJobAttribute.Of(request);
        job = job with
        {
            Purpose = kind.Purpose,
            Image = job.Image.Length > 0 ? job.Image : context.Topology.Patroni.Image,
            Script = AgentProtocol.Script,
            Environment = job.Environment.Concat(AgentProtocol.Environment(request, await FactsAsync(cancel))).ToDictionary(),
        };
        AgentResult<T> result = AgentProtocol.Read<T>(await context.Jobs.RunAsync(job, cancel));
        if (!request.Reads || result.Code != AgentProtocol.NoResponse)
            return result;
        context.Report.Detail(kind.Purpose, $"{result.Error}; reading again");
        return AgentProtocol.Read<T>(await context.Jobs.RunAsync(job, cancel));
    }

    public async Task<ClusterFacts> FactsAsync(CancellationToken cancel) =>
        new(context.Topology, await MemberServices.PatroniNamesAsync(context, cancel));
}
