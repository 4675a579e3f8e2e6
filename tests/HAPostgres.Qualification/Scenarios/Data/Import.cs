using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>Imports from a server on the spare host with one interruption, cuts over, rolls back, and cuts over again.</summary>
internal sealed class Import : Scenario
{
    private const int SourcePort = 15432;

    private const string Data = """
        SET ROLE stock;
        CREATE TABLE items (id serial PRIMARY KEY, at timestamptz, body text, size int GENERATED ALWAYS AS (length(body)) STORED);
        INSERT INTO items (at, body) SELECT clock_timestamp(), repeat(md5(g::text), 7) FROM generate_series(1, 20000) g;
        CREATE TABLE measured (id bigint PRIMARY KEY);
        """;

    /// <summary>The new database changes the connection limits, so the proxies restart as well as the poolers.</summary>
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string address = cluster.Lab.AddressOf("node4");
        await StartSource(cluster, address);
        await cluster.Edit(m =>
        {
            m["postgres"]!["roles"]!.AsArray().Add(JsonNode.Parse("""{ "name": "stock" }"""));
            m["postgres"]!["databases"]!.AsArray().Add(JsonNode.Parse("""{ "name": "stock", "owner": "stock" }"""));
            m["importFrom"] = JsonNode.Parse(
                $$"""{ "host": "{{address}}", "port": {{SourcePort}}, "user": "postgres", "databases": ["stock"] }"""
            );
        });
        await cluster.Hapg("setup", "--yes");
        await cluster.KillAt("start the import", ["deploy", "--yes"]);
        await cluster.Hapg("deploy", "--yes");
        await Source(cluster, "stock", "DELETE FROM items WHERE id > 15000");
        string checksum = await Source(cluster, "stock", Checksums.OfPublicSchema);

        string pool = cluster.Login("stock", cluster.Topology.PgBouncer.Port);
        await cluster.WithoutClientErrors(
            async () =>
            {
                await cluster.Hapg(["promote", .. LiveCluster.Confirmed]);
                await cluster.Hapg(["deploy", "--rollback", .. LiveCluster.Confirmed]);
                Assert.Equal($"{SourcePort}", await Sql.Scalar(pool, "SHOW port"));
                await cluster.Hapg(["promote", .. LiveCluster.Confirmed]);
            },
            pool
        );
        await cluster.Hapg(["deploy", "--finish", .. LiveCluster.Confirmed]);

        Assert.Equal(checksum, await cluster.Psql("stock", Checksums.OfPublicSchema));
        Assert.Equal("", await Source(cluster, "postgres", "TABLE pg_replication_slots"));
        Assert.DoesNotContain("orders-import", await cluster.Bash("docker service ls; docker secret ls"), StringComparison.Ordinal);
        await cluster.Bash("on node4 docker rm --force source");
        await cluster.Edit(static m => m.AsObject().Remove("importFrom"));
        await cluster.Hapg("deploy", "--yes");
    }

    private static async Task StartSource(LiveCluster cluster, string address)
    {
        await cluster.Bash(
            $"""
            on node4 docker run --detach --name source --network host --env PGPORT={SourcePort} {cluster.Topology.Patroni.Image} bash -ec '
              initdb --no-sync data && echo "hostssl all all all scram-sha-256" >>data/pg_hba.conf
              openssl req -x509 -nodes -subj /CN=source -addext subjectAltName=IP:{address} -keyout data/server.key -out data/server.crt
              exec postgres -D data -h {address} -c ssl=on -c wal_level=logical'
            await 'on node4 docker exec source pg_isready'
            umask 077
            on node4 docker exec source cat data/server.crt >$HAPOSTGRES_SECRETS/tls/import_ca.crt
            """
        );
        string password = RandomNumberGenerator.GetHexString(32);
        await File.AppendAllLinesAsync(
            Path.Combine(ExampleSwarm.Secrets, ".env"),
            [$"HAPOSTGRES_IMPORT_PASSWORD={password}", $"ROLE_STOCK_PASSWORD={password}"]
        );
        await Source(
            cluster,
            "postgres",
            $"ALTER ROLE postgres PASSWORD '{password}'; CREATE ROLE stock LOGIN PASSWORD '{password}'; CREATE DATABASE stock OWNER stock;"
        );
        await Source(cluster, "stock", Data);
    }

    private static Task<string> Source(LiveCluster cluster, string database, string sql) => cluster.Psql("node4", "source", database, sql);
}
