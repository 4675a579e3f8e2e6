using HAPostgres.Runtime.Output;
using HAPostgres.Runtime.Planning;

namespace HAPostgres.Runtime.Diagnosis;

/// <summary>Names the limits at which clients were recently rejected.</summary>
internal sealed class RejectionRules(ClusterTopology manifest, ClusterState state) : Rules(manifest, state)
{
    private const int NamesShown = 3;
    private const string Fewer = "Lower the applications' pool sizes";

    private static readonly TimeSpan s_current = TimeSpan.FromMinutes(1),
        s_recent = TimeSpan.FromMinutes(10);

    public override IEnumerable<Finding> Find() => [.. Rejected, .. Unknown.Take(1)];

    /// <summary>This is only a warning, because Swarm can fail to serve the logs of a healthy host that has been down.</summary>
    private IEnumerable<Finding> Unknown =>
        from error in State.Rejections.SelectMany(static log => log.Failed("a log"))
        select Finding
            .Warning("rejections-unknown", "logs", $"whether clients were rejected is unknown: {error}")
            .Advise("If a host has been down, restart its Docker Engine to make its logs available.");

    private IEnumerable<Finding> Rejected =>
        from rejection in State.Rejections.SelectMany(static log => log.Known ?? [])
        where State.At - rejection.At < s_recent
        orderby rejection.At descending
        group rejection by (rejection.Service, rejection.Host, rejection.Limit, IsCurrent(rejection)) into same
        select Of(same.First(), PlainText.Escape(List(same.Take(NamesShown).Select(static r => r.Name))));

    /// <summary>ConnectionRules reports a problem while one of the other limits is reached. It cannot see the clients' addresses.</summary>
    private bool IsCurrent(Rejection rejection) => rejection.Limit == ConnectionLimit.Source && State.At - rejection.At < s_current;

    private Finding Of(Rejection last, string names)
    {
        (string limit, string remedy) = last.Limit switch
        {
            ConnectionLimit.Source => (
                $"the limit for the address {names} ({last.Service}.maxConnectionsPerSource)",
                $"{Fewer}, connect through more hosts, or raise {last.Service}.maxConnectionsPerSource"
            ),
            ConnectionLimit.Proxy => (
                "the proxy's limit for one member (haproxy.maxDirectConnections)",
                $"{Fewer}, connect through more hosts, or raise max_connections, from which the limit is derived"
            ),
            ConnectionLimit.PoolerClients => (
                "the pooler's limit (pgbouncer.maxClientConnections)",
                $"{Fewer}, or raise pgbouncer.maxClientConnections"
            ),
            ConnectionLimit.Server => ("the member's limit (max_connections)", $"{Fewer}, or raise max_connections"),
            ConnectionLimit.Role => ($"the limit of role {names} (connectionLimit)", $"{Fewer}, or raise the role's connectionLimit"),
            _ => ($"the limit of database {names} (connectionLimit)", $"{Fewer}, or raise the database's connectionLimit"),
        };
        bool isCurrent = IsCurrent(last);
        string what = $"clients were rejected in the last {(isCurrent ? "minute" : "ten minutes")} at {limit}";
        string where = last.Service is ServiceNames.HAProxy or ServiceNames.PgBouncer ? $"{last.Service} on {last.Host}" : last.Service;
        Finding finding = new("clients-rejected", isCurrent ? Severity.Problem : Severity.Warning, where, what) { Subject = last.Host };
        return finding.Advise($"{remedy} (docs/sizing.md#server-connections).");
    }
}
