using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Measures the pause of major upgrades with much data, and with many tables.</summary>
internal static class UpgradeSize
{
    public static async Task RunAsync()
    {
        await MeasureAsync([15, 17, 18], tables: 100, rows: 10_500);
        await MeasureAsync([17, 18], tables: 5000, rows: 1);
    }

    /// <param name="rows">Per table. A row takes about 1 kB.</param>
    private static async Task MeasureAsync(int[] versions, int tables, int rows)
    {
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        SizedCluster cluster = new(swarm);
        await SetVersionAsync(versions[0]);
        await cluster.RunAsync("up", "--yes");
        await swarm.UntilBackedUp($"{cluster.Manifest}");
        await cluster.RunAsync("restore", "--verify");
        await SqlAsync(
            "shop",
            $"""
            DO $$ BEGIN FOR n IN 1..{tables} LOOP
              EXECUTE format('CREATE TABLE t%s (id serial PRIMARY KEY, body char(400), more char(550))', n);
              EXECUTE format('INSERT INTO t%s (body, more) SELECT md5(g::text), g FROM generate_series(1, {rows}) g', n);
              COMMIT;
            END LOOP; END $$
            """
        );
        foreach ((int from, int to) in versions.Zip(versions.Skip(1)))
        {
            string size = await SqlAsync("shop", "SELECT pg_size_pretty(pg_database_size('shop'))"),
                pool = swarm.ConnectionString(6432, "node1");
            await Sql.Execute(pool, "CREATE TABLE IF NOT EXISTS measured (id bigint PRIMARY KEY)");
            foreach (string database in (await SqlAsync("postgres", "SELECT datname FROM pg_database WHERE datallowconn")).Split('\n'))
                await SqlAsync(database, UpgradePause.Backdate);
            await SetVersionAsync(to);
            await cluster.MeasurePauseAsync($"{from} to {to}, {size} in {tables} tables", pool, "deploy");
            await cluster.RunAsync(["deploy", "--finish", .. SizedCluster.Confirmed]);
        }

        async Task SetVersionAsync(int version)
        {
            cluster.Manifest["postgres"]!["version"] = version;
            await swarm.Lab.Load(cluster.Image);
        }

        async Task<string> SqlAsync(string database, string sql)
        {
            string leader = await swarm.LeaderHost("node1", "node2", "node3");
            string member = await swarm.Lab.Container(leader, $"orders_patroni-{leader}");
            return (await swarm.Lab.Docker(leader, "exec", member, "psql", "-XAtqc", sql, database)).Succeeded().Output.Trim();
        }
    }
}
