using HAPostgres.Estimates;

namespace HAPostgres.Runtime.Agent;

/// <summary>The names and ports that every request contains. The counterpart is hapg_agent/cluster.py.</summary>
internal sealed class ClusterFacts(ClusterTopology topology, IReadOnlyList<string> members)
{
    public string Name => topology.Name;
    public string Domain => topology.Domain;
    public IReadOnlyList<string> Members => members;
    public int Port => topology.Postgres.Port;
    public int RestPort => topology.Patroni.RestPort;
    public int EtcdPort => topology.Etcd.ClientPort;
    public string Superuser => topology.Postgres.Superuser;
    public string MonitorUser => topology.Postgres.MonitorUser;
    public string ReplicationUser => topology.Postgres.ReplicationUser;
    public string RewindUser => topology.Postgres.RewindUser;
    public string RestUser { get; } = PatroniTopology.RestUser;
    public string PoolerUser => topology.PgBouncer.AuthUser;
    public Frontend Poolers => Of(ServiceNames.PgBouncer, ContainerPorts.Pool);
    public Frontend Proxies => Of(ServiceNames.HAProxy, ContainerPorts.Primary);

    /// <summary>The agent reads this factor from its environment, as it does in a member's container.</summary>
    internal string TimeScaleVariable => $"{TimeScale.Of(topology)}";

    private Frontend Of(string service, int port) => new($"tasks.{Name}_{service}", $"{service}.{Domain}", port);

    internal sealed record Frontend(string Tasks, string Host, int Port);
}
