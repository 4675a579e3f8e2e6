using HAPostgres.Runtime.Backups;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using Npgsql;

namespace HAPostgres.Runtime.Status;

/// <summary>
/// What a standby cluster is for, instead of a write: that its leader receives what the other cluster writes, and serves reads.
/// </summary>
internal sealed class StandbyChecks(CommandContext context, Database database, IReadOnlyList<SwarmNode> nodes)
{
    /// <summary>For the WAL files that were archived since the last look into the repository, every 5 s.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    public async Task<IReadOnlyList<Check>> RunAsync(CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        string name = $"follows {topology.StandbyOf!.Cluster}";
        if (nodes.FirstOrDefault(n => n.Label($"{topology.LabelPrefix}haproxy") == "true") is not { } proxy)
            return [new Check(name, false, "no proxy host is available")];
        try
        {
            await using NpgsqlConnection leader = await database.OpenAsync(proxy.Address, topology.HAProxy.PrimaryPort, cancel);
            string state = await Database.ScalarAsync<string>(
                leader,
                "SELECT coalesce((SELECT status FROM pg_stat_wal_receiver), 'not receiving WAL')",
                cancel
            );
            string last = await Database.ScalarAsync<string>(
                leader,
                "SELECT coalesce(to_char(pg_last_xact_replay_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS \"UTC\"'), "
                    + "'unknown')",
                cancel
            );
            if (topology.StandbyOf is not { Hosts.Count: 0, Repository: { } upstream })
                return [new Check(name, state == "streaming", $"{state}, last transaction: {last}")];
            long end = (await UpstreamArchive.ReadAsync(context, upstream, cancel)).Bytes;
            bool replayed = await Wait.UntilAsync(
                context.Clock,
                s_limit,
                async () => await Database.ScalarAsync<bool>(leader, $"SELECT pg_last_wal_replay_lsn() >= '0/0'::pg_lsn + {end}", cancel),
                cancel
            );
            return [new Check(name, replayed, $"{(replayed ? "has" : "has not")} replayed the archived WAL, last transaction: {last}")];
        }
        catch (Exception e) when (Database.IsFailure(e, cancel))
        {
            return [new Check(name, false, database.Explain(e))];
        }
    }

    /// <summary>However far the positions agree, a standby cluster cannot follow one that has given up some of the same WAL.</summary>
    public static Check History(ClusterTopology topology, Observation<FollowedHistory> look)
    {
        string name = $"history of {topology.StandbyOf!.Cluster}";
        return !look.IsSeen(out FollowedHistory? history, out string? reason) ? new Check(name, false, $"could not be read: {reason}")
            : history.Follows ? new Check(name, true, $"{history}")
            : new Check(name, false, $"{topology.Name} {history}. {FollowedHistory.Remedy(topology)}");
    }
}
