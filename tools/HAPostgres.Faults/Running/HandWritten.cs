using HAPostgres.Cluster;

namespace HAPostgres.Faults.Running;

/// <summary>The baseline: the example with the images of tests/lab/hand-written, operated with patronictl.</summary>
internal static class HandWritten
{
    /// <summary>The faults that the baseline is measured with. It has no rolling deployment.</summary>
    public static IReadOnlyList<string> Faults { get; } =
    [
        "switchover",
        "postmaster-kill",
        "container-kill",
        "container-pause",
        "host-cut",
        "host-power",
        "replica-host-cut",
        "host-cut-etcd-leader",
        "host-power-etcd-leader",
        "all-hosts-power",
        "etcd-two",
        "disk-hangs",
    ];

    /// <summary>Edits of the example's manifest. Both stacks have the same settings.</summary>
    public static (string Text, string Instead)[] Settings { get; } =
    [
        .. ((string[])["patroni", "etcd", "pgbouncer", "haproxy"]).Select(static service =>
            ($"\n  \"{service}\": {{\n", $"\n  \"{service}\": {{ \"image\": \"127.0.0.1:1/hapostgres/test-hand-written-{service}:1\",\n")
        ),
        // Only the default image has these by default.
        (
            "\"max_connections\": 500,",
            """
            "max_connections": 500, "shared_preload_libraries": "pg_stat_statements", "pg_stat_statements.track_utility": "off",
            """
        ),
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
