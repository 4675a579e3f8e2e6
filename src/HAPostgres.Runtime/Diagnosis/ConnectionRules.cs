using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;
using static HAPostgres.Runtime.Diagnosis.Finding;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Clients must get a connection from each member, proxy and pooler.</summary>
internal sealed class ConnectionRules(ClusterTopology manifest, ClusterState state) : ActivityRules(manifest, state)
{
    /// <summary>The same threshold as in the alert ConnectionsNearLimit.</summary>
    private const double NearLimit = 0.9;

    /// <summary>In seconds. A pool whose server connections respond is busy, not stuck.</summary>
    private const int Silence = 10;

    /// <summary>In seconds. Drivers commonly time out after this wait, even if the pool advances.</summary>
    private const int LongWait = 30;

    private const int GroupsShown = 3;

    private Dictionary<string, string> Poolers { get; } = state.HostsByAddress(manifest, ServiceNames.PgBouncer);

    public override IEnumerable<Finding> Find() =>
        [
            .. from member in Members
            from use in member.Value.Connections
            where use.IsFull || use.Used > NearLimit * use.Limit
            select Of(member.Key, use),
            .. Members.Keys.Where(IsLeader).SelectMany(Proxies),
            .. (State.Poolers.Known ?? []).SelectMany(Pools),
        ];

    private Finding Of(string member, ConnectionUse use)
    {
        string uses = $"uses {use.Used} of {use.Limit} connections";
        IReadOnlyList<ClientGroup> all = Members[member].Clients;
        if (use.Scope == "server")
        {
            uses += $" (max_connections), {use.Reserved} of which are reserved{(use.IsFull ? ", so applications cannot connect" : "")}";
            Finding server = Limit("connections", IsLeader(member) ? "the leader" : member, uses, use.IsFull) with { Subject = member };
            return WithHolders(server, member, all).Advise("Move direct clients to the pooler, or raise max_connections (docs/sizing.md).");
        }
        List<ClientGroup> own = [.. all.Where(c => use.Name == (use.Scope == "role" ? c.Role : c.Database))];
        // The poolers may use the whole limit, because their other clients wait instead of failing.
        bool rejects = use.IsFull && !own.TrueForAll(c => Poolers.ContainsKey(c.Address));
        uses += $" (its connection limit) on {member}{(rejects ? ", so further logins are rejected" : "")}";
        return WithHolders(Limit("connections", $"{use.Scope} {PlainText.Escape(use.Name)}", uses, rejects), member, own)
            .Advise($"If the connections are needed, raise the {use.Scope}'s connectionLimit.");
    }

    private IEnumerable<Finding> Proxies(string leader) =>
        from clients in ThroughProxies(leader)
        where IsProxyFull(clients)
        let limit = Deployed.HAProxy.MaxDirectConnections
        let what = $"all {limit} direct connections to the leader are in use, so further clients are rejected"
        select WithHolders(Limit("proxy-connections", $"proxy on {clients.Key}", what, isReached: true), leader, [.. clients])
            .Advise("Move direct clients to the pooler, or raise haproxy.maxDirectConnections.");

    private IEnumerable<Finding> Pools(PoolerState pooler)
    {
        if (pooler.Load is not { } load)
            yield break;
        string? host = Poolers.GetValueOrDefault(pooler.Address);
        string where = host is null ? $"pooler at {pooler.Address}" : $"pooler on {host}";
        bool isFull = load.Clients >= load.MaxClients;
        string clients = $"has {load.Clients} of {load.MaxClients} clients (max_client_conn){(isFull ? ", so logins are rejected" : "")}";
        Finding limit = Limit("pooler-clients", where, clients, isFull)
            .Advise("'status' shows the clients of each pool.")
            .Advise("Close unused connections in the applications, or raise pgbouncer.maxClientConnections.");
        if (load.Clients > NearLimit * load.MaxClients)
            yield return limit with
            {
                Subject = host ?? where,
                WaitsOn = LockedOn(Leader, OnLeader(host)),
            };
        // No client waits for longer than queryWaitTimeout.
        double longWait = Math.Min(LongWait, NearLimit * Deployed.PgBouncer.QueryWaitTimeout.TimeSpan.TotalSeconds);
        foreach (WaitingPool pool in load.Waiting.Where(p => p.SilentSeconds >= Silence || p.LongestWaitSeconds >= longWait))
            yield return Of(pool, where, host);
    }

