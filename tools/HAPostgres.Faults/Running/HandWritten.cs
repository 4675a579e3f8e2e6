using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>
/// The example with what a hand-written stack has, to compare with: Patroni as Debian has it, with its defaults and synchronous_mode on,
/// the default timeouts of replication and of PgBouncer's server connections, and patronictl.
/// </summary>
internal static class HandWritten
{
    /// <summary>The baseline has no rolling deployment, and it shares the proxy and the pooler with HAPostgres.</summary>
    public static IReadOnlyList<string> Faults { get; } =
    [
        "switchover",
        "postmaster-kill",
        "container-kill",
        "container-pause",
        "host-cut-40",
        "host-power",
        "replica-host-cut",
        "host-etcd-leader",
        "all-hosts-power",
        "etcd-two",
        "disk-hangs",
    ];

    /// <summary>In the example's manifest.</summary>
    public static (string Text, string Instead)[] Settings { get; } =
    [
        (
            "\"scope\": \"saasodoo-cluster\",",
            """
            "scope": "saasodoo-cluster",
            "image": "127.0.0.1:1/hapostgres/test-hand-written-patroni:1",
            "ttl": "30s",
            "loopWait": "10s",
            "retryTimeout": "10s",
            "synchronousMode": "on",
            "failsafeMode": false,
            "primaryStartTimeout": "5min",
            "primaryStopTimeout": "0s",
            """
        ),
        ("\"max_connections\": 500,", "\"max_connections\": 500, \"wal_sender_timeout\": \"60s\", \"wal_receiver_timeout\": \"60s\","),
        (
            "\"etcd\": {\n    \"members\"",
            "\"etcd\": {\n    \"image\": \"127.0.0.1:1/hapostgres/test-hand-written-etcd:1\",\n    \"members\""
        ),
        ("\"poolMode\": \"session\",", "\"poolMode\": \"session\", \"serverConnectTimeout\": \"15s\", \"serverLoginRetry\": \"15s\","),
        ("\"statsUser\": \"admin\",", "\"statsUser\": \"admin\", \"checkInterval\": \"1s\", \"fall\": 2, \"rise\": 2,"),
        ("\"recoveryTime\": \"60s\"", "\"recoveryTime\": \"10min\""),
    ];

    /// <summary>Does with patronictl what the arguments ask of our program.</summary>
    public static async Task<ShellResult> RunAsync(LabCluster cluster, Lab lab, string[] arguments)
    {
        if (arguments is not ["switchover", ..])
            throw new InvalidOperationException($"the hand-written stack has no {arguments[0]}");
        string host = await cluster.LeaderHost();
        string member = cluster.Topology.Patroni.Members.Single(m => m.Host == host).Name;
        string container = await lab.Container(host, $"{cluster.Topology.Name}_{member}");
        return await lab.Docker(host, "exec", container, "/usr/local/bin/entrypoint", "patronictl", "switchover", "--force");
    }
}
