using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The extensions that are asked for most come to a running cluster by the steps of docs/roles-and-databases.md.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class ExtensionTests(DeployedCluster cluster)
{
    private const string Databases = """
        "databases": [
          {
            "name": "extended",
            "extensions": ["vector", "postgis", "pg_cron", "pg_partman", "pgaudit", "pg_repack", "set_user", "hypopg", "timescaledb"]
          },
        """;

    private const string Fill = """
        CREATE TABLE things (at timestamptz NOT NULL, likeness vector(2), place geometry);
        SELECT FROM create_hypertable('things', 'at');
        CREATE INDEX ON things USING hnsw (likeness vector_l2_ops);
        INSERT INTO things VALUES (now(), '[3,4]', ST_Point(6, 8));
        CREATE TABLE parts (id int NOT NULL) PARTITION BY RANGE (id);
        SELECT create_parent('public.parts', 'id', '10');
        SELECT cron.schedule('nightly', '0 3 * * *', 'SELECT 1');
        """;

    private const string Use = """
        INSERT INTO things VALUES (now() + interval '1 year', '[9,9]', ST_Point(1, 1));
        SELECT likeness <-> '[0,0]', ST_Distance(place, ST_Point(0, 0)), (SELECT count(*) FROM show_chunks('things')),
          (SELECT jobname FROM cron.job), (SELECT parent_table FROM part_config), repack.version() LIKE 'pg_repack%',
          (SELECT count(*) FROM hypopg_create_index('CREATE INDEX ON parts_default (id)')),
          (SELECT count(DISTINCT split_part(name, '.', 1)) FROM pg_settings WHERE name ~ '^(pgaudit|set_user)\.'),
          (SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'pg_cron launcher')
        FROM things ORDER BY 1 LIMIT 1;
        """;

    [LongFact]
    public async Task They_are_created_and_work_after_a_switchover()
    {
        using ArtifactsVariant variant = ExampleSwarm.Variant(
            ("\"databases\": [", Databases),
            ("\"max_worker_processes\": 4,", "\"max_worker_processes\": 16, \"cron.database_name\": \"extended\",")
        );
        (await Shell.Run("bash", [$"{variant.Path}/images/build.sh", "patroni"], TimeSpan.FromMinutes(20))).Succeeded();
        await cluster.Swarm.Lab.Load(variant.Topology.Patroni.Image);
        (await cluster.Swarm.Run(variant, "deploy", "--yes")).Succeeded();
        await Sql("extended", Fill);
        string leader = await cluster.LeaderHost();

        (await cluster.Swarm.Run(variant, "switchover", "--yes")).Succeeded();

        Assert.NotEqual(leader, await cluster.LeaderHost());
        Assert.Contains("5|10|2|nightly|public.parts|t|1|2|1", await Sql("extended", Use), StringComparison.Ordinal);
        (await cluster.Swarm.Run(variant, "verify")).Succeeded();
        // The example's image has none of them.
        Assert.NotEqual(0, (await cluster.Swarm.Deploy("deploy", "--yes")).ExitCode);
        await Sql("postgres", "DROP DATABASE extended WITH (FORCE)");
        (await cluster.Swarm.Deploy("deploy", "--yes")).Succeeded();
    }

    private async Task<string> Sql(string database, string sql) =>
        (await cluster.Swarm.Deploy("psql", "--user", "postgres", "--database", database, "--", "-Atc", sql)).Succeeded().Output;
}
