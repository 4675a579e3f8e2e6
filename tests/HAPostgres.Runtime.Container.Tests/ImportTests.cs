using System.Text.Json.Nodes;
using Docker.DotNet.Models;

namespace HAPostgres.Containers;

public sealed class ImportTests() : ContainerCluster("a", "b")
{
    private const string Source = "source";
    private const string SourcePassword = "onlyForThisTest";

    private const string SourceScript = """
        initdb --no-sync data && echo 'hostssl all all all scram-sha-256' >>data/pg_hba.conf
        openssl req -x509 -nodes -subj /CN=source -keyout data/server.key -out data/server.crt
        exec postgres -D data -h '*' -c ssl=on -c wal_level=logical
        """;

    [Fact]
    public async Task An_import_delivers_copied_replicated_and_relayed_rows()
    {
        Manifest.AsObject().Remove("backup");
        Manifest["importFrom"] = JsonNode.Parse("""{ "host": "source", "user": "postgres", "databases": ["shop"] }""");
        await HapgAsync("setup");
        await StartSourceAsync();
        await PsqlAsync(
            Source,
            $"""
            SET ROLE shop;
            {CreateTable};
            ALTER TABLE items ADD size int GENERATED ALWAYS AS (length(name)) STORED;
            INSERT INTO items (name) VALUES ('copied'), ('outdated'), ('deleted')
            """
        );

        await HapgAsync("deploy --confirm orders");

        await PsqlAsync(Source, "UPDATE items SET name = 'replicated' WHERE name = 'outdated'; DELETE FROM items WHERE name = 'deleted'");
        await InsertAsync("relayed");
        Assert.Equal("copied, replicated, relayed", await PsqlAsync(Source, Rows));

        await HapgAsync("promote --confirm orders");

        // The importer briefly allows connections when it opens a session, after it has revoked the application's privilege.
        const string isOpen =
            "SELECT datallowconn AND has_database_privilege('shop', oid, 'CONNECT') FROM pg_database WHERE datname = 'shop'";
        Assert.Equal("f", await PsqlAsync(Source, isOpen, "postgres"));
        await InsertAsync("after the cutover");

        await HapgAsync("deploy --finish --confirm orders");

        await AssertRowsAsync("copied, replicated, relayed, after the cutover", "orders_patroni-a", "orders_patroni-b");
        Assert.Equal("{6,10,7,17}", await QueryAsync("SELECT array_agg(size ORDER BY id)::text FROM items"));
        Assert.Empty(await PsqlAsync(Source, "TABLE pg_replication_slots", "postgres"));
        string leader = await PsqlAsync("orders_patroni-a", "SELECT pg_is_in_recovery()") == "f" ? "orders_patroni-a" : "orders_patroni-b";
        await ExecAsync(leader, "pg_amcheck", "--install-missing", "--heapallindexed", "--table=items", "shop");
    }

    private async Task StartSourceAsync()
    {
        TaskSpec task = new()
        {
            Networks = [new() { Target = Topology.Networks.Application }],
            ContainerSpec = new()
            {
                Image = Topology.Patroni.Image,
                Command = ["bash", "-ec", SourceScript],
                Healthcheck = new() { Test = ["CMD", "pg_isready"] },
            },
        };
        await Swarm.Client.CreateServiceAsync(
            new()
            {
                Name = Source,
                Mode = new() { Replicated = new() { Replicas = 1 } },
                TaskTemplate = task,
            },
            Cancel
        );
        await UntilAsync("the source has started", () => Task.FromResult(Swarm.Newest(Source).Status.State >= TaskState.Running));
        await PsqlAsync(Source, $"ALTER ROLE postgres PASSWORD '{SourcePassword}'", "postgres");
        await PsqlAsync(Source, $"CREATE ROLE shop LOGIN PASSWORD '{Secrets.ReadEnv()["ROLE_SHOP_PASSWORD"]}'", "postgres");
        await PsqlAsync(Source, "CREATE DATABASE shop OWNER shop", "postgres");
        await File.WriteAllTextAsync(Secrets.TlsFile("import_ca.crt"), await ExecAsync(Source, "cat", "data/server.crt"), Cancel);
        await File.AppendAllTextAsync(Secrets.EnvPath, $"HAPOSTGRES_IMPORT_PASSWORD={SourcePassword}\n", Cancel);
    }
}
