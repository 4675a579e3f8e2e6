using System.Text.Json.Nodes;

namespace HAPostgres.Runtime.Postgres;

/// <summary>
/// While passwords of the cluster's own roles change, some members have the old ones and some the new ones. They let each other in by the
/// cluster's client certificate alone, which they show anyway, and no password has to be the right one.
/// </summary>
internal static class CertificateLogins
{
    /// <summary>Takes the place of the role that looks up passwords for the poolers, while its own password changes.</summary>
    public const string SecondLookupRole = "pgbouncer_next";

    private const string Server = "postgresql";
    private const string Lines = "pg_hba";

    /// <returns>The dynamic configuration with these logins, which come before all others.</returns>
    public static JsonObject Open(JsonObject dynamic, ClusterTopology topology)
    {
        JsonObject open = dynamic.DeepClone().AsObject();
        JsonObject server = open[Server]!.AsObject();
        IEnumerable<JsonNode?> others = server[Lines]!.AsArray().Select(static l => l?.DeepClone());
        server[Lines] = new JsonArray([.. LinesOf(topology).Select(static l => JsonValue.Create(l)), .. others]);
        return open;
    }

    public static bool AreOpen(JsonObject dynamic, ClusterTopology topology) =>
        (dynamic[Server]?[Lines] as JsonArray)?.FirstOrDefault()?.ToString() == LinesOf(topology)[0];

    private static string[] LinesOf(ClusterTopology topology)
    {
        PostgresTopology postgres = topology.Postgres;
        string roles = string.Join(",", postgres.Superuser, postgres.ReplicationUser, postgres.RewindUser);
        return
        [
            $"hostssl all,replication {roles} samenet trust clientcert=verify-ca",
            // Sockets are open to the member's own container alone.
            $"local all,replication {roles},{postgres.MonitorUser} trust",
            $"hostssl all {SecondLookupRole} samenet scram-sha-256",
        ];
    }
}
