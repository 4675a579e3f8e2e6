using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>What a session loses in a pool that gives one to each transaction, and when nothing is said.</summary>
public sealed class PoolTests
{
    [Theory]
    [InlineData("LISTEN orders", "HAPG4501")]
    [InlineData("SELECT 1; listen orders", "HAPG4501")]
    [InlineData("/* first */ SET SESSION statement_timeout TO 0", "HAPG4502")]
    [InlineData("SET ROLE report", "HAPG4502")]
    [InlineData("SELECT set_config('app.tenant', $1, false)", "HAPG4502")]
    [InlineData("SELECT pg_try_advisory_lock(hashtext('x'))", "HAPG4503")]
    [InlineData("CREATE TEMPORARY TABLE IF NOT EXISTS t (id int) ON COMMIT DELETE ROWS", "HAPG4504")]
    [InlineData("PREPARE p AS SELECT 1", "HAPG4505")]
    [InlineData("DECLARE c CURSOR WITH HOLD FOR SELECT 1", "HAPG4506")]
    public void What_needs_a_session_is_found(string sql, string rule)
    {
        string code = $"await shop.RunAsync((connection, cancel) => connection.ExecuteAsync(\"{sql}\"));";

        Assert.Equal(rule, Assert.Single(Application.Check(code)).Id);
        Assert.Equal(rule, Assert.Single(Application.Check(code, "statement")).Id);
        Assert.Empty(Application.Check(code, "session"));
    }

    [Theory]
    [InlineData("NOTIFY orders")]
    [InlineData("SELECT 'LISTEN orders; SET x = 1'")]
    [InlineData("-- LISTEN orders\\nSELECT 1")]
    [InlineData("SELECT $$; LISTEN orders;$$")]
    [InlineData("SET LOCAL statement_timeout = 0")]
    [InlineData("SET TRANSACTION READ ONLY")]
    [InlineData("SET CONSTRAINTS ALL DEFERRED")]
    [InlineData("SET search_path = sales")]
    [InlineData("SET TimeZone = 'UTC'")]
    [InlineData("SET TIME ZONE 'UTC'")]
    [InlineData("SET application_name TO 'x'")]
    [InlineData("SET lock_timeout TO DEFAULT")]
    [InlineData("SET lock_timeout = 1; UPDATE orders SET item = 'x'; RESET lock_timeout")]
    [InlineData("UPDATE orders SET item = 'x'")]
    [InlineData("SELECT set_config('app.tenant', $1, true)")]
    [InlineData("SELECT set_config($1, $2, false)")]
    [InlineData("SELECT pg_advisory_xact_lock(1)")]
    [InlineData("CREATE FUNCTION f() RETURNS void LANGUAGE sql AS 'SELECT pg_advisory_lock(1)'")]
    [InlineData("CREATE TEMP TABLE t (id int) ON COMMIT DROP")]
    [InlineData("CREATE TEMP TABLE t (id int); DROP TABLE t")]
    [InlineData("CREATE TABLE temp (id int)")]
    [InlineData("PREPARE TRANSACTION 'x'")]
    [InlineData("PREPARE p AS SELECT 1; EXECUTE p; DEALLOCATE p")]
    [InlineData("DECLARE c CURSOR FOR SELECT 1")]
    [InlineData("DECLARE c CURSOR WITH HOLD FOR SELECT 1; CLOSE c")]
    [InlineData("not 'SQL at all")]
    public void What_ends_with_its_transaction_is_not(string sql) =>
        Assert.Empty(Application.Check($"await shop.RunAsync((connection, cancel) => connection.ExecuteAsync(\"{sql}\"));"));

    [Theory]
    [InlineData("\"jobs\"", 0)]
    [InlineData("\"shop\"", 1)]
    [InlineData("args[0]", 0)]
    public void A_role_may_keep_its_sessions(string role, int findings)
    {
        string code = $$"""
            await using NpgsqlConnection connection = new(Orders.Endpoints.Pool.ConnectionString("shop", {{role}}, "x", "ca.crt"));
            await connection.ExecuteAsync("LISTEN orders");
            """;

        Assert.Equal(
            findings,
            Application.Check([Application.Before + "\n" + code], Application.Cluster("orders", "transaction", ofJobs: "session")).Length
        );
    }

    private const string Pool = """Orders.Endpoints.Pool.ConnectionString("shop", "shop", password, "ca.crt")""";

    private const string Listener =
        """class Listener(NpgsqlDataSource source) { public async Task Listen() { await using var c = await source.OpenConnectionAsync(); c.Execute("LISTEN x"); } }""";

