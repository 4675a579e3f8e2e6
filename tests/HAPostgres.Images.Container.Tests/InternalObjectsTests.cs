using HAPostgres.Objects;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using HAPostgres.Runtime.Workflows.Repair;

namespace HAPostgres.Images.Tests;

/// <summary>The reads and repairs of a diagnosis, on a real server.</summary>
public class InternalObjectsTests
{
    private const string Server = "/tmp/server";

    /// <summary>A repair grants privileges in another order, and cannot reset a role's expiration to null.</summary>
    private const string Dump = """
        pg_dumpall -h "$at" --schema-only --no-role-passwords | sed "/restrict /d; /^--/d; s/ VALID UNTIL 'infinity'//" | sort -u
        """;

    private static readonly ClusterTopology s_topology = Example.Compile(
        """{ "name": "orders", "hosts": ["a"], "postgres": { "roles": ["app"], "databases": ["shop"] } }"""
    );

    [Fact]
    public async Task A_deployment_restores_what_the_bootstrap_has_created()
    {
        string[] damages =
        [
            """
                DROP SCHEMA pgbouncer CASCADE; DROP DATABASE hapostgres;
                DROP OWNED BY pgbouncer, rewind; DROP ROLE hapostgres, pgbouncer, replicator, rewind;
                """,
            """
                ALTER ROLE replicator NOREPLICATION VALID UNTIL '2020-01-01'; ALTER ROLE pgbouncer NOLOGIN SUPERUSER;
                ALTER ROLE hapostgres CONNECTION LIMIT 0; REVOKE pg_monitor FROM hapostgres;
                REVOKE USAGE ON SCHEMA pgbouncer FROM pgbouncer;
                ALTER DATABASE hapostgres OWNER TO app; ALTER DATABASE hapostgres ALLOW_CONNECTIONS false;
                GRANT TEMPORARY ON DATABASE postgres, hapostgres TO PUBLIC; REVOKE ALL ON FUNCTION pg_read_binary_file(text) FROM rewind;
                \connect shop
                DROP FUNCTION hapostgres.forget_outcomes;
                """,
            """
                UPDATE pg_proc SET prosrc = replace(prosrc, 'NOT rolsuper', 'true') WHERE proname = 'user_lookup';
                \connect shop
                REVOKE INSERT ON hapostgres.outcome FROM PUBLIC;
                """,
            "\\connect shop\nALTER DATABASE postgres ALLOW_CONNECTIONS false;",
        ];
        await using ObjectsServer server = await ObjectsServer.Start(s_topology);
        string original = await server.Ask(null, Dump);
        Assert.Empty(await Changes(server));
        foreach (string damage in damages)
        {
            Assert.Equal("", await server.Query($"SET client_min_messages = warning;\n{damage}"));

            (string sql, string[] secrets) = ObjectUpdate.Script(s_topology, await Changes(server));
            Assert.Equal(
                "",
                (await server.Run(new AccessRepair.Request(Server, sql, secrets.ToDictionary(SqlText.PasswordVariable)))).Error
            );
            Assert.Empty(await Changes(server));
            await server.Deploy(s_topology);

            Assert.Equal(original, await server.Ask(null, Dump));
        }
        Assert.Empty((await Access(server)).WrongPasswords);
    }

    [Fact]
    public async Task Settings_in_the_database_do_not_disable_the_reads()
    {
        await using ObjectsServer server = await ObjectsServer.Start(s_topology);
        string[] settings =
        [
            "statement_timeout = 1",
            "idle_session_timeout = 1",
            "search_path = ''",
            "role = app",
            "session_preload_libraries = absent",
        ];
        await server.Query($"ALTER ROLE hapostgres NOLOGIN; {string.Concat(settings.Select(static s => $"ALTER ROLE ALL SET {s};"))}");

        ServerAccess access = await Access(server);
        DatabaseFacts facts = (await server.Run(new DatabaseFacts.Request(Server))).Value;
        ConnectionUse connections = (await server.Run(new MemberActivity.Request())).Value.Values[Server].Connections[0];

        Assert.Equal(["statement_timeout", "idle_session_timeout"], access.Barriers.Select(static b => b.Setting).OfType<string>());
        Assert.NotEmpty(facts.SystemId);
        Assert.Equal(("server", 100), (connections.Scope, connections.Limit));
        Assert.Equal("role hapostgres attributes: NOLOGIN -> LOGIN", (await server.Look(s_topology)).Drift(s_topology));
    }

    private static async Task<ServerAccess> Access(ObjectsServer server) =>
        Assert.Single((await server.Run(new ServerAccess.Request(RolePassword.ByRole(RolePassword.Own(s_topology)), []))).Value);

    private static async Task<ObjectStep[]> Changes(ObjectsServer server) =>
        [.. ObjectSteps.Of(InternalObjects.Of(s_topology), 17, DeclaredObjects.ByKey((await Access(server)).Objects))];
}
