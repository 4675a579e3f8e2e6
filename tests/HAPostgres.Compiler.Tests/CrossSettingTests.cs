using Xunit;

namespace HAPostgres;

/// <summary>
/// Settings that have to fit each other, the image, the kernel or Docker: the last value that passes, and the first that does not.
/// </summary>
public class CrossSettingTests
{
    /// <summary>A rule, parameters that just keep it, and parameters that just break it.</summary>
    public static TheoryData<string, string, string> Parameters =>
        new()
        {
            { "HAPG3007", "\"min_wal_size\": \"32MB\", \"max_wal_size\": \"32MB\"", "\"min_wal_size\": \"31MB\"" },
            {
                "HAPG3007",
                "\"max_wal_size\": \"1GB\", \"min_wal_size\": \"1GB\"",
                "\"max_wal_size\": \"1GB\", \"min_wal_size\": \"1025MB\""
            },
            {
                "HAPG3012",
                "\"max_parallel_workers\": 4, \"max_parallel_workers_per_gather\": 4",
                "\"max_parallel_workers\": 4, \"max_parallel_workers_per_gather\": 5"
            },
            { "HAPG3012", "\"max_sync_workers_per_subscription\": 4", "\"max_sync_workers_per_subscription\": 5" },
            { "HAPG3023", "\"autovacuum_naptime\": \"1h\"", "\"autovacuum_naptime\": \"61min\"" },
            { "HAPG3023", "\"autovacuum_vacuum_scale_factor\": 0.9", "\"autovacuum_vacuum_scale_factor\": 20" },
            { "HAPG3069", "\"timezone\": \"europe/berlin\"", "\"timezone\": \"Europe/Berln\"" },
            { "HAPG3069", "\"log_timezone\": \"<+03>-3\"", "\"log_timezone\": \"CEST\"" },
            { "HAPG3069", "\"timezone\": \"EST5EDT\"", "\"timezone\": \"PST\"" },
            { "HAPG3069", "\"lc_messages\": \"C.UTF-8\"", "\"lc_messages\": \"de_DE.UTF-8\"" },
            { "HAPG3069", "\"lc_time\": \"\"", "\"lc_messages\": \"\"" },
            { "HAPG3069", "\"lc_monetary\": \"POSIX\"", "\"lc_monetary\": \"en_UK.utf8\"" },
            { "HAPG3069", "\"lc_monetary\": \"en_GB.UTF-8\"", "\"lc_monetary\": \"en_GB\"" },
            { "HAPG3069", "\"timezone_abbreviations\": \"India\"", "\"timezone_abbreviations\": \"Europe\"" },
            { "HAPG3069", "\"default_table_access_method\": \"heap\"", "\"default_table_access_method\": \"columnar\"" },
            { "HAPG3070", "\"default_text_search_config\": \"german\"", "\"default_text_search_config\": \"deutsch\"" },
            { "HAPG3070", "\"default_tablespace\": \"\"", "\"default_tablespace\": \"fast\"" },
            { "HAPG3070", "\"temp_tablespaces\": \"pg_default\"", "\"temp_tablespaces\": \"scratch\"" },
            { "HAPG3071", "\"max_stack_depth\": \"7680kB\"", "\"max_stack_depth\": \"7681kB\"" },
            { "HAPG3072", "\"log_statement_stats\": \"on\"", "\"log_statement_stats\": \"on\", \"log_parser_stats\": true" },
            {
                "HAPG3073",
                "\"lock_timeout\": \"9s\", \"statement_timeout\": \"10s\"",
                "\"lock_timeout\": \"10s\", \"statement_timeout\": \"10s\""
            },
            {
                "HAPG3073",
                "\"deadlock_timeout\": \"1s\", \"lock_timeout\": \"2s\"",
                "\"deadlock_timeout\": \"2s\", \"lock_timeout\": \"2s\""
            },
            {
                "HAPG3073",
                "\"idle_in_transaction_session_timeout\": \"1min\", \"transaction_timeout\": \"2min\"",
                "\"idle_in_transaction_session_timeout\": \"3min\", \"transaction_timeout\": \"2min\""
            },
            { "HAPG3073", "\"statement_timeout\": \"24d\"", "\"statement_timeout\": \"577h\"" },
            { "HAPG3074", "\"vacuum_freeze_min_age\": 100000000", "\"vacuum_freeze_min_age\": 100000001" },
            { "HAPG3074", "\"vacuum_failsafe_age\": 210000000", "\"vacuum_failsafe_age\": 209999999" },
            { "HAPG3074", "\"vacuum_buffer_usage_limit\": \"80MB\"", "\"vacuum_buffer_usage_limit\": \"81MB\"" },
            { "HAPG3075", "\"post_auth_delay\": 0", "\"post_auth_delay\": 1" },
            { "HAPG3076", "\"wal_sender_timeout\": 15000", "\"wal_sender_timeout\": 60" },
            { "HAPG3077", "\"random_page_cost\": 1", "\"random_page_cost\": 0.9" },
            { "HAPG3077", "\"enable_material\": \"off\"", "\"enable_seqscan\": \"off\"" },
            { "HAPG3077", "\"effective_cache_size\": \"640MB\"", "\"effective_cache_size\": \"639MB\"" },
            {
                "HAPG3078",
                "\"archive_mode\": \"on\", \"archive_command\": \"cp %p /var/lib/postgresql/wal/%f\"",
                "\"archive_mode\": \"on\", \"archive_command\": \"cp %p /archive/%f\""
            },
            {
                "HAPG3078",
                "\"archive_mode\": \"on\", \"archive_command\": \"/bin/true\"",
                "\"archive_mode\": \"on\", \"archive_command\": \"wal-g wal-push %p\""
            },
            {
                "HAPG3078",
                "\"archive_mode\": \"on\", \"archive_command\": \"/var/lib/postgresql/copy.sh %p\"",
                "\"archive_mode\": \"on\", \"archive_command\": \"/var/lib/postgresql/copy.sh\""
            },
            { "HAPG3079", "\"superuser_reserved_connections\": 2", "\"superuser_reserved_connections\": 1" },
            { "HAPG3080", "\"wal_receiver_status_interval\": 1", "\"wal_receiver_status_interval\": 0" },
        };

