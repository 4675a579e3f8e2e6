namespace HAPostgres.Images.Tests;

/// <summary>Attributes of roles, and versions and schemas of extensions, on a real server.</summary>
public class ObjectOptionTests
{
    [LongFact]
    public async Task Attributes_come_and_go_with_the_manifest_and_one_that_was_given_by_hand_stays()
    {
        const string Look = "SELECT rolname, rolcreaterole, rolreplication FROM pg_roles WHERE rolname IN ('app', 'cdc') ORDER BY 1";
        ClusterTopology with = Topology(""" "roles": [{ "name": "app", "createRole": true }, { "name": "cdc", "replication": true }] """),
            without = Topology(""" "roles": ["app", "cdc"] """);
        await using ObjectsServer server = await ObjectsServer.Start(with);
        Assert.Equal("app|t|f\ncdc|f|t\n", await server.Query(Look));
        Assert.Empty(await server.Deploy(with, with));
        await server.Query("ALTER ROLE cdc CREATEROLE");

        await server.Deploy(without, with);

        Assert.Equal("app|f|f\ncdc|t|f\n", await server.Query(Look));
    }

    [LongFact]
    public async Task An_extension_is_created_updated_and_moved_as_stated_and_stays_where_nothing_is()
    {
        const string Look = "SELECT extversion, extnamespace::regnamespace FROM pg_extension WHERE extname = 'hstore'";
        ClusterTopology first = With("""{ "name": "hstore", "version": "1.5", "schema": "tools" }""");
        await using ObjectsServer server = await ObjectsServer.Start(first);
        Assert.Empty(await server.Deploy(With("\"hstore\""), first));
        Assert.Equal("1.5|tools\n", await server.Query(Look, "shop"));

        Assert.Equal(
            ["database shop extension hstore version: 1.5 -> 1.7", "database shop extension hstore schema: tools -> public"],
            (await server.Deploy(With("""{ "name": "hstore", "version": "1.7", "schema": "public" }"""), first)).Select(static s => $"{s}")
        );

        Assert.Equal("1.7|public\n", await server.Query(Look, "shop"));
        string back = (await server.Look(first)).Steps(first, [])[0].Sql;
        Assert.Contains("has no update path from version", await server.Query(back, "shop"), StringComparison.Ordinal);

        static ClusterTopology With(string extension) =>
            Topology($$""" "databases": [{ "name": "shop", "schemas": ["tools"], "extensions": [{{extension}}] }] """);
    }

    [Theory]
    [InlineData(""" "version": 15, "roles": [{ "name": "app", "createRole": true }] """, "HAPG3090", true)]
    [InlineData(""" "version": 17, "roles": [{ "name": "app", "createRole": true }] """, "HAPG3090", false)]
    [InlineData(""" "databases": [{ "name": "shop", "extensions": [{ "name": "hstore", "schema": "tools" }] }] """, "HAPG3086", true)]
    [InlineData(
        """ "roles": [{ "name": "app", "disablePassword": true }], "databases": [{ "name": "shop", "sqlFiles": ["a.sql"] }] """,
        "HAPG3086",
        true
    )]
    public void The_build_says_what_they_lead_to(string postgres, string rule, bool reported) =>
        Assert.Equal(
            reported,
            ManifestCompiler.Compile(new("cluster.hapg.json", Manifest(postgres))).Diagnostics.Any(d => d.Rule.Id == rule)
        );

    private static string Manifest(string postgres) => $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{postgres}} } }""";

    private static ClusterTopology Topology(string postgres) => Example.Compile(Manifest(postgres));
}
