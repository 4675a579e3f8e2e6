using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Runtime.Postgres;

/// <summary>How far the WAL of a leader reaches, or that of an archive, and by which timelines it came there.</summary>
/// <param name="IsStandby">Whether it only replays WAL, and takes no writes.</param>
/// <param name="System">PostgreSQL's identifier of the database cluster, which a copy keeps.</param>
/// <param name="Bytes">The end of the WAL that it has, in bytes since the begin of all WAL.</param>
/// <param name="LastTransaction">When the last transaction was made that a standby replayed, in UTC; empty where it is not known.</param>
internal sealed record WalPosition(bool IsStandby, string System, TimelineHistory History, long Bytes, string LastTransaction)
{
    /// <summary>
    /// Whether it has WAL that the other's history does not have: then it can never follow the other, however far the positions agree.
    /// </summary>
    public bool HasLeft(WalPosition other) => System != other.System || Bytes > History.SharedWith(other.History);

    /// <summary>
    /// Asks the leader of this cluster, and the one of the cluster at the other end of <c>standbyOf</c>, by one one-shot service.
    /// </summary>
    /// <param name="leader">This cluster's.</param>
    /// <returns>The other one is not seen where only its repository is known.</returns>
    public static async Task<(Observation<WalPosition> Own, Observation<WalPosition> Other)> AskAsync(
        CommandContext context,
        StandbyTopology other,
        string leader,
        CancellationToken cancel
    )
    {
        ClusterTopology topology = context.Topology;
        string own = $"{leader}.{topology.Domain}";
        Dictionary<string, int> servers = new() { [own] = topology.Postgres.Port };
        if (other.Hosts.Count > 0)
            servers[other.Upstream] = ContainerPorts.Upstream;
        InternalJob job = new(context)
        {
            Networks = [$"{topology.Name}_{topology.Networks.Backend}"],
            Secrets = [.. InternalJob.ClientCertificate, "monitor_password", "replication_password"],
        };
        var result = await job.RunAsync(new Request(servers), cancel, static r => r.Errors.Count == 0);
        return (Read(own), Read(other.Upstream));

        Observation<WalPosition> Read(string host) =>
            (result.Succeeded ? result.Value.Of(host) : Observation.NotSeen<Response>(result.Error)).Select(static r => new WalPosition(
                r.IsStandby,
                r.System,
                TimelineHistory.Of(r.Timeline, r.Past),
                r.Bytes,
                r.LastTransaction
            ));
    }

    [AgentJob("positions", "postgres.replication.positions", Reads = true)]
    internal sealed record Request(Dictionary<string, int> Servers) : IAgentRequest<Readings<Response>>;

    internal sealed record Response(
        bool IsStandby,
        string System,
        long Timeline,
        SortedDictionary<long, long> Past,
        long Bytes,
        string LastTransaction
    );
}
