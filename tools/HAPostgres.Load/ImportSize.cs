using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using HAPostgres.Cluster;

namespace HAPostgres.Load;

/// <summary>Measures the import of a gigabyte from a container on node1, its relay, its cutover and its rollback.</summary>
internal static class ImportSize
{
    /// <summary>The password of every role at the source, and of the cluster's application roles.</summary>
    private const string Password = "onlyForTheLab";

    private const int SourcePort = 15432;

    private const string Data = """
        psql -c "ALTER ROLE postgres PASSWORD '$PGPASSWORD'" -c "CREATE ROLE shop LOGIN PASSWORD '$PGPASSWORD'"
        createdb --owner shop shop
        for n in {0..9}; do
          psql --username shop -c "
            CREATE TABLE t$n (id serial, at timestamptz, amount numeric, body text, size int GENERATED ALWAYS AS (length(body)) STORED);
            INSERT INTO t$n (at, amount, body)
            SELECT clock_timestamp(), g * 0.01, repeat(md5(g::text), 7) FROM generate_series(1, 360000) g;
            ALTER TABLE t$n ADD PRIMARY KEY (id)" shop
        done
        psql --username shop -c 'CREATE TABLE measured (id bigint PRIMARY KEY)' -c 'VACUUM ANALYZE' shop
        """;

    public static async Task RunAsync()
    {
        await using ManifestSwarm swarm = await ManifestSwarm.Boot(3);
        SizedCluster cluster = new(swarm);
        string address = swarm.Lab.AddressOf("node1");
        string server = $"""
            initdb --no-sync data && echo 'host all all all scram-sha-256' >>data/pg_hba.conf
            openssl req -x509 -nodes -subj /CN=source -addext subjectAltName=IP:{address} -keyout data/server.key -out data/server.crt
            exec postgres -D data -h {address} -c ssl=on -c wal_level=logical
            """;
        string[] variables = [$"--env=PGPORT={SourcePort}", $"--env=PGPASSWORD={Password}"];
        await DockerAsync(["run", "--detach", "--name=source", "--network=host", .. variables, cluster.Image, "bash", "-c", server]);
        await SourceAsync($"until pg_isready; do sleep 1; done\n{Data}");
        Directory.CreateDirectory($"{ExampleSwarm.Secrets}/tls");
        await File.WriteAllTextAsync($"{ExampleSwarm.Secrets}/tls/import_ca.crt", await SourceAsync("cat data/server.crt"));
        await File.WriteAllLinesAsync(
            $"{ExampleSwarm.Secrets}/.env",
            from name in (string[])["HAPOSTGRES_IMPORT", "ROLE_SHOP", "ROLE_BASELINE"]
            select $"{name}_PASSWORD={Password}"
        );
        cluster.Manifest["importFrom"] = JsonNode.Parse(
            $$"""{ "host": "{{address}}", "port": {{SourcePort}}, "user": "postgres", "databases": ["shop"] }"""
        );

        await cluster.RunAsync("setup", "--yes");
        await using (await MeasuringWriter.Start(Login(SourcePort)))
            Console.WriteLine(Regex.Match(await cluster.RunAsync("deploy", "--yes"), @"copied in [\d.]+ s"));
        foreach ((int port, int clients) in new[] { (SourcePort, 1), (6432, 1), (SourcePort, 8), (6432, 8) })
        {
            string bench = $"pgbench -n -T 5 -c {clients} -h {address} -p {port} -U shop -f - shop <<<'SELECT * FROM t0 WHERE id = 1'";
            Console.WriteLine($"{clients} clients on port {port}: {Regex.Match(await SourceAsync(bench), @"tps = \d+")}");
        }
        await cluster.MeasurePauseAsync("cutover", Login(6432), "promote");
        await cluster.MeasurePauseAsync("rollback", Login(6432), "deploy", "--rollback");
        var clock = Stopwatch.StartNew();
        await SourceAsync($"pg_dump --no-owner -t 't?' shop | psql -Xq -v ON_ERROR_STOP=1 -h {address} -p 5000 -U baseline");
        Console.WriteLine($"pg_dump | psql of the same data: {clock.Elapsed.TotalSeconds:0.0} s");

        string Login(int port) => $"Host={address}:{port};Database=shop;Username=shop;Password={Password};SSL Mode=Require;Pooling=false";

        Task<string> SourceAsync(string script) => DockerAsync("exec", "source", "bash", "-e", "-o", "pipefail", "-c", script);

        async Task<string> DockerAsync(params string[] arguments) => (await swarm.Lab.Docker("node1", arguments)).Succeeded().Output;
    }
}
