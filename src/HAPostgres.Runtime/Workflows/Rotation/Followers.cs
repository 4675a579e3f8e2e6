using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Workflows.Rotation;

/// <summary>Who streams from the leader and is no member of its cluster: a standby cluster's, or somebody's own replica.</summary>
internal static class Followers
{
    /// <returns>The names under which they stream.</returns>
    /// <exception cref="DeployException">It could not be read.</exception>
    public static async Task<IReadOnlyList<string>> NamesAsync(CommandContext context, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        var result = await InternalJob.AsSuperuser(context).RunAsync(new Request(), cancel);
        if (!result.Succeeded)
            throw DeployException.Failed(
                $"The replication clients of {topology.Name} could not be read: {result.Error}. Nothing was changed.",
                "Run 'status' to see which members are running."
            );
        // Each replica streams once, under its member's name.
        List<string> others = [.. result.Value];
        foreach (PatroniMember member in topology.Patroni.Members)
            others.Remove(member.Name);
        return others;
    }

    [AgentJob("followers", "postgres.replication.followers", Reads = true)]
    internal sealed record Request : IAgentRequest<string[]>;
}
