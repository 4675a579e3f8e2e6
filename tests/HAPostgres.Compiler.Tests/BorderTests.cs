using Xunit;

namespace HAPostgres;

/// <summary>Where a rule begins: what is just inside is left in peace, and what is just outside is reported once.</summary>
public class BorderTests
{
    /// <summary>A rule, sections of a manifest that just keep it, and sections that just break it.</summary>
    public static TheoryData<string, string, string> Borders =>
        new()
        {
            {
                "HAPG2007",
                """ "patroni": { "members": ["a", "c"], "synchronousModeStrict": true } """,
                """ "patroni": { "members": ["a", "c"] } """
            },
            {
                "HAPG2007",
                """ "patroni": { "members": ["a", "b"], "synchronousMode": "on" }, "objectives": { "dataLoss": "some" } """,
                """ "patroni": { "members": ["b", "c"], "synchronousMode": "on" } """
            },
            { "HAPG2043", Silence("1s"), Silence("999ms") },
            { "HAPG2043", Silence("0s"), Silence("1ms") },
            { "HAPG2043", Silence("19999ms"), Silence("20s") },
            { "HAPG2009", Asynchronous("on"), Asynchronous("remote_apply") },
            { "HAPG2009", Asynchronous("local"), Asynchronous("remote_write") },
            { "HAPG2009", Synchronous("remote_write"), Synchronous("local") },
            { "HAPG2009", Synchronous("remote_apply"), Synchronous("OFF") },
            { "HAPG2002", Third(""" "failoverPriority": 0 """), Third(""" "noSync": true """, """, "synchronousNodeCount": 2""") },
            { "HAPG2007", Third(""" "noLoadBalance": true """), Third(""" "noSync": true """) },
            { "HAPG2007", Third(""" "failoverPriority": 0, "noFailover": true """), Third(""" "replicateFrom": "patroni-b" """) },
            {
                "HAPG2004",
                Third(""" "failoverPriority": 0 """),
                """ "patroni": { "members": ["a", { "host": "b", "failoverPriority": 0 }, { "host": "c", "noFailover": true }] } """
            },
            {
                "HAPG2010",
                Third(""" "noFailover": true, "failoverPriority": 0 """),
                Third(""" "noFailover": true, "failoverPriority": 1 """)
            },
            { "HAPG2013", Asynchronously("patroni-b"), Asynchronously("patroni-c") },
            {
                "HAPG2013",
                Asynchronously("patroni-a"),
                """ "patroni": { "synchronousMode": "off", "members": ["a", { "host": "b", "replicateFrom": "patroni-c" }, { "host": "c", "replicateFrom": "patroni-b" }] }, "objectives": { "dataLoss": "some" } """
            },
            {
                "HAPG2014",
                """ "patroni": { "synchronousNodeCount": 2 } """,
                """ "patroni": { "synchronousMode": "off", "synchronousNodeCount": 2 }, "objectives": { "dataLoss": "some" } """
            },
            {
                "HAPG2014",
                """ "patroni": { "synchronousMode": "off", "maximumLagOnFailover": "2MB" }, "objectives": { "dataLoss": "some" } """,
                """ "patroni": { "synchronousMode": "quorum", "maximumLagOnFailover": "2MB" } """
            },
            {
                "HAPG2014",
                Samples.Pgdg
                    + """ "postgres": { "version": 18 }, "patroni": { "members": ["a", "b", { "host": "c", "syncPriority": 2 }] } """,
                Samples.Pgdg
                    + """ "postgres": { "version": 18 }, "patroni": { "synchronousMode": "quorum", "members": ["a", "b", { "host": "c", "syncPriority": 2 }] } """
            },
            { "HAPG2015", """ "patroni": { "slots": ["x", "y"] } """, """ "patroni": { "slots": ["x", "x"] } """ },
            { "HAPG2015", """ "patroni": { "slots": ["patroni"] } """, """ "patroni": { "slots": ["patroni_x"] } """ },
            { "HAPG2016", """ "patroni": { "slots": ["x"] } """, """ "patroni": { "slots": [{ "name": "x", "plugin": "wal2json" }] } """ },
            {
                "HAPG3011",
                """ "patroni": { "slots": ["x"] }, "postgres": { "parameters": { "max_replication_slots": 4 } } """,
                """ "patroni": { "slots": ["x", "y", "z"] }, "postgres": { "parameters": { "max_replication_slots": 4 } } """
            },
            {
                "HAPG4010",
                """ "pgbouncer": { "maxConnectionsPerSource": 9999 } """,
                """ "pgbouncer": { "maxConnectionsPerSource": 10000 } """
            },
            { "HAPG5001", Proxied(49), Proxied(48) },
            { "HAPG5004", """ "haproxy": { "checkInterval": "667ms" } """, """ "haproxy": { "checkInterval": "666ms" } """ },
            {
                "HAPG5004",
                """ "haproxy": { "checkInterval": "1s", "fall": 2 } """,
                """ "haproxy": { "checkInterval": "999ms", "fall": 2 } """
            },
            { "HAPG5007", """ "haproxy": { "maxDirectConnections": 169 } """, """ "haproxy": { "maxDirectConnections": 170 } """ },
            {
                "HAPG5007",
                """ "haproxy": { "maxDirectConnections": 35, "maxConnections": 140 } """,
                """ "haproxy": { "maxDirectConnections": 35, "maxConnections": 139 } """
            },
            { "HAPG5008", """ "haproxy": { "maxConnectionsPerSource": 168 } """, """ "haproxy": { "maxConnectionsPerSource": 169 } """ },
            { "HAPG6004", Etcd("registry:5000/etcd:v3.5.3"), Etcd("registry:5000/etcd:v3.5.2") },
            { "HAPG6004", Etcd("etcd:3.4.0"), Etcd("etcd:3.3.27") },
            { "HAPG6004", Etcd("etcd:3.6.0"), Etcd("etcd:3.5.0-debian-11-r3") },
            { "HAPG6004", Etcd("host.3.5.1.example:5000/etcd:stable"), Etcd("host:5000/etcd:2.3.8") },
            { "HAPG6006", """ "etcd": { "electionTimeout": "2500ms" } """, """ "etcd": { "electionTimeout": "2501ms" } """ },
            {
                "HAPG1012",
                """ "networks": { "application": "x", "internal": "y" } """,
                """ "networks": { "backend": "patroni-internal" } """
            },
            // 6 containers, as many beside them, 3 hosts and 3 that every network keeps.
            { "HAPG1014", Subnet("internal", "10.9.0.0/27"), Subnet("internal", "10.9.0.0/28") },
            { "HAPG1014", Subnet("backend", "10.9.8.0/21"), Subnet("backend", "10.9.9.0/21") },
            { "HAPG1015", Subnets("10.9.0.0/25", "10.9.0.128/25"), Subnets("10.9.0.0/24", "10.9.0.128/25") },
            { "HAPG7006", Memory("effective_cache_size", "18022MB"), Memory("effective_cache_size", "18023MB") },
            { "HAPG7007", Memory("shared_buffers", "7208MB"), Memory("shared_buffers", "7209MB") },
            {
                "HAPG2041",
                """ "patroni": { "members": ["a", "b", { "host": "c", "noFailover": true }] } """,
                """
                    "patroni": {
                      "members": ["a", { "host": "b", "noSync": true }, { "host": "c", "noFailover": true }], "synchronousModeStrict": true
                    }
                    """
            },
            {
                "HAPG2042",
                """ "patroni": { "synchronousMode": "on", "maximumLagOnSyncnode": "1MB" } """,
                """ "patroni": { "synchronousMode": "on", "maximumLagOnSyncnode": "1023kB" } """
            },
            { "HAPG5011", """ "haproxy": { "maxConnectionsPerSource": 8 } """, """ "haproxy": { "maxConnectionsPerSource": 7 } """ },
            { "HAPG7041", Clients(14051), Clients(14052) },
            { "HAPG7041", Limited("etcd", "64MB"), Limited("etcd", "63MB") },
            { "HAPG7041", Limited("pgbouncer", "27MB"), Limited("pgbouncer", "26MB") },
            { "HAPG7041", Limited("haproxy", "24MB"), Limited("haproxy", "23MB") },
            { "HAPG3006", Parameters("\"max_connections\": 1100"), Parameters("\"max_connections\": 1500") },
            { "HAPG3083", Parameters("\"min_dynamic_shared_memory\": \"640MB\""), Parameters("\"min_dynamic_shared_memory\": \"641MB\"") },
            { "HAPG3084", Parameters("\"deadlock_timeout\": \"60s\""), Parameters("\"deadlock_timeout\": \"61s\"") },
            { "HAPG3084", Parameters("\"deadlock_timeout\": \"10ms\""), Parameters("\"DEADLOCK_TIMEOUT\": \"9ms\"") },
            { "HAPG3084", Parameters("\"commit_delay\": 10000"), Parameters("\"commit_delay\": 11000") },
            { "HAPG3084", Parameters("\"authentication_timeout\": \"3s\""), Parameters("\"authentication_timeout\": \"2s\"") },
            { "HAPG3084", Parameters("\"authentication_timeout\": \"5min\""), Parameters("\"authentication_timeout\": \"6min\"") },
            { "HAPG3084", Parameters("\"tcp_user_timeout\": 0"), Parameters("\"tcp_user_timeout\": \"4s\"") },
            { "HAPG3084", Parameters("\"checkpoint_timeout\": \"1min\""), Parameters("\"checkpoint_timeout\": \"59s\"") },
            { "HAPG3084", Parameters("\"statement_timeout\": \"1s\""), Parameters("\"statement_timeout\": \"999ms\"") },
            {
                "HAPG3084",
                Parameters("\"idle_in_transaction_session_timeout\": \"1d\""),
                Parameters("\"idle_in_transaction_session_timeout\": \"25h\"")
            },
            {
                "HAPG3088",
                Parameters("\"session_preload_libraries\": \"auto_explain\""),
                Parameters("\"session_preload_libraries\": \"pg_stat_statements\", \"shared_preload_libraries\": \"\"")
            },
            { "HAPG8010", Parameters("\"ssl_ciphers\": \"HIGH:!aNULL:!MD5:+3DES\""), Parameters("\"ssl_ciphers\": \"HIGH:RC4-SHA\"") },
            { "HAPG8010", Parameters("\"ssl_ciphers\": \"EECDH+AESGCM\""), Parameters("\"ssl_ciphers\": \"ECDSA:aNULL+HIGH\"") },
            { "HAPG7046", Image("4.0.7"), Image("16.4") },
            { "HAPG7046", Image("17"), Image("15") },
            { "HAPG7046", Image("2.1-pg17"), Image("2.1-pg16") },
            { "HAPG7046", Image("17.2-3"), Image("18.1-bookworm") },
            { "HAPG3009", Audited("ddl, -READ"), Audited("reads") },
            { "HAPG3009", Audited("ddl", "Notice"), Audited("ddl", "error") },
            { "HAPG3087", BeginsAs("shop"), BeginsAs("postgres") },
            { "HAPG3097", Created("pg_partman"), Created("pg_patrman") },
            { "HAPG3043", Created("pg_tde"), Created("timescaledb-toolkit") },
            { "HAPG3043", Created("plpython3u"), Created("plpython3") },
            {
                "HAPG7041",
                Clients(100),
                """ "etcd": { "resources": { "limits": { "memory": "22MB" }, "reservations": { "memory": "16MB" } } } """
            },
            { "HAPG9011", Stop("60s"), Stop("61s") },
            {
                "HAPG9011",
                """ "patroni": { "primaryStopTimeout": "50s", "stopGracePeriod": "2min" } """,
                """ "patroni": { "primaryStopTimeout": "51s", "stopGracePeriod": "2min" } """
            },
            { "HAPG9011", """ "haproxy": { "connectTimeout": "50s" } """, """ "haproxy": { "connectTimeout": "51s" } """ },
            { "HAPG2042", """ "haproxy": { "replicasMaximumLag": "10GB" } """, """ "haproxy": { "replicasMaximumLag": "11GB" } """ },
            {
                "HAPG2012",
                """ "haproxy": { "replicasFallback": "none" } """,
                """ "patroni": { "members": ["a", "b"], "synchronousModeStrict": true }, "haproxy": { "replicasFallback": "none" } """
            },
            {
                "HAPG2014",
                Samples.Pgdg + """ "postgres": { "version": 18 }, """ + Third(""" "noFailover": true """),
                Samples.Pgdg + """ "postgres": { "version": 18 }, """ + Third(""" "noFailover": true, "syncPriority": 2 """)
            },
            { "HAPG5004", """ "haproxy": { "checkTimeout": "1s" } """, """ "haproxy": { "checkTimeout": "999ms" } """ },
            {
                "HAPG4030",
                """ "pgbouncer": { "serverLifetime": "30s", "serverIdleTimeout": "30s" } """,
                """ "pgbouncer": { "serverLifetime": "29s" } """
            },
            { "HAPG3068", Statements(1_700_000), Statements(6_000_000) },
            { "HAPG3083", Statements(1_700_000), Statements(1_800_000) },
            { "HAPG3082", Extension("pg_repack"), Extension("repmgr") },
            { "HAPG3082", Extension("pg_net"), Unloaded("pg_net") },
            { "HAPG3044", Extension("pg_tle"), Unloaded("pg_tle") },
            { "HAPG7043", Processors("etcd", "0.1"), Processors("etcd", "0.09") },
            { "HAPG7043", Processors("patroni", "0.2"), Processors("patroni", "0.19") },
            { "HAPG7043", Processors("pgbouncer", "0.1"), Processors("pgbouncer", "0.09") },
            { "HAPG7043", Processors("haproxy", "0.1"), Processors("haproxy", "0.09") },
            { "HAPG7045", """ "logging": { "maxSize": "5MB", "maxFiles": 1 } """, """ "logging": { "maxSize": "2MB", "maxFiles": 2 } """ },
            { "HAPG3081", Preloaded("citus, pg_stat_statements"), Preloaded("pg_stat_statements, citus") },
            { "HAPG3081", Preloaded("pg_stat_statements, pg_stat_kcache"), Preloaded("pg_stat_kcache") },
            { "HAPG3082", Preloaded("pg_cron\", \"cron.database_name\": \"app"), Preloaded("pg_cron\", \"cron.database_name\": \"x") },
            { "HAPG3082", Preloaded("pg_cron"), Preloaded("repmgr") },
            { "HAPG3082", Preloaded("pg_partman_bgw\", \"pg_partman_bgw.dbname\": \"app"), Preloaded("pg_partman_bgw") },
            {
                "HAPG3082",
                Preloaded("pglogical\", \"wal_level\": \"logical\", \"max_worker_processes\": \"3"),
                Preloaded("pglogical\", \"wal_level\": \"logical\", \"max_worker_processes\": \"2")
            },
            { "HAPG3082", Jobs(3, 2), Jobs(3, 3) },
            { "HAPG3035", Preloaded("pg_cron"), Preloaded("pgcron") },
            { "HAPG3035", Preloaded("postgis-3"), Preloaded("postgis") },
            { "HAPG3043", Extension("vector"), Extension("pgvector") },
            { "HAPG3043", Extension("pg_partman"), Extension("pgpartman") },
            { "HAPG3043", Extension("of_our_own"), Extension("postgresql-17-of-our-own") },
            { "HAPG3082", Extension("pg_stat_statements"), Extension("pgaudit") },
            { "HAPG7008", """ "patroni": { "dataDirectory": "/tmpfs/x" } """, """ "patroni": { "dataDirectory": "/tmp" } """ },
            {
                "HAPG7008",
                """ "patroni": { "dataDirectory": "/var/lib/docker-data" } """,
                """ "patroni": { "dataDirectory": "/var/lib/docker/volumes" } """
            },
            { "HAPG7021", OfMemberA("/data/a"), OfMemberA("/data") },
            { "HAPG7021", OfMemberA("/var/lib/pg"), OfMemberA("/var/lib") },
            { "HAPG7021", OfMemberA("/srv/a"), OfMemberA("/srv") },
            { "HAPG7021", OfMemberA("/home/kim/pg"), OfMemberA("/home") },
            { "HAPG7021", OfMemberA("/home/kim/pg"), OfMemberA("/home/kim") },
            { "HAPG7021", OfMemberA("/rootfs/pg"), OfMemberA("/root/pg") },
            { "HAPG7021", """ "patroni": { "dataDirectory": "/data" } """, """ "patroni": { "dataDirectory": "/home" } """ },
            { "HAPG7008", """ "patroni": { "dataDirectory": "/srv/..data" } """, """ "patroni": { "dataDirectory": "/srv/../data" } """ },
        };

