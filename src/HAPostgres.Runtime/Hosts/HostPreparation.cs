using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Hosts;

/// <summary>Creates a host's data directories for the postgres user of the images.</summary>
/// <param name="Recognized">The directories whose contents are known to belong to this cluster, although they have no marker.</param>
[AgentJob("prepare", "host.storage.prepare")]
internal sealed record HostPreparation(IReadOnlyList<MemberDirectory> Directories, IReadOnlyList<MemberDirectory> Recognized)
    : IAgentRequest<Done>
{
    public async Task RunAsync(CommandContext context, SwarmNode node, CancellationToken cancel)
    {
        SwarmJob job = HostJob.On(node, readOnly: false) with { LeastLimit = context.Options.Timeout };
        var result = await new AgentClient(context).RunAsync(this, job, cancel);
        result.Need($"Could not prepare node {node.Hostname}", "Run 'setup' again to resume.");
    }
}
