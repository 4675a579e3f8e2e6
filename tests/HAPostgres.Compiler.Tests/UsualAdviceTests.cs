using Xunit;

namespace HAPostgres;

/// <summary>What PostgreSQL's usual advice and the samples of its tools recommend compiles without a word.</summary>
public class UsualAdviceTests
{
    /// <summary>
    /// PGTune's formulas: a quarter of the machine's memory for shared_buffers, three quarters for effective_cache_size, and the rest of
    /// it for sorts.
    /// </summary>
    [Theory]
    [InlineData(2, 200, 128)]
    [InlineData(8, 300, 512)]
    [InlineData(16, 40, 2048)]
    [InlineData(64, 200, 2048)]
    [InlineData(128, 100, 2048)]
    public void Sizes_for_the_whole_machine(int gigabytes, int connections, int maintenance)
    {
        int work = gigabytes * 1024 * 1024 * 3 / 4 / (connections * 3);
        AssertSilent(
            $$"""
            "hosts": [{ "name": "a", "memory": "{{gigabytes}}GB" }, { "name": "b", "memory": "{{gigabytes}}GB" }, { "name": "c", "memory": "{{gigabytes}}GB" }],
            "postgres": { "parameters": { "max_connections": {{connections}}, "shared_buffers": "{{gigabytes * 256}}MB",
              "effective_cache_size": "{{gigabytes * 768}}MB", "maintenance_work_mem": "{{maintenance}}MB", "work_mem": "{{work}}kB" } }
            """
        );
    }

    [Theory]
    [InlineData("\"patroni\": { \"ttl\": \"30s\", \"loopWait\": \"10s\", \"retryTimeout\": \"10s\", \"maximumLagOnFailover\": \"1MB\" }")]
    [InlineData(
        "\"haproxy\": { \"maxConnections\": 100, \"connectTimeout\": \"4s\", \"checkTimeout\": \"5s\", \"checkInterval\": \"3s\", "
            + "\"rise\": 2 }"
    )]
    [InlineData("\"pgbouncer\": { \"maxDatabaseConnections\": 10 }")]
    [InlineData("\"postgres\": { \"parameters\": { \"max_connections\": 40 } }")]
    [InlineData("\"postgres\": { \"databases\": [\"a\", \"b\", \"c\", \"d\"], \"parameters\": { \"max_connections\": 100 } }")]
    [InlineData("\"postgres\": { \"parameters\": { \"wal_sender_timeout\": \"60s\", \"idle_in_transaction_session_timeout\": \"1d\" } }")]
    [InlineData(
        "\"postgres\": { \"parameters\": { \"track_activity_query_size\": 4096, \"work_mem\": 16384, \"archive_mode\": \"on\", "
            + "\"archive_command\": \"cd .\" } }"
    )]
    public void Samples_of_the_tools(string section) => AssertSilent($"\"hosts\": [\"a\", \"b\", \"c\"], {section}");

    /// <summary>Defaults that are written out, the system's locale, and log files that nobody writes.</summary>
    [Fact]
    public void A_postgresql_conf_as_initdb_and_packages_leave_it()
    {
        CompilationResult result = Compile(
            """
            "hosts": ["a", "b", "c"],
            "postgres": { "parameters": {
              "lc_messages": "en_US.utf8", "lc_monetary": "en_US.UTF-8", "lc_numeric": "en_US.utf8", "lc_time": "en_US",
              "wal_keep_size": 0, "max_wal_senders": 3, "max_replication_slots": 3, "tcp_keepalives_idle": 0, "checkpoint_warning": "5min",
              "logging_collector": "off", "log_directory": "pg_log", "log_filename": "postgresql-%a.log", "log_rotation_age": "1d",
              "log_rotation_size": "100MB", "log_truncate_on_rotation": "on", "log_file_mode": "0640" } }
            """
        );

        Assert.Empty(result.Diagnostics);
        Assert.Equal("C.UTF-8", result.Topology!.Postgres.FindParameter("lc_time")!.Value);
        Assert.Equal("30", result.Topology.Postgres.FindParameter("tcp_keepalives_idle")!.Value);
    }

    /// <summary>
    /// Tuners and applications reckon with sessions that do not all sort, and workers that seldom have so many dead rows.
    /// </summary>
    [Theory]
    [InlineData(
        "8GB",
        "\"shared_buffers\": \"2GB\", \"maintenance_work_mem\": \"1GB\", \"autovacuum_max_workers\": 10, \"work_mem\": \"26214kB\""
    )]
    [InlineData("8GB", "\"max_connections\": 200, \"work_mem\": \"64MB\", \"temp_buffers\": \"32MB\", \"shared_buffers\": \"1GB\"")]
    [InlineData("32GB", "\"max_connections\": 1000, \"work_mem\": \"64MB\", \"maintenance_work_mem\": \"512MB\"")]
    public void Memory_that_is_never_all_in_use(string host, string parameters) =>
        AssertSilent(
            $$"""
            "hosts": [{ "name": "a", "memory": "{{host}}" }, { "name": "b", "memory": "{{host}}" }, { "name": "c", "memory": "{{host}}" }],
            "postgres": { "parameters": { {{parameters}} } }
            """
        );