    private static string OfMemberA(string directory) =>
        $$""" "patroni": { "members": [{ "host": "a", "dataDirectory": "{{directory}}" }, "b", "c"] } """;

    [Theory]
    [MemberData(nameof(Borders))]
    public void A_rule_begins_where_it_says(string id, string inside, string outside)
    {
        Assert.Empty(Compile(inside).Diagnostics);
        Assert.Equal(id, Assert.Single(Compile(outside).Diagnostics).Rule.Id);
    }

    [Theory]
    [InlineData("5000ms", "HAPG6006")]
    [InlineData("5001ms", "HAPG6005")]
    public void An_election_is_too_long_for_the_retries_before_it_is_for_the_lock(string timeout, string id) =>
        Assert.Equal(id, Assert.Single(Compile($$""" "etcd": { "electionTimeout": "{{timeout}}" } """).Diagnostics).Rule.Id);

    [Fact]
    public void A_members_own_directory_is_reported_where_it_stands() =>
        Assert.Equal(
            [2, 4],
            Compile(
                "\n\"patroni\": { \"members\": [{ \"host\": \"a\", \"dataDirectory\": \"/run/a\" },\n\"b\",\n{ \"host\": \"c\", "
                    + "\"dataDirectory\": \"/run/c\" }] }"
            )
                .Diagnostics.Select(static d => d.Location.Start.Line + 1)
        );

