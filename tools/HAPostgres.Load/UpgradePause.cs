using System.Globalization;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Upgrades a cluster with 100 tables under writes, and finds the parts of the pause in the services' logs.</summary>
internal static class UpgradePause
{
    private const string Tables = """
        DO $$ BEGIN FOR n IN 1..100 LOOP EXECUTE format('CREATE TABLE t%s (id serial PRIMARY KEY, body char(400))', n); END LOOP; END $$
        """;

    /// <summary>PostgreSQL 18.6 cannot read the column versions of 17.12 (docs/upgrading.md).</summary>
    public const string Backdate = "UPDATE pg_attribute SET attoptions = NULL WHERE attrelid >= 16384 AND attoptions IS NOT NULL";

    private static readonly (string Part, string LastLine)[] s_parts =
    [
        ("Drain, check, archive and stop the leader", "database system is shut down"),
        ("Stop the replicas and replace the containers", "upgrade: running pg_upgrade"),
        ("Run `pg_upgrade`", "upgrade: packing the catalog"),
        ("Pack and flush the new catalog", "upgrade: the cluster now uses"),
        ("Start the leader", "database system is ready to accept"),
        ("Relink a replica", "upgrade: relinked the data"),
        ("Start that replica", "started streaming WAL"),
    ];

    public static async Task RunAsync(ExampleSwarm swarm, ArtifactsVariant next)
    {
        ClusterTopology topology = next.Topology;
        LabCluster cluster = new(swarm.Lab, topology);
        await swarm.Lab.Load(topology.Patroni.Image);
        string leader = await cluster.LeaderHost();
        string member = await swarm.Lab.Container(leader, $"{topology.Name}_patroni-{leader}");
        await using MeasuringWriter writer = await MeasuringWriter.Start(
            cluster.ConnectionString(topology.PgBouncer.Port, "node1") + ";Command Timeout=120"
        );
        await SqlAsync("odoo", Tables);
        foreach (string database in await SqlAsync("postgres", "SELECT datname FROM pg_database WHERE datallowconn"))
            await SqlAsync(database, Backdate);
        string since = $"--since={DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";
        (await swarm.Run(next, "deploy", "--yes", "--confirm", topology.Name)).Succeeded();
        await writer.Stop();

        List<string> log = [];
        // 'docker service logs' can stall if a service has had several tasks on one host.
        foreach (string host in topology.Hosts.Select(static h => h.Name))
        {
            foreach (
                string container in await LinesAsync(host, "ps", "--all", "--quiet", "--filter=name=_patroni", "--filter=name=_pgbouncer")
            )
                log.AddRange(await LinesAsync(host, "logs", "--timestamps", since, container));
        }
        Report([.. log.Order(StringComparer.Ordinal)], writer.LongestGap);

        Task<string[]> SqlAsync(string database, string sql) => LinesAsync(leader, "exec", member, "psql", "-XAtc", sql, database);

        async Task<string[]> LinesAsync(string host, params string[] command) =>
            (await swarm.Lab.Docker(host, command)).Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static void Report(List<string> log, TimeSpan pause)
    {
        int position = 0;
        DateTimeOffset start = Next("PAUSE command issued"),
            previous = start;
        Console.WriteLine("| Part | Time |\n|---|---|");
        foreach ((string part, string line) in s_parts)
        {
            DateTimeOffset end = Next(line);
            Row(part, end - previous);
            previous = end;
        }

        Row("Longest gap between writes", pause);

        DateTimeOffset Next(string text)
        {
            position = log.FindIndex(position, l => l.Contains(text, StringComparison.Ordinal));
            return position < 0
                ? throw new InvalidOperationException($"No service logged '{text}'.")
                : DateTimeOffset.Parse(log[position].Split(' ')[0], CultureInfo.InvariantCulture);
        }

        static void Row(string part, TimeSpan time) =>
            Console.WriteLine(FormattableString.Invariant($"| {part} | {time.TotalSeconds:0.0} s |"));
    }
}
