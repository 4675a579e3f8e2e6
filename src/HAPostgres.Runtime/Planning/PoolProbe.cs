using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Status;

namespace HAPostgres.Runtime.Planning;

/// <summary>
/// SHOW POOLS of every pooler. PgBouncer's console speaks only the simple protocol, which .NET's driver does not: psql asks, from
/// inside the swarm.
/// </summary>
internal static class PoolProbe
{
    public static async Task<Measurement<PoolStatus>> RunAsync(CommandContext context, ClusterState state, CancellationToken cancel)
    {
        ClusterTopology topology = context.Topology;
        IReadOnlyDictionary<string, string> hosts = state.HostsByAddress(topology, ServiceNames.PgBouncer);
        InternalJob job = new(context) { Networks = [topology.Networks.Application], Secrets = ["ca.crt", "monitor_password"] };
        Readings<Pool[]> read = (await job.RunAsync(new Request(), cancel, r => !Unseen(r, hosts).Any())).Value;
        var rows =
            from pooler in read.Values
            let host = hosts.GetValueOrDefault(pooler.Key, pooler.Key)
            from p in pooler.Value
            select new PoolStatus(host, p.Database, p.User, p.ClActive, p.ClWaiting, p.SvActive, p.SvIdle, p.Maxwait, p.PoolMode);
        return new([.. rows], [.. Unseen(read, hosts)]);
    }

    /// <returns>Why poolers that are there did not answer, those among them that have no name in the network yet.</returns>
    internal static IEnumerable<string> Unseen(Readings<Pool[]> read, IReadOnlyDictionary<string, string> hosts)
    {
        foreach ((string address, string error) in read.Errors)
            yield return $"the pooler on {hosts.GetValueOrDefault(address, address)}: {error}";
        foreach (string host in hosts.Values.Except(read.Values.Keys.Concat(read.Errors.Keys).Select(a => hosts.GetValueOrDefault(a, a))))
            yield return $"the pooler on {host}: not found in the application network's DNS (it may not be healthy yet)";
    }

    [AgentJob("pools", "pgbouncer.control.pools", Reads = true)]
    internal sealed record Request : IAgentRequest<Readings<Pool[]>>;

    internal sealed record Pool(
        string Database,
        string User,
        string ClActive,
        string ClWaiting,
        string SvActive,
        string SvIdle,
        string Maxwait,
        string PoolMode
    );
}