    private static string Silence(string time) => $$""" "patroni": { "leaderSilenceTimeout": "{{time}}" } """;

    private static string Asynchronous(string commit) =>
        $$""" "patroni": { "synchronousMode": "off" }, "objectives": { "dataLoss": "some" }, "postgres": { "parameters": { "synchronous_commit": "{{commit}}" } } """;

    private static string Synchronous(string commit) =>
        $$""" "patroni": { "synchronousMode": "on" }, "objectives": { "dataLoss": "some" }, "postgres": { "parameters": { "synchronous_commit": "{{commit}}" } } """;

    private static string Third(string tags, string more = "") =>
        $$""" "patroni": { "members": ["a", "b", { "host": "c", {{tags}} }]{{more}} } """;

    private static string Asynchronously(string source) =>
        Third($$""" "replicateFrom": "{{source}}" """, """, "synchronousMode": "off" """) + """, "objectives": { "dataLoss": "some" } """;

    private static string Proxied(int connections) =>
        $$""" "pgbouncer": { "defaultPoolSize": 20, "readPools": true }, "haproxy": { "maxConnections": {{connections}} } """;

    private static string Clients(int count) =>
        $$""" "pgbouncer": { "maxClientConnections": {{count}}, "resources": { "limits": { "memory": "256MB" } } } """;