    /// <summary>A rule, a section of a manifest that just keeps it, and one that just breaks it.</summary>
    public static TheoryData<string, string, string> Sections =>
        new()
        {
            { "HAPG1032", """ "networks": { "application": "host-net" } """, """ "networks": { "application": "host" } """ },
            { "HAPG2016", Slot("wal2json"), Slot("wal2mongo") },
            { "HAPG3043", Extension(17, "vector"), Extension(15, "vector") },
            { "HAPG3043", Samples.Pgdg + Extension(18, "postgis"), Samples.Pgdg + Extension(18, "postgix") },
            { "HAPG2016", Decoding("pgoutput, wal2json"), Decoding("pgoutput") },
            { "HAPG3011", Senders(6), Senders(5) },
            {
                "HAPG4006",
                """ "pgbouncer": { "defaultPoolSize": 20, "maxUserConnections": 20 } """,
                """ "pgbouncer": { "defaultPoolSize": 20, "maxUserConnections": 19 } """
            },
            { "HAPG4030", """ "pgbouncer": { "serverConnectTimeout": "3s" } """, """ "pgbouncer": { "serverConnectTimeout": "2s" } """ },
            {
                "HAPG4030",
                """ "pgbouncer": { "serverIdleTimeout": "10min", "serverLifetime": "10min" } """,
                """ "pgbouncer": { "serverLifetime": "9min" } """
            },
            {
                "HAPG7031",
                """ "pgbouncer": { "image": "registry:5000/orders/pgbouncer:1" } """,
                """ "pgbouncer": { "image": "edoburu/pgbouncer:1.24" } """
            },
            {
                "HAPG7031",
                """ "patroni": { "image": "registry:5000/hapostgres/patroni:1-pg17" } """,
                """ "patroni": { "image": "registry:5000/hapostgres/patroni:1-pg15" } """
            },
            {
                "HAPG7031",
                """ "haproxy": { "image": "registry:5000/hapostgres/haproxy:1" } """,
                """ "haproxy": { "image": "registry:5000/hapostgres/pgbouncer:1" } """
            },
            { "HAPG7031", """ "patroni": { "image": "registry:5000/postgres:17" } """, """ "patroni": { "image": "postgres:17" } """ },
            {
                "HAPG7031",
                """ "haproxy": { "image": "mirror/haproxy:3" } """,
                """ "haproxy": { "image": "docker.io/library/haproxy:3" } """
            },
            { "HAPG7032", """ "patroni": { "sharedMemory": "512MB" } """, """ "patroni": { "sharedMemory": "3GB" } """ },
            { "HAPG8043", Secrets("a", "b"), Secrets("a", "a") },
            { "HAPG8043", Keys("a", "b"), Keys("a", "a") },
        };

    [Theory]
    [MemberData(nameof(Parameters))]
    public void Parameters_fit_until_they_do_not(string id, string inside, string outside) =>
        Sections_fit_until_they_do_not(id, Of(inside), Of(outside));

    [Theory]
    [MemberData(nameof(Sections))]
    public void Sections_fit_until_they_do_not(string id, string inside, string outside)
    {
        Assert.Empty(Compile(inside).Diagnostics);
        Assert.Equal(id, Assert.Single(Compile(outside).Diagnostics).Rule.Id);
    }

