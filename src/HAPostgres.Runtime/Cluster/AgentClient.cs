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
        ClusterFacts facts = await FactsAsync(cancel);
        job = job with
        {
            Purpose = kind.Purpose,
            Image = job.Image.Length > 0 ? job.Image : context.Topology.Patroni.Image,
            Script = AgentProtocol.Script,
            // A job that copies the environment of a service may already have a time scale.
            Environment = AgentProtocol.Environment(request, facts).UnionBy(job.Environment, static v => v.Key).ToDictionary(),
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