    private static string Limited(string service, string memory) =>
        $$""" "{{service}}": { "resources": { "limits": { "memory": "{{memory}}" }, "reservations": { "memory": "16MB" } } } """;

    private static string Parameters(string parameters) => $$""" "postgres": { "parameters": { {{parameters}} } } """;

    private static string Image(string tag) => $$""" "patroni": { "image": "registry:5000/databases/patroni:{{tag}}" } """;

    private static string Audited(string classes, string level = "log") =>
        $$""" {{Image("17.2")}}, {{Parameters($"\"shared_preload_libraries\": \"pgaudit\", \"pgaudit.log\": \"{classes}\", \"pgaudit.log_level\": \"{level}\"")}} """;

    private static string BeginsAs(string role) =>
        $$"""
            "postgres": {
              "roles": [{ "name": "app", "memberOf": ["shop"], "settings": { "role": "{{role}}" } }, { "name": "shop", "login": false }]
            }
            """;

    private static string Created(string extension) =>
        $$""" {{Image("17.2")}}, "postgres": { "databases": [{ "name": "app", "extensions": ["{{extension}}"] }] } """;

    private static string Stop(string time) =>
        $$""" "patroni": { "primaryStopTimeout": "{{time}}", "stopGracePeriod": "2min" }, "objectives": { "recoveryTime": "60s" } """;

