using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Swarm;

namespace HAPostgres.Runtime.Postgres;

/// <summary>How far the WAL of a leader reaches, or that of an archive, and by which timelines it came there.</summary>
/// <param name="IsStandby">Whether it only replays WAL, and takes no writes.</param>
/// <param name="System">PostgreSQL's identifier of the database cluster, which a copy keeps.</param>
/// <param name="Bytes">The end of the WAL that it has, in bytes since the begin of all WAL.</param>
/// <param name="LastTransaction">When the last transaction was made that a standby replayed, in UTC; empty where it is not known.</param>
internal sealed record WalPosition(bool IsStandby, string System, TimelineHistory History, long Bytes, string LastTransaction)
{
    private const string Own = "own";
    private const string Other = "other";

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
        SwarmJob job = new()
        {
            Purpose = "positions",
            Image = topology.Patroni.Image,
            Script = SwarmJobScripts.Read("wal-positions.sh"),
            // Where members and proxies meet.
            Networks = [$"{topology.Name}_{topology.Networks.Backend}"],
            Environment = new Dictionary<string, string>
            {
                ["HAPG_SERVERS"] =
                    $"{Own}={leader}.{topology.Domain}:{topology.Postgres.Port}"
                    + (other.Hosts.Count > 0 ? $" {Other}={other.Upstream}:{ContainerPorts.Upstream}" : ""),
                ["HAPG_MONITOR"] = topology.Postgres.MonitorUser,
                ["HAPG_REPLICATION"] = topology.Postgres.ReplicationUser,
            },
        };
        SwarmJobResult result = await InternalJob.RunAsync(
            context,
            job,
            [.. InternalJob.ClientCertificate, "monitor_password", "replication_password"],
            cancel
        );
        return (Read(result, Own), Read(result, Other));
    }

    internal static Observation<WalPosition> Read(SwarmJobResult result, string name) =>
        result.Lines.Select(static l => l.Split('|')).FirstOrDefault(l => l.Length > 2 && l[1] == name) switch
        {
            ["position", _, var state, var time, var system, var timeline, var position, var past] => Observation.Seen(
                new WalPosition(state == "standby", system, TimelineHistory.Parse(timeline, past), TimelineHistory.Bytes(position), time)
            ),
            ["silent", _, var why, ..] => Observation.NotSeen<WalPosition>(why),
            _ => Observation.NotSeen<WalPosition>(result.Error.Length > 0 ? result.Error : "no response"),
        };
}