    [Fact]
    public void A_kernel_interface_that_docker_forbids_is_refused_from_18_on() =>
        Assert.Equal(
            "HAPG3071",
            Assert
                .Single(
                    Compile(Samples.Pgdg + """  "postgres": { "version": 18, "parameters": { "io_method": "io_uring" } } """).Diagnostics
                )
                .Rule.Id
        );

    [Fact]
    public void PostgreSQL_is_told_to_allow_the_plugins_of_slots()
    {
        CompilationResult result = Compile($$""" "postgres": { "parameters": { "wal_level": "logical" } }, {{OwnPlugin}} """);
        Assert.Empty(result.Diagnostics);
        Assert.Equal("pgoutput, test_decoding, wal2json", result.Topology!.Postgres.FindParameter("output_plugin_libraries")?.Value);
    }

    [Theory]
    [InlineData("\"timezone\": \"Moon/Tycho\"")]
    [InlineData("\"lc_messages\": \"de_DE.UTF-8\"")]
    [InlineData("\"shared_preload_libraries\": \"wal2json\"")]
    public void An_image_of_the_users_own_is_not_judged(string parameter) =>
        Assert.Empty(
            Compile(
                $$"""  "patroni": { "image": "registry:5000/orders/patroni:1" }, "postgres": { "parameters": { {{parameter}} } } """
            ).Diagnostics
        );

    [Theory, InlineData(15), InlineData(17), InlineData(18)]
    public void Every_image_has_the_earlier_names_of_time_zones(int version) =>
        Assert.Empty(
            Compile(
                Samples.Pgdg + $$"""  "postgres": { "version": {{version}}, "parameters": { "timezone": "US/Eastern" } } """
            ).Diagnostics
        );

    [Theory]
    [InlineData(""" "parameters": { "lc_time": "de_DE.UTF-8" } """, true)]
    [InlineData(""" "parameters": { "lc_time": "en_US.UTF-8" } """, false)]
    [InlineData(""" "databases": [{ "name": "app", "locale": "en_US.UTF-8" }] """, true)]
    [InlineData(""" "databases": [{ "name": "app", "locale": "sv_SE.utf8" }] """, true)]
    [InlineData(""" "databases": [{ "name": "app", "locale": "C.UTF-8" }] """, false)]
    [InlineData(""" "databases": [{ "name": "app", "localeProvider": "icu", "locale": "de-DE" }] """, false)]
    public void The_image_gets_Debians_locales_where_one_is_named(string settings, bool gets)
    {
        CompilationResult result = Compile($$""" "postgres": { {{settings}} } """);

        Assert.Empty(result.Diagnostics);
        Assert.Equal(gets ? ["locales-all"] : Array.Empty<string>(), result.Topology!.Patroni.Packages);
    }

    [Theory, InlineData("de-DE"), InlineData("de_DE"), InlineData("de_DE.ISO-8859-1")]
    public void A_locale_in_another_spelling_gets_a_proposal(string locale) =>
        Assert.Contains(
            "\"de_DE.UTF-8\"?",
            Assert.Single(Compile($$""" "postgres": { "databases": [{ "name": "app", "locale": "{{locale}}" }] } """).Diagnostics).Message,
            StringComparison.Ordinal
        );

    private static string Of(string parameters) => $$""" "postgres": { "parameters": { {{parameters}} } } """;

    private static string Extension(int version, string name) =>
        $$""" "postgres": { "version": {{version}}, "databases": [{ "name": "app", "extensions": ["{{name}}"] }] } """;

    private static string Slot(string plugin) =>
        $$""" "postgres": { "parameters": { "wal_level": "logical" } }, "patroni": { "slots": [{ "name": "x", "database": "app", "plugin": "{{plugin}}" }] } """;

    /// <summary>In an image that has the plugin.</summary>
    private static string Decoding(string allowed) =>
        $$""" "postgres": { "parameters": { "wal_level": "logical", "output_plugin_libraries": "{{allowed}}" } }, {{OwnPlugin}} """;

    private const string OwnPlugin = """
        "patroni": { "image": "registry:5000/orders/patroni:1", "slots": [{ "name": "x", "database": "app", "plugin": "wal2json" }] }
        """;

    private static string Senders(int senders) =>
        $$""" "postgres": { "parameters": { "max_wal_senders": {{senders}} } }, "patroni": { "slots": ["x", "y"] } """;

    private static string Secrets(string superuser, string app) =>
        $$""" "secrets": { "names": { "superuser_password": "{{superuser}}", "role_app_password": "{{app}}" } } """;

    private static string Keys(string postgresql, string haproxy) =>
        $$""" "secrets": { "names": { "postgresql.key": "{{postgresql}}", "haproxy.key": "{{haproxy}}" } } """;

    private static CompilationResult Compile(string section) =>
        Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{section}}, {{Samples.NoBackup}} }""");
}
