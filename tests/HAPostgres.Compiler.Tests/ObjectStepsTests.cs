using HAPostgres.Objects;
using Xunit;

namespace HAPostgres;

/// <summary>What is left to do where the server has other roles and databases than the manifest.</summary>
public class ObjectStepsTests
{
    private const string Shop =
        """ "roles": [{ "name": "app", "connectionLimit": 80 }], "databases": [{ "name": "shop", "extensions": ["citext"] }] """;

    [Theory]
    [InlineData(Shop, "")]
    [InlineData(
        """ "roles": [{ "name": "app", "connectionLimit": 90 }], "databases": [{ "name": "shop", "extensions": ["citext"] }] """,
        """role app connectionLimit: 80 -> 90 | ALTER ROLE "app" CONNECTION LIMIT 90;"""
    )]
    [InlineData(
        """ "roles": [{ "name": "app", "connectionLimit": 80, "createDatabase": true }], "databases": [{ "name": "shop", "extensions": ["citext"] }] """,
        """role app createDatabase: no -> yes | ALTER ROLE "app" CREATEDB;"""
    )]
    [InlineData(
        """ "roles": [{ "name": "app", "connectionLimit": 80 }, "web"], "databases": [{ "name": "shop", "owner": "web", "extensions": ["citext"] }] """,
        """
            role web | \unset role_password
            database shop owner: app -> web | ALTER DATABASE "shop" OWNER TO "web";
            """
    )]
    [InlineData(
        """ "roles": [{ "name": "app", "connectionLimit": 80 }], "databases": [{ "name": "shop", "extensions": ["citext", "hstore"] }, "sales"] """,
        """
            database sales | CREATE DATABASE "sales" OWNER "app";
            database shop extension hstore | CREATE EXTENSION IF NOT EXISTS "hstore" CASCADE;
            database sales table hapostgres.outcome | SET ROLE "app";
            """
    )]
    [InlineData(""" "roles": [{ "name": "app", "connectionLimit": 80 }], "databases": ["shop"] """, "")]
    public void An_edit_is_a_step(string edited, string expected) => AssertSteps(expected, edited, Catalogue(Shop));

    private const string Full = """
        "roles": [
          { "name": "app", "memberOf": ["readers"], "settings": { "search_path": "Sales, public", "WORK_MEM": "8MB" }, "validUntil": "2030-01-31" },
          { "name": "readers", "login": false }],
        "databases": [{ "name": "shop", "connectionLimit": 90, "schemas": ["sales"], "grants": ["readers"] }]
        """;

    [Fact]
    public void What_the_manifest_said_and_says_no_more_is_taken_back() =>
        AssertSteps(
            """
            role app validUntil: 2030-01-31 -> none | ALTER ROLE "app" VALID UNTIL 'infinity';
            role app setting search_path: Sales, public -> none | ALTER ROLE "app" RESET "search_path";
            role app setting work_mem: 8MB -> none | ALTER ROLE "app" RESET "work_mem";
            role app memberOf: readers -> none | SELECT format('REVOKE %s FROM %s GRANTED BY %I', roleid::regrole, member::regrole, pg_get_userbyid(grantor))
            database shop connectionLimit: 90 -> none | ALTER DATABASE "shop" CONNECTION LIMIT -1;
            database shop rights of readers: CONNECT -> none | SELECT format('SET ROLE %s; REVOKE CONNECT ON DATABASE %s FROM %s; RESET ROLE',
            database shop rights of readers in public: USAGE -> none | SELECT format('SET ROLE %s; REVOKE USAGE ON SCHEMA %s FROM %s; RESET ROLE',
            database shop rights of readers in public: SELECT -> none | SELECT format('SET ROLE %s; REVOKE SELECT ON TABLE %s FROM %s; RESET ROLE',
            database shop rights of readers in public: SELECT -> none | ALTER DEFAULT PRIVILEGES FOR ROLE "app" IN SCHEMA "public" REVOKE SELECT ON TABLES FROM "readers";
            """,
            """ "roles": ["app", { "name": "readers", "login": false }], "databases": ["shop"] """,
            Catalogue(Full),
            Full
        );

