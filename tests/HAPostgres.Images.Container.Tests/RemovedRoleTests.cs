namespace HAPostgres.Images.Tests;

/// <summary>Roles that leave the manifest, on a real server.</summary>
public class RemovedRoleTests
{
    private const string Sessions = "SELECT usename FROM pg_stat_activity WHERE application_name = 'pool' ORDER BY 1";

    [LongFact]
    public async Task A_removed_role_loses_its_login_its_memberships_and_its_sessions_and_keeps_its_objects()
    {
        ClusterTopology before = Topology(
                """ "roles": ["app", { "name": "report", "memberOf": ["pg_read_all_data"] }], "databases": [{ "name": "app", "grants": ["report"] }] """
            ),
            after = Topology(""" "roles": ["app"], "databases": ["app"] """);
        await using ObjectsServer server = await ObjectsServer.Start(before);
        await server.Query(
            "CREATE TABLE kept (); ALTER TABLE kept OWNER TO report; GRANT pg_monitor TO report; CREATE ROLE manual LOGIN",
            "app"
        );
        await OpenIdleSession(server, "app", "app");
        await OpenIdleSession(server, "report", "app");

        await server.Deploy(after, before);

        Assert.Equal("app\n", await server.Query(Sessions));
        Assert.Contains("password authentication failed", await server.QueryAs("report", "app", "SELECT"), StringComparison.Ordinal);
        Assert.Equal(
            "report|0|t\n",
            await server.Query(
                """
                SELECT tableowner, (SELECT count(*) FROM pg_auth_members WHERE member = 'report'::regrole),
                  (SELECT rolcanlogin FROM pg_roles WHERE rolname = 'manual')
                FROM pg_tables WHERE tablename = 'kept'
                """,
                "app"
            )
        );

        await server.Deploy(before, after);
        Assert.Equal("report\n", await server.QueryAs("report", "app", "SELECT current_user"));
    }

    [LongFact]
    public async Task Idle_connections_do_not_prevent_a_drop()
    {
        await using ObjectsServer server = await ObjectsServer.Start(
            Topology(""" "roles": ["app", "old"], "databases": ["app", { "name": "old", "owner": "old" }] """)
        );
        await OpenIdleSession(server, "old", "old");

        Assert.Equal("", await server.Drop("old", "old"));

        Assert.Equal("", await server.Query(Sessions));
    }

    [LongFact]
    public async Task A_changed_setting_ends_the_idle_sessions_of_its_role()
    {
        ClusterTopology before = Topology(""" "roles": ["app", "other"], "databases": [{ "name": "app", "grants": ["other"] }] """),
            after = Topology(
                """ "roles": [{ "name": "app", "settings": { "work_mem": "7MB" } }, "other"], "databases": [{ "name": "app", "grants": ["other"] }] """
            );
        await using ObjectsServer server = await ObjectsServer.Start(before);
        await OpenIdleSession(server, "app", "app");
        await OpenIdleSession(server, "other", "app");

        await server.Deploy(after, before);

        Assert.Equal("other\n", await server.Query(Sessions));
    }

    private static async Task OpenIdleSession(ObjectsServer server, string role, string database) =>
        Assert.Equal(
            "",
            await server.Ask(
                null,
                $"""
                PGAPPNAME=pool PGPASSWORD='secret of {role}' psql -X "host=$at user={role} dbname={database}" -c '\! sleep 600' &>/dev/null &
                timeout 60 sh -c "until psql -XAt 'host=$at user=postgres' -c \"{Sessions}\" | grep -qx {role}; do sleep 0.1; done" || echo no session
                """
            )
        );

    private static ClusterTopology Topology(string postgres) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{postgres}} } }""");
}
