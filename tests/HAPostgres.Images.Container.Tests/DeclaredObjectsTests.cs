using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Images.Tests;

/// <summary>Roles and databases on a real server, as the first start makes them and as <c>deploy</c> changes them.</summary>
public class DeclaredObjectsTests
{
    private const int Edits = 25;

    [LongFact]
    public async Task After_each_of_many_edits_the_server_is_as_the_manifest_says_and_what_was_made_by_hand_stays()
    {
        Random random = new(20261224);
        ClusterTopology deployed = RandomObjects.Next(random);
        await using ObjectsServer server = await ObjectsServer.Start(deployed);
        await server.Query(
            """
            CREATE ROLE hand LOGIN CONNECTION LIMIT 3 PASSWORD 'by hand';
            CREATE DATABASE hand OWNER hand;
            GRANT CONNECT ON DATABASE hand TO pg_monitor;
            """
        );
        string before = await ByHand(server);
        List<string> done = [];
        Dictionary<string, DatabaseTopology> made = deployed.Postgres.Databases.ToDictionary(static d => d.Name);
        for (int i = 0; i < Edits; i++)
        {
            ClusterTopology edited = RandomObjects.Next(random);
            // It looks again after its statements, and finds nothing left to do.
            done.AddRange((await server.Deploy(edited, deployed)).Select(static s => s.Key.What.Split(' ')[0]));
            deployed = edited;
            // Tables that owners make later are covered, too.
            Assert.Equal("", await server.Query(string.Concat(edited.Postgres.Databases.Select(d => Tables(d, i)))));
            DeclaredObjects there = await server.Look(edited);
            Assert.Empty(there.Steps(edited, []));
            // A database keeps the encoding and locale that it was made with.
            foreach (DatabaseTopology database in edited.Postgres.Databases)
                made.TryAdd(database.Name, database);
            Assert.Equal(
                edited.Postgres.Databases.Sum(d =>
                    Unlike(made[d.Name].Encoding ?? "UTF8", d.Encoding) + Unlike(LocaleOf(made[d.Name]), d.Locale)
                ),
                there.Fixed(edited).Count()
            );
        }
        Assert.Equal(before, await ByHand(server));
        // Every kind of step was taken, except for the objects that every cluster has, because no edit changes them.
        var builtIn = InternalObjects.Of(RandomObjects.All).Concat(ClusterAccess.Of(RandomObjects.All));
        Assert.Equal(
            DeclaredItems
                .Of(RandomObjects.All)
                .ExceptBy(builtIn.Select(static i => i.Key), static i => i.Key)
                .Where(static i => !i.IsFixed)
                .Select(static i => i.Key.What.Split(' ')[0])
                .Where(static w => w != "open")
                .Append(ItemKey.Access)
                .Distinct()
                .Order(),
            done.Distinct().Order()
        );
    }

    [LongFact]
    public async Task Databases_are_made_with_their_encoding_and_locale_and_as_copies()
    {
        const string Databases = """
            "roles": ["app", "other"],
            "databases": [
              { "name": "model", "extensions": ["citext"], "schemas": ["sales"], "localeProvider": "icu", "locale": "de-DE-u-ks-level2-co-phonebk" },
              { "name": "copy", "owner": "other", "template": "model", "extensions": ["citext", "hstore"] },
              { "name": "old", "encoding": "LATIN1" },
              { "name": "sorted", "locale": "C" },
              { "name": "plain" }]
            """;
        const string Look = """
            SELECT datname, pg_encoding_to_char(encoding), datlocprovider, datcollate FROM pg_database WHERE datname !~ '^(template|postgres|hapo)' ORDER BY 1
            """;
        const string Expected = "copy|UTF8|i|C.UTF-8\nmodel|UTF8|i|C.UTF-8\nold|LATIN1|c|C\nplain|UTF8|b|C.UTF-8\nsorted|UTF8|c|C\n";
        ClusterTopology topology = Topology(Databases);
        await using (ObjectsServer server = await ObjectsServer.Start(topology))
        {
            Assert.Equal(Expected, await server.Query(Look));
            Assert.Empty(await server.Deploy(topology));
            Assert.Empty((await server.Look(topology)).Fixed(topology));
            Assert.Equal("Ärger|Zug\n", await server.Query("SELECT min(w), max(w) FROM (VALUES ('Zug'), ('Ärger')) AS t (w)", "copy"));
        }
        await using ObjectsServer later = await ObjectsServer.Start(Topology(""" "databases": ["plain"] """));
        await later.Deploy(topology);
        Assert.Equal(Expected, await later.Query(Look));
        ClusterTopology other = Topology(""" "databases": [{ "name": "plain", "encoding": "LATIN1", "locale": "C" }] """);
        Assert.DoesNotContain(await later.Deploy(other), static s => s.Key.Kind == ItemKey.Database);
        Assert.Equal(
            [
                "the encoding of database plain is UTF8 and cannot be changed to LATIN1",
                "the locale of database plain is builtin C.UTF-8 and cannot be changed to libc C",
            ],
            (await later.Look(other)).Fixed(other).Select(static f => f.What)
        );
    }

