using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>A cluster, and a single PostgreSQL container outside the swarm as the source.</summary>
internal sealed class ImportLab(ManifestSwarm swarm) : IAsyncDisposable
{
    /// <summary>The password of every role at the source, and of the cluster's application roles.</summary>
    public const string Password = "onlyForTheLab";

    public const int SourcePort = 15432;

    public static readonly string[] Hosts = ["node1", "node2", "node3"];
    public static readonly string[] Confirmed = ["--yes", "--confirm", "orders"];

    public ManifestSwarm Swarm => swarm;

    public JsonNode Manifest { get; } = JsonNode.Parse(BackupTests.Manifest)!;

    public string Address => swarm.Lab.AddressOf("node1");

    public string Image => ManifestCompiler.Compile(new("cluster.hapg.json", $"{Manifest}")).Topology!.Patroni.Image;

    /// <summary>Creates each database on both sides, with an owner of the same name.</summary>
    public async Task SetUpAsync(params string[] databases)
    {
        Manifest["postgres"]!["parameters"]!["wal_level"] = "logical";
        Manifest["postgres"]!["roles"] = new JsonArray([.. databases.Select(static d => new JsonObject { ["name"] = d })]);
        Manifest["postgres"]!["databases"] = new JsonArray([
            .. databases.Select(static d => new JsonObject { ["name"] = d, ["owner"] = d }),
        ]);
        string script = $"""
            if [[ ! -d data ]]; then
              initdb --no-sync data && echo 'hostssl all all all scram-sha-256' >>data/pg_hba.conf
              openssl req -x509 -nodes -subj /CN=source -addext subjectAltName=IP:{Address} -keyout data/server.key -out data/server.crt
            fi
            exec postgres -D data -h {Address} -p {SourcePort} -c ssl=on -c wal_level=logical
            """;
        await DockerAsync("run", "--detach", "--name=source", "--network=host", $"--env=PGPORT={SourcePort}", Image, "bash", "-c", script);
        await WaitForSourceAsync();
        await SourceAsync("postgres", $"ALTER ROLE postgres PASSWORD '{Password}'");
        foreach (string name in databases)
        {
            await SourceAsync("postgres", $"CREATE ROLE {name} LOGIN PASSWORD '{Password}'");
            await SourceAsync("postgres", $"CREATE DATABASE {name} OWNER {name}");
        }
        WriteSecret("tls/import_ca.crt", await DockerAsync("exec", "source", "cat", "data/server.crt"));
        WriteSecret(
            ".env",
            string.Concat(
                databases
                    .Select(static d => $"ROLE_{d.ToUpperInvariant()}")
                    .Append("HAPOSTGRES_IMPORT")
                    .Select(static v => $"{v}_PASSWORD={Password}\n")
            )
        );
    }

    public static void WriteSecret(string file, string text)
    {
        string path = Path.Combine(ExampleSwarm.Secrets, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    public void Import(string user, params string[] databases) =>
        Manifest["importFrom"] = new JsonObject
        {
            ["host"] = Address,
            ["port"] = SourcePort,
            ["user"] = user,
            ["databases"] = new JsonArray([.. databases.Select(static d => JsonValue.Create(d))]),
        };

    /// <param name="rows">Per table. A row and its index entries take about 300 bytes.</param>
    public async Task FillAsync(string database, int rows)
    {
        for (int table = 0; table < 10; table++)
            await SourceAsync(
                database,
                $"""
                SET ROLE {database};
                CREATE TABLE t{table} (id serial, at timestamptz, amount numeric, body text,
                    size int GENERATED ALWAYS AS (length(body)) STORED);
                INSERT INTO t{table} (at, amount, body)
                SELECT clock_timestamp(), g * 0.01, repeat(md5(g::text), 7) FROM generate_series(1, {rows}) g;
                ALTER TABLE t{table} ADD PRIMARY KEY (id)
                """
            );
        await SourceAsync(database, "VACUUM ANALYZE");
    }

    public string Connect(string database, params int[] ports) =>
        $"Host={string.Join(',', ports.Select(p => $"{Address}:{p}"))};Database={database};Username={database};Password={Password};"
        + "SSL Mode=Require;Pooling=false;Command Timeout=300;Host Recheck Seconds=0";

    public Task<string> SourceAsync(string database, string sql) => DockerAsync("exec", "source", "psql", "-XAtqc", sql, database);

    public Task WaitForSourceAsync() =>
        LabCluster.Until(async () => (await swarm.Lab.Docker("node1", "exec", "source", "pg_isready")).ExitCode == 0, "the source is down");

    public async Task<string> DockerAsync(params string[] arguments) =>
        (await swarm.Lab.Docker("node1", arguments)).Succeeded().Output.Trim();

    public async Task<ShellResult> RunAsync(params string[] arguments)
    {
        ShellResult result = await swarm.Run($"{Manifest}", arguments);
        TestContext.Current.SendDiagnosticMessage($"{string.Join(' ', arguments)}\n{result.Output}");
        return result;
    }

    public async Task<string> SucceedAsync(params string[] arguments) => (await RunAsync(arguments)).Succeeded().Output;

    /// <summary>Compares all tables except the writer's, independently of the importer, and checks the indexes.</summary>
    public async Task AssertEqualAsync(string database)
    {
        const string checksums = """
            SELECT count(*) || md5(string_agg(query_to_xml(format('SELECT count(*), sum(hashtext(t::text)) FROM %s t', oid::regclass),
                false, true, '')::text, '' ORDER BY relname))
            FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace AND relname <> 'measured'
            """;
        await SourceAsync("postgres", $"ALTER DATABASE {database} ALLOW_CONNECTIONS true");
        Assert.Equal(await SourceAsync(database, checksums), await BackupTests.Ask(Connect(database, 5000), checksums));

        const string check = """
            BEGIN; CREATE EXTENSION amcheck;
            SELECT bt_index_check(c.oid, heapallindexed => true) FROM pg_class c JOIN pg_am a ON a.oid = relam
            WHERE amname = 'btree' AND relkind = 'i' AND relnamespace = 'public'::regnamespace
            """;
        string leader = await swarm.LeaderHost(Hosts);
        string container = await swarm.Lab.Container(leader, $"orders_patroni-{leader}");
        (await swarm.Lab.Docker(leader, "exec", container, "psql", "-Xc", check, database)).Succeeded();
    }

    public async Task FinishAsync()
    {
        await SucceedAsync(["deploy", "--finish", .. Confirmed]);
        await SucceedAsync("plan");
        Assert.Equal("", await SourceAsync("postgres", "TABLE pg_replication_slots"));
        Assert.DoesNotContain(
            "orders-import",
            await DockerAsync("service", "ls") + await DockerAsync("secret", "ls"),
            StringComparison.Ordinal
        );
    }

    public ValueTask DisposeAsync() => swarm.DisposeAsync();
}