    [Fact]
    public void Commits_that_do_not_wait_where_the_manifest_allows_their_loss() =>
        AssertSilent(
            """
            "hosts": ["a", "b", "c"], "objectives": { "dataLoss": "some" }, "postgres": { "parameters": { "synchronous_commit": "off" } }
            """
        );

    [Theory]
    [InlineData("\"hostssl app app all scram-sha-256\", \"host all all 0.0.0.0/0 reject\", \"host all all ::/0 reject\"")]
    [InlineData("\"host all all samenet md5\", \"hostssl all all all cert\"")]
    [InlineData("\"host shop app 172.16.0.0/12 md5\", \"host shop app 10.0.0.0/8 scram-sha-256\"")]
    [InlineData("\"host all postgres 127.0.0.1/32 trust\", \"host shop postgres 127.0.0.1/32 md5\"")]
    public void A_pg_hba_file_that_names_who_may_log_in(string lines) =>
        AssertSilent($$""" "hosts": ["a", "b", "c"], "postgres": { "version": 15, "hba": [{{lines}}] } """);

    [Theory]
    [InlineData("HAPG3002", "\"logging_collector\": \"on\", \"log_destination\": \"csvlog\", \"log_directory\": \"/var/log/postgresql\"")]
    [InlineData("HAPG3002", "\"hba_file\": \"/etc/pg_hba.conf\", \"ident_file\": \"/etc/pg_ident.conf\", \"ssl_cert_file\": \"/etc/x\"")]
    [InlineData("HAPG3034", "\"auto_explain.log_min_duration\": \"1s\", \"auto_explain.log_analyze\": \"on\"")]
    [InlineData("HAPG3069", "\"lc_messages\": \"de_DE.UTF-8\", \"lc_monetary\": \"de_DE.UTF-8\", \"lc_time\": \"de_DE.UTF-8\"")]
    public void A_pasted_block_is_one_mistake(string id, string parameters) =>
        Assert.Equal(
            id,
            Assert.Single(Compile($$""" "hosts": ["a", "b", "c"], "postgres": { "parameters": { {{parameters}} } } """).Diagnostics).Rule.Id
        );

    [Theory]
    [InlineData("HAPG3047", "\"host all all 10.0.0.0/8 md5\", \"host all all 0.0.0.0/0 reject\", \"host all all ::/0 reject\"")]
    [InlineData("HAPG3047", "\"hostssl shop app all scram-sha-256\", \"host all all all reject\"")]
    [InlineData("HAPG3046", "\"hostssl all postgres db1 cert\", \"hostssl all postgres db2 cert\"")]
    [InlineData("HAPG8022", "\"host all app 0.0.0.0/0 scram-sha-256\", \"host all app ::/0 scram-sha-256\"")]
    public void A_pair_of_lines_is_one_mistake(string id, string lines) =>
        Assert.Equal(
            id,
            Assert.Single(Compile($$""" "hosts": ["a", "b", "c"], "postgres": { "hba": [{{lines}}] } """).Diagnostics).Rule.Id
        );

    /// <summary>Comments, blank lines, lines for the machine itself, and those that let in whom the cluster lets in anyway.</summary>
    [Fact]
    public void A_pg_hba_file_as_people_paste_it()
    {
        CompilationResult result = Compile(
            """
            "hosts": ["a", "b", "c"],
            "postgres": { "hba": [
              "# TYPE  DATABASE  USER  ADDRESS  METHOD",
              "",
              "local   all             all                       trust",
              "host    all             all       127.0.0.1/32    trust",
              "host    replication     replicator 10.0.0.0/24    md5",
              "host    all             all       0.0.0.0/0       md5   # everybody",
              "hostssl payroll         analyst   samenet         reject"] }
            """
        );

        ManifestDiagnostic found = Assert.Single(result.Diagnostics);
        Assert.Equal(("HAPG3046", 9), (found.Rule.Id, found.Location.Start.Line + 1));
        Assert.DoesNotContain(result.Topology!.Postgres.Hba, static line => line.Length == 0 || line[0] == '#');
    }

    private static void AssertSilent(string sections) => Assert.Empty(Compile(sections).Diagnostics);

    private static CompilationResult Compile(string sections) =>
        Samples.Compile($$"""{ "name": "orders", {{sections}}, {{Samples.NoBackup}} }""");
}