    private static string Preloaded(string libraries) =>
        $$""" "patroni": { "image": "x/y:1" }, "postgres": { "parameters": { "shared_preload_libraries": "{{libraries}}" } } """;

    private static string Extension(string name) =>
        $$""" "patroni": { "image": "x/y:1" }, "postgres": { "databases": [{ "name": "app", "extensions": ["{{name}}"] }] } """;

    private static string Unloaded(string extension) =>
        $$""" "patroni": { "image": "x/y:1" }, "postgres": { "databases": [{ "name": "app", "extensions": ["{{extension}}"] }], "parameters": { "shared_preload_libraries": "" } } """;

    /// <summary>Of 8 workers, with one for the launcher of each library and PostgreSQL's own.</summary>
    private static string Jobs(int jobs, int workers) =>
        Preloaded(
            "pg_cron, timescaledb\", \"cron.use_background_workers\": \"on\", \"cron.max_running_jobs\": \""
                + jobs
                + "\", \"timescaledb.max_background_workers\": \""
                + workers
        );

    /// <summary>At 385 bytes each, beside 640MB of shared_buffers in a limit of 2560MB.</summary>
    private static string Statements(int count) =>
        $$""" "postgres": { "parameters": { "shared_preload_libraries": "pg_stat_statements", "pg_stat_statements.max": {{count}} } } """;

    private static string Processors(string service, string count) =>
        $$""" "{{service}}": { "resources": { "limits": { "cpus": {{count}} } } } """;

    private static string Etcd(string image) => $$""" "etcd": { "image": "{{image}}" } """;

    private static string Subnet(string network, string subnet) => $$""" "networks": { "{{network}}": { "subnet": "{{subnet}}" } } """;

    private static string Subnets(string application, string internalOne) =>
        $$""" "networks": { "application": { "subnet": "{{application}}" }, "internal": { "subnet": "{{internalOne}}" } } """;

    private static string Memory(string parameter, string value) =>
        $$""" "patroni": { "resources": { "limits": { "memory": "16GB" } } }, "postgres": { "parameters": { "{{parameter}}": "{{value}}" } } """;

    private static CompilationResult Compile(string section) =>
        Samples.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], {{section}}, {{Samples.NoBackup}} }""");
}
