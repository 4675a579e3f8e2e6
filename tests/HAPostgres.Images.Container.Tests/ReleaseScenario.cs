using static HAPostgres.Images.Tests.ElectionCluster;
using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>
/// A cluster whose lease and retry timeout outlast a test's waits, so that only the early release can explain a failover or a demotion.
/// It records the rows that were acknowledged.
/// </summary>
internal sealed class ReleaseScenario(ElectionCluster cluster) : IAsyncDisposable
{
    public const int SilenceMilliseconds = 2000;

    // Patterns for pkill.
    public const string Election = "^python3 -m hapg_agent.election";
    public const string Patroni = "^[^ ]*python3 [^ ]*/patroni ";
    public const string Startup = "^postgres: .*startup";

    /// <summary>Without their timeouts, replication connections survive a partition.</summary>
    private static readonly string[] s_settings =
    [
        "ttl: 900",
        "retry_timeout: 400",
        $"hapostgres_silence: {SilenceMilliseconds}",
        "wal_sender_timeout: 0",
        "wal_receiver_timeout: 0",
    ];

    private readonly List<int> _acknowledged = [];
    private int _lastRow;

    public ElectionCluster Cluster => cluster;

    public HostNetwork Network => cluster.Network;

    public static async Task<(ReleaseScenario Scenario, int Leader, int First, int Second)> Begin(
        string python = "",
        params string[] settings
    )
    {
        (ElectionCluster cluster, int leader, int first, int second) = await Up(new([.. s_settings, .. settings], python));
        ReleaseScenario scenario = new(cluster);
        await scenario.UntilWatching(leader, first, second);
        return (scenario, leader, first, second);
    }

    /// <summary>Waits until the members' election processes have read the current keys.</summary>
    public Task UntilWatching(params int[] members) => Task.WhenAll(members.Select(cluster.UntilWitnessed));

    public Task Signal(int member, string signal, params string[] patterns) =>
        Ask(cluster[member], string.Join(" && ", patterns.Select(pattern => $"pkill -{signal} -f '{pattern}'")));

    /// <summary>Sends a request from one member's container to the REST API of a member.</summary>
    public Task<string> Request(int from, int to, string method, string path, string json) =>
        Ask(
            cluster[from],
            "cd /run/secrets; curl --silent --show-error --fail --cacert ca.crt --cert internal-client.crt --key internal-client.key "
                + $"--user {PatroniTopology.RestUser}:secret --request {method} --data '{json}' https://{Name(to)}:8008/{path}"
        );

    public string Name(int member) => $"patroni-node{member}.{cluster.Domain}";

    public Task<string> Value(string key) => cluster.Etcdctl($"get --print-value-only /service/orders/{key}");

    public async Task<bool> Exists(string key) => await cluster.Etcdctl($"get --keys-only /service/orders/{key}") != "";

    public Task Delete(string key) => cluster.Etcdctl($"del /service/orders/{key}");

    public Task UntilKey(string key, string pattern = ".") =>
        Until(cluster.Etcd, $"{key} matches {pattern}", $"entrypoint etcdctl get /service/orders/{key} | grep -E '{pattern}'");

    public Task UntilPromoted(int member) => cluster.UntilTrue(member, "SELECT NOT pg_is_in_recovery()");

    /// <summary>Waits until the member's PostgreSQL is stopped or a standby.</summary>
    public Task UntilDemoted(int member) =>
        Until(cluster[member], "the leader is demoted", $"[[ $({Psql("SELECT pg_is_in_recovery()")}) != f ]]");

    /// <summary>Waits for an early release and a promotion, and returns the new leader.</summary>
    public async Task<int> UntilReplaced(int leader)
    {
        await UntilKey("release/last");
        await UntilKey("sync", $"\"leader\": ?\"patroni-node[^{leader}]\"");
        int successor = (await Value("leader"))[^1] - '0';
        await UntilPromoted(successor);
        return successor;
    }

    /// <summary>Waits until a row is acknowledged.</summary>
    public async Task Insert(int member)
    {
        await cluster.Sql(member, $"INSERT INTO kept VALUES ({++_lastRow})");
        _acknowledged.Add(_lastRow);
    }

    /// <summary>Waits until a row is acknowledged or rejected, or until its commit waits while no replica is connected.</summary>
    public async Task TryInsert(int member)
    {
        string status = $"/tmp/insert-{++_lastRow}";
        string isStuck = Psql("SELECT NOT EXISTS (TABLE pg_stat_replication) FROM pg_stat_activity WHERE wait_event = 'SyncRep' LIMIT 1");
        await Ask(cluster[member], $"({Psql($"INSERT INTO kept VALUES ({_lastRow})")}; echo $? >{status}) &>/dev/null &");
        await Until(cluster[member], "the commit ends or cannot end", $"[[ -s {status} || $({isStuck}) == t ]]");
        if (await Ask(cluster[member], $"cat {status} 2>/dev/null || true") == "0")
            _acknowledged.Add(_lastRow);
    }

    public async Task AssertNoRowIsLost(int leader)
    {
        string rows = $"unnest(ARRAY[{string.Join(',', _acknowledged)}]) id";
        string lost = await cluster.Sql(leader, $"SELECT string_agg(id::text, ', ') FROM {rows} WHERE id NOT IN (TABLE kept)");
        Assert.True(lost == "", $"Member {leader} lacks the acknowledged rows {lost}.");
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