    /// <summary>Every way to say which connection, and which SQL.</summary>
    [Theory]
    [InlineData("await using var command = (await shop.Pool.OpenConnectionAsync()).CreateCommand(); command.CommandText = \"LISTEN x\";")]
    [InlineData(
        "await using var connection = await shop.Pool.OpenConnectionAsync().ConfigureAwait(false); await connection.ExecuteAsync(\"LISTEN "
            + "x\");"
    )]
    [InlineData("var command = new NpgsqlCommand { CommandText = \"LISTEN x\", Connection = await shop.Pool.OpenConnectionAsync() };")]
    [InlineData(
        "await using var connection = await shop.Pool.OpenConnectionAsync(); var command = new NpgsqlCommand(\"LISTEN x\") { Connection = "
            + "connection };"
    )]
    [InlineData(
        "var batch = new NpgsqlBatch(await shop.Pool.OpenConnectionAsync()) { BatchCommands = { new(\"SELECT 1\"), new(\"LISTEN x\") } };"
    )]
    [InlineData("var batch = (await shop.Pool.OpenConnectionAsync()).CreateBatch(); batch.BatchCommands.Add(new(\"LISTEN x\"));")]
    [InlineData(
        "string s = Orders.Endpoints.Pool.ConnectionString(\"shop\", \"shop\", password, \"ca.crt\"); var c = new NpgsqlConnection(s); "
            + "c.Execute(\"LISTEN x\");"
    )]
    [InlineData(
        "var source = NpgsqlDataSource.Create(Orders.Endpoints.Pool.ConnectionString(\"shop\", \"shop\", password, \"ca.crt\")); "
            + "source.CreateCommand(\"LISTEN x\");"
    )]
    [InlineData(
        "var source = new NpgsqlDataSourceBuilder(Orders.Endpoints.Pool.UnverifiedConnectionString(\"shop\", \"shop\", \"\")).Build(); "
            + "source.CreateCommand(\"LISTEN x\");"
    )]
    [InlineData("var source = shop.Pool; source.CreateCommand($\"LISTEN {password}\");")]
    [InlineData("const string Verb = \"LISTEN\"; shop.Pool.CreateCommand($\"{Verb} x\");")]
    [InlineData("string sql = \"LISTEN \" + password; shop.Pool.CreateCommand(sql);")]
    [InlineData("shop.Pool.CreateCommand(\"\"\"\n    LISTEN x\n    \"\"\");")]
    [InlineData("builder.Services.AddDbContext<Shop>((s, o) => o.UseHAPostgres(s)); context.Database.ExecuteSqlRaw(\"LISTEN x\");")]
    [InlineData(
        "builder.Services.AddDbContext<Shop>((s, o) => o.UseHAPostgres(s)); await context.Database.ExecuteSqlAsync($\"LISTEN x\");"
    )]
    [InlineData("builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(shop.Pool)); context.Orders.FromSql($\"SELECT 1; LISTEN x\");")]
    [InlineData("builder.Services.AddNpgsqlDataSource(" + Pool + "); new Listener(null!).Listen();" + Listener)]
    [InlineData("new Listener(NpgsqlDataSource.Create(" + Pool + ")).Listen();" + Listener)]
    public void The_way_of_a_statement_is_followed(string code) => Assert.Equal("HAPG4501", Assert.Single(Application.Check(code)).Id);

    [Theory]
    [InlineData("shop.Leader.CreateCommand(\"LISTEN x\");")]
    [InlineData("new NpgsqlConnection(password).Execute(\"LISTEN x\");")]
    [InlineData(
        "new NpgsqlConnection(Orders.Endpoints.Primary.UnverifiedConnectionString(\"shop\", \"shop\", \"\")).Execute(\"LISTEN x\");"
    )]
    [InlineData("var source = shop.Pool; source = shop.Leader; source.CreateCommand(\"LISTEN x\");")]
    [InlineData("string sql = \"LISTEN x\"; sql = \"SELECT 1\"; shop.Pool.CreateCommand(sql);")]
    [InlineData("void Wait(NpgsqlConnection connection) => connection.Execute(\"LISTEN x\"); Wait(null!);")]
    [InlineData("context.Database.ExecuteSqlRaw(\"LISTEN x\");")]
    [InlineData("builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(password)); context.Database.ExecuteSqlRaw(\"LISTEN x\");")]
    [InlineData(
        "builder.Services.AddDbContext<Shop>((s, o) => { if (password == \"\") o.UseNpgsql(password); else o.UseHAPostgres(s); }); "
            + "context.Database.ExecuteSqlRaw(\"LISTEN x\");"
    )]
    [InlineData("Console.WriteLine(\"LISTEN x\"); string sql = \"LISTEN x\";")]
    [InlineData(Listener)]
    [InlineData("builder.Services.AddNpgsqlDataSource(" + Pool + "); NpgsqlDataSource.Create(password);" + Listener)]
    public void Where_a_connection_leads_past_the_pool_or_nobody_knows_where_it_is_silent(string code) =>
        Assert.Empty(Application.Check(code));

    [Fact]
    public void Of_two_clusters_with_different_modes_only_a_named_one_is_known()
    {
        string[] clusters = [.. Application.Cluster("orders", "transaction"), .. Application.Cluster("stock", "session")];

        Assert.Empty(Application.Check(["HAPostgresDataSource shop = null!; shop.Pool.CreateCommand(\"LISTEN x\");"], clusters));
        foreach ((string name, int findings) in new[] { ("Orders", 1), ("Stock", 0) })
            Assert.Equal(
                findings,
                Application
                    .Check(
                        [
                            $"new NpgsqlConnection({name}.Endpoints.Pool.UnverifiedConnectionString(\"a\", \"b\", \"\")).Execute(\"LISTEN "
                                + "x\");",
                        ],
                        clusters
                    )
                    .Length
            );
    }

    [Fact]
    public void Without_the_class_of_a_cluster_the_mode_is_not_known() =>
        Assert.Empty(
            Application.Check(["HAPostgresDataSource shop = null!; shop.Pool.CreateCommand(\"LISTEN x\");"], ["namespace Acme { }"])
        );
}