    [LongFact]
    public async Task The_server_refuses_the_encodings_locales_and_templates_that_a_rule_does()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Topology(""" "databases": [] """));
        foreach (
            (string settings, string words) in new[]
            {
                (""" "localeProvider": "icu", "locale": "germany" """, "ICU locale \"germany\" has unknown language"),
                (""" "encoding": "SQL_ASCII", "localeProvider": "icu", "locale": "de" """, "is not supported with ICU provider"),
                (""" "encoding": "LATIN1", "locale": "C.UTF-8" """, "encoding \"LATIN1\" does not match locale \"C.UTF-8\""),
                (""" "template": "orders" """, "template database \"orders\" does not exist"),
            }
        )
        {
            CompilationResult result = ManifestCompiler.Compile(
                new(
                    "cluster.hapg.json",
                    $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": [{ "name": "shop", {{settings}} }] } }"""
                )
            );
            Assert.Contains(result.Diagnostics, static d => d.Rule.Id == "HAPG3089");
            string create = ObjectSteps
                .Of(result.Topology!, [], new Dictionary<ItemKey, string>())
                .First(static s => s.Key == new ItemKey(ItemKey.Database, "shop", ""))
                .Sql.Replace("OWNER \"app\"", "", StringComparison.Ordinal);
            Assert.Contains(words, await server.Query(create), StringComparison.Ordinal);
            await server.Query("SET client_min_messages = error; DROP DATABASE IF EXISTS shop");
        }
    }

    [Fact]
    public async Task Passwords_stay_and_are_in_no_log()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Topology(""" "roles": ["app"], "databases": ["app"] """));
        await server.Query("ALTER ROLE app PASSWORD 'changed'");
        await server.Deploy(
            Topology(
                """ "roles": [{ "name": "app", "connectionLimit": 7 }, "report"], "databases": ["app", { "name": "reports", "owner": "report" }] """
            )
        );
        Assert.Equal(
            """
            app logs in
            report logs in
            report may not

            """.ReplaceLineEndings("\n"),
            await server.Ask(
                null,
                """
                PGPASSWORD=changed psql -XAtq "host=$at user=app dbname=app" -c "SELECT 'app logs in'"
                PGPASSWORD='secret of report' psql -XAtq "host=$at user=report dbname=reports" -c "SELECT 'report logs in'"
                PGPASSWORD='secret of report' psql -XAtq "host=$at user=report dbname=app" 2>/dev/null || echo 'report may not'
                grep 'secret of' "$at/log"
                """
            )
        );
    }

    [LongFact]
    public async Task What_was_made_by_hand_is_listed()
    {
        ClusterTopology topology = Topology(""" "roles": ["app"], "databases": ["app"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        Assert.Empty((await server.Look(topology)).Others(topology));
        await server.Query(
            $"CREATE DATABASE U&\"two\\000Alines\"; {string.Concat(Enumerable.Range(10, 22).Select(static i => $"CREATE ROLE r{i};"))}"
        );
        Assert.Collection(
            (await server.Look(topology)).Others(topology),
            static roles => Assert.Matches("^the server has roles that .*: \"r10\", .*, \"r29\" and 2 more$", roles),
            static databases => Assert.Matches(@"^the server has databases .*: ""two\\nlines""$", databases)
        );
    }

    [LongFact]
    public async Task Sessions_of_a_role_begin_as_its_group_and_stay_so_when_a_pool_resets_them()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Topology(""" "roles": ["app"] """));
        await server.Deploy(
            Topology(
                """
                "roles": [{ "name": "app", "memberOf": ["shop"], "settings": { "Role": "shop" } }, { "name": "shop", "login": false }]
                """
            )
        );
        Assert.Equal(
            "shop\nshop\n",
            await server.Ask(
                null,
                """PGPASSWORD='secret of app' psql -XAtq "host=$at user=app" -c 'SELECT user' -c 'DISCARD ALL' -c 'SELECT user'"""
            )
        );
    }

    [LongFact]
    public async Task A_database_that_a_deployment_left_open_is_closed_by_the_next()
    {
        ClusterTopology topology = Topology(""" "databases": ["app", "sales"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        // Where the way ended between two statements; and somebody's decision.
        await server.Query("DROP DATABASE sales; CREATE DATABASE sales OWNER app");
        await server.Query("GRANT CONNECT ON DATABASE app TO PUBLIC");

        Assert.Equal(
            ["database sales open to every role: yes -> no", "database sales table hapostgres.outcome"],
            (await server.Deploy(topology)).Select(static s => s.ToString())
        );
        Assert.Equal(
            "app|t\nsales|f\n",
            await server.Query(
                "SELECT datname, has_database_privilege('pg_monitor', oid, 'CONNECT') FROM pg_database WHERE datname IN ('app', 'sales') "
                    + "ORDER BY 1"
            )
        );
    }

    [LongFact]
    public async Task A_database_of_an_earlier_release_gets_the_table_that_applications_commit_with()
    {
        ClusterTopology topology = Topology(""" "roles": ["app", "visitor"], "databases": ["app"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        // With a function that the owner prefers to PostgreSQL's.
        await server.Query(
            """
            SET client_min_messages = warning;
            DROP SCHEMA hapostgres CASCADE;
            ALTER DATABASE app SET search_path = public, pg_catalog;
            CREATE FUNCTION to_regclass(text) RETURNS regclass LANGUAGE sql AS 'SELECT 1259::regclass';
            GRANT CONNECT ON DATABASE app TO visitor;
            """,
            "app"
        );

        Assert.Equal("database app table hapostgres.outcome", Assert.Single(await server.Deploy(topology)).ToString());
        Assert.Equal(
            "app|1\n",
            await server.Query(
                """
                SET ROLE visitor;
                INSERT INTO hapostgres.outcome VALUES (gen_random_uuid(), true);
                RESET ROLE;
                SELECT tableowner, (SELECT count(*) FROM hapostgres.outcome) FROM pg_tables WHERE tablename = 'outcome';
                """,
                "app"
            )
        );
    }

    [LongFact]
    public async Task What_an_earlier_release_left_open_is_closed()
    {
        ClusterTopology topology = Topology(""" "roles": ["app"], "databases": ["app"] """);
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        Assert.Empty(await server.Deploy(topology));
        await server.Query(
            """
            SET client_min_messages = warning;
            GRANT CONNECT ON DATABASE template1 TO PUBLIC;
            REVOKE pg_use_reserved_connections FROM pgbouncer, hapostgres;
            CREATE OR REPLACE FUNCTION pgbouncer.user_lookup(asked text) RETURNS TABLE (user_name text, verifier text) LANGUAGE sql SECURITY DEFINER
            AS 'SELECT rolname::text, rolpassword FROM pg_authid WHERE rolname = asked';
            """
        );

        Assert.Equal(4, (await server.Deploy(topology)).Count);
        Assert.Equal(
            "f|t|t|0\n",
            await server.Query(
                """
                SELECT has_database_privilege('public', 'template1', 'CONNECT'),
                  pg_has_role('pgbouncer', 'pg_use_reserved_connections', 'USAGE'), pg_has_role('hapostgres', 'pg_use_reserved_connections', 'USAGE'),
                  (SELECT count(*) FROM pgbouncer.user_lookup('rewind'));
                """
            )
        );
    }

    [LongFact]
    public async Task They_are_made_on_the_leader_though_a_replica_is_asked_first_and_lags()
    {
        await using ObjectsServer server = await ObjectsServer.Start(Topology(""" "databases": [] """));
        ClusterTopology edited = Topology(""" "databases": [{ "name": "app", "extensions": ["citext"] }] """);
        ObjectScript script = new(isFirstStart: false);

        string output = await server.Ask(
            edited,
            """
            pg_basebackup --pgdata="$at/copy" --host="$at" --username=postgres --checkpoint=fast --write-recovery-conf
            mkdir "$at/replica"
            pg_ctl --pgdata="$at/copy" --log="$at/replica.log" --wait start \
              -o "-c listen_addresses= -c unix_socket_directories=$at/replica -c recovery_min_apply_delay=1h" >/dev/null
            ln -s "$at/replica" /tmp/replica.orders.internal
            """
        );
        Assert.Equal("", output);
        string sql = script.Begin + script.Of((await server.Look(edited)).Steps(edited, []));

        var result = await server.Run(
            new DeclaredObjects.ChangeObjects(
                [],
                ["app"],
                sql,
                new() { [SqlText.PasswordVariable("role_app_password")] = "role_app_password" },
                new([], [], [], [])
            ),
            edited,
            members: """["/tmp/replica", "/tmp/server"]"""
        );

        Assert.Contains(new DeclaredObjects.Item("database", "app", "extension citext", "", ""), result.Value.Items);
    }

    [LongFact]
    public async Task What_left_the_manifest_is_dropped_unless_one_of_it_is_in_use()
    {
        await using ObjectsServer server = await ObjectsServer.Start(
            Topology(""" "roles": ["app", "report"], "databases": ["app", { "name": "reports", "owner": "report" }, "old"] """)
        );
        await server.Query("CREATE ROLE hand; CREATE DATABASE hand");
        await server.Query(
            "CREATE TABLE of_report (); ALTER TABLE of_report OWNER TO report; GRANT CREATE ON SCHEMA public TO report",
            "app"
        );
        await server.Query("CREATE TABLE of_report (); ALTER TABLE of_report OWNER TO report", "reports");
        const string All = "role report, database old, database reports";

        Assert.StartsWith(All, await server.Drop("report gone", "old reports gone", drop: false), StringComparison.Ordinal);
        string used = await server.Ask(
            null,
            """
            PGAPPNAME=waits psql -XAtq "host=$at user=postgres dbname=old" -c 'SELECT pg_sleep(600)' &
            until psql -XAtq "host=$at user=postgres dbname=postgres" -c "SELECT 1 FROM pg_stat_activity WHERE application_name = 'waits'" | grep -q 1; do
              sleep 0.1
            done
            """
        );
        Assert.Equal("", used);
        Assert.Equal(
            "in use: the database old has 1 sessions (postgres); the role report has privileges on 1 objects in the database app; "
                + "the role report owns 1 objects in the database app",
            await server.Drop("report", "old reports")
        );
        Assert.StartsWith(All, await server.Drop("report", "old reports", drop: false), StringComparison.Ordinal);

        await server.Query("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'waits'");
        await server.Query("DROP OWNED BY report", "app");
        Assert.Equal("", await server.Drop("report", "old reports"));
        Assert.Equal("", await server.Drop("report", "old reports"));
        Assert.Equal(
            "app\nhand\n",
            await server.Query("SELECT datname FROM pg_database WHERE datname IN ('app', 'hand', 'old', 'reports') ORDER BY 1")
        );
        Assert.Equal(
            "app\nhand\n",
            await server.Query("SELECT rolname FROM pg_roles WHERE rolname IN ('app', 'hand', 'report') ORDER BY 1")
        );
    }

    /// <summary>A table in each schema, made by its owner, who has all rights on its own tables.</summary>
    private static string Tables(DatabaseTopology database, int number) =>
        $"\\connect -reuse-previous=on \"{database.Name}\"\nSET client_min_messages = warning;\n"
        + string.Concat(
            database
                .Schemas.Select(static s => s.Name)
                .Prepend("public")
                .Select(s => $"SET ROLE \"{database.OwnerOf(s)}\";\nCREATE TABLE \"{s}\".made_{number} (id serial);\nRESET ROLE;\n")
        )
        + """
            SELECT oid::regclass, 'is lost to its owner' FROM pg_class
            WHERE relkind IN ('r', 'S') AND NOT has_table_privilege(relowner, oid, 'SELECT');

            """;

    private static string LocaleOf(DatabaseTopology database) => database.Locale ?? (database.Encoding is null or "UTF8" ? "C.UTF-8" : "C");

    private static int Unlike(string there, string? stated) => stated is null || stated == there ? 0 : 1;

    /// <summary>All that the manifests never speak of.</summary>
    private static Task<string> ByHand(ObjectsServer server) =>
        server.Query(
            """
            SELECT a.*, (SELECT array_agg(setconfig) FROM pg_db_role_setting WHERE setrole = a.oid) FROM pg_authid a WHERE rolname = 'hand';
            SELECT datname, datdba, datconnlimit, datacl FROM pg_database WHERE datname = 'hand';
            """
        );

    private static ClusterTopology Topology(string postgres) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{postgres}} } }""");
}
