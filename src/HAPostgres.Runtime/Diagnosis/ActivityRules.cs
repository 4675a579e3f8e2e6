using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;
using static System.FormattableString;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Rules about what runs on the members. They describe sessions, and recommend statements for a particular member.</summary>
internal abstract class ActivityRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    protected Dictionary<string, MemberActivity> Members => State.Activity.Known?.Values ?? [];

    /// <summary>Null if the leader's activity is unknown.</summary>
    protected string? Leader => Members.Keys.FirstOrDefault(IsLeader);

    /// <summary>The leader of a standby cluster is not a primary.</summary>
    protected bool IsLeader(string member) => Members[member].Primary || View?.Leader?.Name == member;

    protected static string Seconds(double seconds) => Invariant($"{seconds:0} s");

    protected static string Size(long bytes) => $"{new ByteSize(bytes < 1 << 20 ? bytes : bytes >> 20 << 20)}";

    protected static string Describe(Backend backend)
    {
        string statement = backend.State.StartsWith("idle", StringComparison.Ordinal) ? "last statement" : "statement";
        string?[] details =
        [
            backend.Role is null ? null : $"role {backend.Role}",
            backend.Database is null ? null : $"database {backend.Database}",
            backend.Prepared is null ? backend.State : null,
            backend.TransactionSeconds is { } age ? $"transaction open for {Seconds(age)}" : null,
            backend.Statement is "" ? null : $"{statement}: {backend.Statement}",
        ];
        string name = backend.Prepared is null ? $"session {backend.Pid}" : $"prepared transaction {backend.Prepared}";
        return backend.IsReplay ? "WAL replay" : PlainText.Escape($"{name} ({List(details.OfType<string>())})");
    }

    /// <summary>The sessions of a member that came through each proxy, by the proxy's host.</summary>
    protected ILookup<string, ClientGroup> ThroughProxies(string member)
    {
        Dictionary<string, string> proxies = State.HostsByAddress(Deployed, ServiceNames.HAProxy);
        return Members[member].Clients.Where(c => proxies.ContainsKey(c.Address)).ToLookup(c => proxies[c.Address]);
    }

    protected bool IsProxyFull(IEnumerable<ClientGroup> clients) =>
        clients.Sum(static c => c.Count) >= Deployed.HAProxy.MaxDirectConnections;

    /// <summary>
    /// Recommends a statement that a person must approve. 'psql' cannot select a replica and needs a free connection of a proxy, so the
    /// alternative is the member's container.
    /// </summary>
    /// <param name="purpose">The start of the sentence.</param>
    /// <param name="sql">It must contain no single quote.</param>
    protected Finding RunOn(string member, Finding finding, string purpose, string sql)
    {
        finding = finding with { NeedsPerson = true };
        if (IsLeader(member) && ThroughProxies(member).Count(IsProxyFull) < Deployed.HAProxy.Hosts.Count)
        {
            Invocation psql = new($"psql --user {Deployed.Postgres.Superuser}", Sql: sql);
            return finding.Advise($"{purpose}, run '{psql}'.", finding.Command ?? psql);
        }
        return finding.Advise(MemberShell.Advice(Deployed, member, purpose, sql));
    }
}