    private Finding Of(WaitingPool pool, string where, string? host)
    {
        string what = PlainText.Escape(
            $"the pool of role {pool.Role} in database {pool.Database} has kept {Plural.Of(pool.Clients, "client")} waiting for up to "
                + Seconds(pool.LongestWaitSeconds)
        );
        if (pool.Servers == 0)
        {
            Finding symptom = Symptom("pool-exhausted", where, $"{what}, and gets no server connection");
            return symptom.Advise("Run 'logs pgbouncer' for details.") with { Subject = host ?? where, WaitsOn = Leader };
        }
        string servers = Plural.Of(pool.Servers, "server connection");
        Finding finding = Limit("pool-exhausted", where, $"{what}, while others use its {servers}", isReached: true);
        // The server connections of a read pool are on the replicas, where they have a proxy's address.
        if (Leader is not null)
            finding = WithHolders(finding, Leader, [.. OnLeader(host).Where(c => (c.Role, c.Database) == (pool.Role, pool.Database))]);
        PgBouncerTopology pools = Deployed.PgBouncer;
        bool isSession = Deployed.PoolModeOf(pool.Role) == PoolMode.Session;
        string setting =
            pool.Servers < (pools.PoolsOf(pool.Role)?.Size ?? pools.SizeIn(Deployed.PoolModeOf(pool.Role)))
                ? "max_connections, or the connectionLimit of the role or database"
            : pools.PoolsOf(pool.Role) is not null ? "the role's poolSize"
            : isSession && pools.SessionPoolSize is not null ? "max_connections"
            : "pgbouncer.defaultPoolSize";
        return finding.Advise($"{(isSession ? "Close idle sessions" : "Shorten the transactions")}, or raise {setting} (docs/pooling.md).");
    }

    /// <summary>The server connections of the pooler on a host.</summary>
    private List<ClientGroup> OnLeader(string? host) =>
        Leader is null ? [] : [.. Members[Leader].Clients.Where(c => Poolers.GetValueOrDefault(c.Address) == host)];

    /// <returns>The member, if at least a third of the sessions wait for a lock.</returns>
    private static string? LockedOn(string? member, IReadOnlyList<ClientGroup> clients) =>
        clients.Where(static c => c.WaitsForLock).Sum(static c => c.Count) is > 0 and int waiting
        && 3 * waiting >= clients.Sum(static c => c.Count)
            ? member
            : null;

    private static Finding Limit(string id, string where, string what, bool isReached) =>
        isReached ? Problem(id, where, what).As(FindingRole.Suspect) : Warning(id, where, what);

    /// <summary>Names the largest groups of sessions, and recommends a statement that ends the largest group of an application.</summary>
    private Finding WithHolders(Finding finding, string member, IReadOnlyList<ClientGroup> clients)
    {
        List<ClientGroup> groups =
        [
            .. clients.GroupBy(static c => c with { Address = "", Count = 0 }, Merge).OrderByDescending(static group => group.Count),
        ];
        if (groups is [])
            return finding;
        finding = finding with
        {
            WaitsOn = LockedOn(member, clients),
            What = $"{finding.What}. The holders include {List(groups.Take(GroupsShown).Select(Describe))}",
        };
        // Patroni's sessions are the superuser's.
        return groups.Find(g => g.Role != Deployed.Postgres.Superuser) is { } largest
            ? RunOn(member, finding, $"To end the {Describe(largest)}", Termination(largest))
            : finding;
    }

    /// <summary>The result keeps the address only if all sessions share it.</summary>
    private static ClientGroup Merge(ClientGroup key, IEnumerable<ClientGroup> same) =>
        same.ToList() is [var only] ? only : key with { Count = same.Sum(static c => c.Count) };

    private static string Describe(ClientGroup group) =>
        PlainText.Escape($"{Plural.Of(group.Count, "session")} of role {group.Role} in database {group.Database} ({group.State})");

    /// <summary>The statement uses OIDs, because a name could contain any character.</summary>
    private static string Termination(ClientGroup group) =>
        $"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usesysid = {group.RoleOid} AND datid = {group.DatabaseOid}"
        + (group.WaitsForLock ? " AND wait_event_type = $$Lock$$" : $" AND state = $${group.State}$$")
        + (group.Address is "" ? "" : $" AND client_addr = $${group.Address}$$");
}
