using HAPostgres.Objects;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Postgres;
using Xunit;
using static HAPostgres.Runtime.Tests.PlanExample;

namespace HAPostgres.Runtime.Tests;

/// <summary>What a plan says of roles and databases.</summary>
public class ObjectChangesTests
{
    [Fact]
    public void What_the_server_lacks_or_has_otherwise_is_a_change_that_restarts_nothing() =>
        Assert.Equal(
            """
            role app connectionLimit: 7 -> 80  [no restart]
            role report  [no restart]
            database app extension citext  [no restart]
            """.ReplaceLineEndings("\n"),
            Changes(follows: false)
        );

    [Fact]
    public void What_a_database_keeps_is_said_with_what_to_do_instead()
    {
        Dictionary<ItemKey, string> found = new() { [new(ItemKey.Database, "app", "encoding")] = "UTF8" };
        ClusterTopology edited = Topology(""" "databases": [{ "name": "app", "encoding": "LATIN1" }] """);

        Assert.Matches(
            "encoding .* app .*UTF8.*LATIN1.*pg_dump",
            Assert.Single(ObjectChanges.Fixed(edited, With(Observation.Seen(new DeclaredObjects(found, Follows: false)))))
        );
    }

    [Fact]
    public void What_the_server_has_besides_is_a_note()
    {
        Dictionary<ItemKey, string> found = new() { [new(ItemKey.Role, "hand", "other")] = "" };
        Assert.Equal(
            ["the server has roles that the manifest does not manage: \"hand\""],
            ObjectChanges.Fixed(Example.Topology, With(Observation.Seen(new DeclaredObjects(found, Follows: false))))
        );
    }

    [Fact]
    public void A_cluster_that_follows_another_one_gets_them_from_there() => Assert.Equal("", Changes(follows: true));

    [Fact]
    public void Roles_and_databases_that_could_not_be_read_are_no_unchanged_ones()
    {
        ClusterState basis = With(Observation.NotSeen<DeclaredObjects>("no leader"));

        Assert.Empty(ObjectChanges.Of(Example.Topology, basis));
        Assert.Contains("roles and databases: no leader", basis.Unseen);
    }

    private static string Changes(bool follows)
    {
        Dictionary<ItemKey, string> found = DeclaredItems
            .Of(Topology(""" "roles": ["app"], "databases": ["app"] """))
            .ToDictionary(static i => i.Key, static i => i.Value);
        found[new(ItemKey.Role, "app", "connectionLimit")] = "7";
        return string.Join(
            '\n',
            ObjectChanges
                .Of(
                    Topology(
                        """ "roles": [{ "name": "app", "connectionLimit": 80 }, "report"], "databases": [{ "name": "app", "extensions": ["citext"] }] """
                    ),
                    With(Observation.Seen(new DeclaredObjects(found, follows)))
                )
                .Select(PlanText.Describe)
        );
    }

    private static ClusterState With(Observation<DeclaredObjects> objects)
    {
        ClusterState basis = Snapshot();
        return basis with { Objects = objects };
    }

    private static ClusterTopology Topology(string postgres) =>
        ManifestCompiler
            .Compile(new("cluster.hapg.json", $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{postgres}} } }"""))
            .Topology!;
}