    [Fact]
    public void What_somebody_gave_by_hand_is_not_taken_back() =>
        AssertSteps("", """ "roles": ["app", { "name": "readers", "login": false }], "databases": ["shop"] """, Catalogue(Full));

    [Fact]
    public void What_left_the_manifest_as_a_whole_stays_as_it_is() =>
        AssertSteps("", """ "roles": [{ "name": "readers", "login": false }], "databases": [] """, Catalogue(Full), Full);

    [Fact]
    public void A_list_of_names_is_the_same_in_another_spelling()
    {
        Dictionary<ItemKey, string> found = Catalogue(Full);
        found[new(ItemKey.Role, "app", "setting search_path")] = "sales, \"public\"";
        AssertSteps("", Full, found);
        found[new(ItemKey.Role, "app", "setting search_path")] = "\"Sales\", public";
        AssertSteps(
            """role app setting search_path: "Sales", public -> Sales, public | ALTER ROLE "app" SET "search_path" = 'sales', 'public';""",
            Full,
            found
        );
    }

    [Fact]
    public void A_group_that_may_log_in_from_now_on_gets_a_password()
    {
        string sql = string.Join(
            '\n',
            ObjectSteps
                .Of(Topology(Full.Replace(", \"login\": false", "", StringComparison.Ordinal)), [], Catalogue(Full))
                .Select(static s => s.Sql)
        );

        Assert.StartsWith("ALTER ROLE \"readers\" LOGIN;", sql, StringComparison.Ordinal);
        Assert.Contains("\\getenv role_password HAPG_ROLE_READERS_PASSWORD\n", sql, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData(""" "encoding": "UTF8" """, " TEMPLATE \"template0\" ENCODING 'UTF8'")]
    [InlineData(""" "encoding": "LATIN1" """, " TEMPLATE \"template0\" ENCODING 'LATIN1' LOCALE_PROVIDER libc LOCALE 'C'")]
    [InlineData(""" "locale": "C" """, " TEMPLATE \"template0\" LOCALE_PROVIDER libc LOCALE 'C'")]
    [InlineData(""" "localeProvider": "icu", "locale": "de" """, " TEMPLATE \"template0\" LOCALE_PROVIDER icu ICU_LOCALE 'de'")]
    [InlineData(
        """ "encoding": "LATIN1", "localeProvider": "icu", "locale": "de" """,
        " TEMPLATE \"template0\" ENCODING 'LATIN1' LOCALE_PROVIDER icu ICU_LOCALE 'de' LOCALE 'C'"
    )]
    [InlineData(""" "template": "template0" """, " TEMPLATE \"template0\"")]
    public void A_database_is_made_with_what_it_keeps(string settings, string options)
    {
        ClusterTopology topology = Topology($$""" "databases": [{ "name": "shop"{{(settings.Length > 0 ? "," : "")}}{{settings}} }] """);
        Assert.StartsWith(
            $"CREATE DATABASE \"shop\" OWNER \"app\"{options};\n",
            ObjectSteps
                .Of(topology, [], new Dictionary<ItemKey, string>())
                .Single(static s => s.Key == new ItemKey(ItemKey.Database, "shop", ""))
                .Sql,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("UTF8", "icu de-DE-u-co-phonebk-kn", "")]
    [InlineData("LATIN1", "icu de-DE-u-co-phonebk-kn", "database shop encoding: LATIN1 -> UTF8")]
    [InlineData("UTF8", "icu de-DE", "database shop locale: icu de-DE -> icu de-DE-u-kn-true-co-phonebk")]
    [InlineData("UTF8", "libc de-DE-u-co-phonebk-kn", "database shop locale: libc de-DE-u-co-phonebk-kn -> icu de-DE-u-kn-true-co-phonebk")]
    public void What_a_database_keeps_is_told_and_no_step(string encoding, string locale, string expected)
    {
        const string Stated = """
            "databases": [{ "name": "shop", "encoding": "UTF8", "localeProvider": "icu", "locale": "de-DE-u-kn-true-co-phonebk" }]
            """;
        Dictionary<ItemKey, string> found = Catalogue(Stated);
        found[new(ItemKey.Database, "shop", "encoding")] = encoding;
        found[new(ItemKey.Database, "shop", "locale")] = locale;

        AssertSteps("", Stated, found);
        Assert.Equal(expected, string.Join('\n', ObjectSteps.Fixed(Topology(Stated), found)));
    }

    [Fact]
    public void A_copy_is_made_when_its_template_is_complete()
    {
        string[] steps =
        [
            .. ObjectSteps
                .Of(
                    Topology(
                        """ "databases": ["model", { "name": "copy", "template": "model" }, { "name": "last", "extensions": ["citext"] }] """
                    ),
                    [],
                    new Dictionary<ItemKey, string>()
                )
                .Where(static s => s.Key.Kind == ItemKey.Database)
                .Select(static s => s.Key.Name)
                .Distinct(),
        ];
        Assert.Equal(["postgres", "hapostgres", "template1", "model", "last", "copy"], steps);
    }

    [Fact]
    public void What_somebody_dropped_is_made_again()
    {
        Dictionary<ItemKey, string> found = Catalogue(Shop);
        foreach (ItemKey key in found.Keys.Where(static k => k.Name == "shop").ToArray())
            found.Remove(key);
        AssertSteps(
            """
            database shop | CREATE DATABASE "shop" OWNER "app";
            database shop extension citext | CREATE EXTENSION IF NOT EXISTS "citext" CASCADE;
            database shop table hapostgres.outcome | SET ROLE "app";
            """,
            Shop,
            found
        );
    }

    [Fact]
    public void A_database_that_every_role_can_enter_is_closed()
    {
        Dictionary<ItemKey, string> found = Catalogue(Shop);
        found[new(ItemKey.Database, "shop", "open to every role")] = "yes";
        AssertSteps("""database shop open to every role: yes -> no | REVOKE ALL ON DATABASE "shop" FROM PUBLIC;""", Shop, found);
    }

    /// <summary>As a cluster of an earlier release may have it.</summary>
    [Theory]
    [InlineData(
        ItemKey.Database,
        "template1",
        "open to every role",
        "yes",
        "database template1 open to every role: yes -> no | REVOKE CONNECT"
    )]
    [InlineData(
        ItemKey.Database,
        "postgres",
        "function pgbouncer.user_lookup",
        null,
        "database postgres function pgbouncer.user_lookup | "
    )]
    [InlineData(ItemKey.Role, "hapostgres", "memberOf", null, "role hapostgres memberOf: pg_use_reserved_connections | GRANT")]
    public void What_is_open_and_should_not_be_is_closed(string kind, string name, string what, string? value, string step)
    {
        Dictionary<ItemKey, string> found = Catalogue(Shop);
        ItemKey key = found.Keys.Last(k => (k.Kind, k.Name, k.What) == (kind, name, what));
        found.Remove(key);
        if (value is not null)
            found[key] = value;

        ObjectStep only = Assert.Single(ObjectSteps.Of(Topology(Shop), [], found));

        Assert.StartsWith(step, $"{only} | {only.Sql}", StringComparison.Ordinal);
    }

    [Fact]
    public void What_the_manifest_does_not_speak_of_stays()
    {
        Dictionary<ItemKey, string> found = Catalogue(Shop);
        found[new(ItemKey.Role, "web", "")] = "";
        found[new(ItemKey.Database, "shop", "extension hstore")] = "";
        AssertSteps("", Shop, found);
    }

    /// <summary>Each step with the first line of its statement.</summary>
    private static void AssertSteps(string expected, string wanted, Dictionary<ItemKey, string> found, params string[] deployed) =>
        Assert.Equal(
            expected.ReplaceLineEndings("\n"),
            string.Join(
                '\n',
                ObjectSteps
                    .Of(Topology(wanted), deployed.Select(Topology), found)
                    .Select(static s => $"{s} | {s.Sql.Split('\n')[0].TrimEnd()}")
            )
        );

    /// <summary>Of a server that is as the manifest says.</summary>
    private static Dictionary<ItemKey, string> Catalogue(string postgres) =>
        DeclaredItems.Of(Topology(postgres)).ToDictionary(static i => i.Key, static i => i.Value);

    private static ClusterTopology Topology(string postgres) =>
        ManifestCompiler
            .Compile(new("cluster.hapg.json", $$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { {{postgres}} } }"""))
            .Topology!;
}
