using System.Text.Json;

namespace HAPostgres.Images.Tests;

/// <summary>Manifests that differ in their roles and databases.</summary>
internal static class RandomObjects
{
    private static readonly string[] s_groups = ["report", "pg_read_all_data"];
    private static readonly string[] s_schemas = ["sales", "user"];
    private static readonly string[] s_read = ["read"];
    private static readonly string[] s_write = ["write", "TRUNCATE"];
    private static readonly string[] s_hosts = ["a", "b", "c"];
    private static readonly string[] s_roles = ["app", "web", "report"];

    /// <summary>With every setting that roles and databases have.</summary>
    public static ClusterTopology All { get; } = Next(new Always());

    public static ClusterTopology Next(Random random)
    {
        string[] roles = ["app", .. Some(random, s_roles[1..])];
        return Example.Compile(
            JsonSerializer.Serialize(
                new
                {
                    name = "orders",
                    hosts = s_hosts,
                    postgres = new
                    {
                        roles = roles.Select(r => Role(random, r, roles)),
                        databases = Some(random, ["shop", "my-sales"]).Select(d => Database(random, d, roles)),
                    },
                }
            )
        );
    }

    private static Dictionary<string, object> Role(Random random, string name, string[] all)
    {
        Dictionary<string, object> role = new() { ["name"] = name };
        May(random, role, "createDatabase", () => random.Next(2) == 0);
        May(random, role, "connectionLimit", () => random.Next(100, 200));
        if (name == "report" && random.Next(2) == 0)
        {
            role["login"] = false;
            return role;
        }
        if (name != "report" && all.Contains("report"))
            May(random, role, "memberOf", static () => s_groups);
        if (name == "web")
            May(random, role, "disablePassword", static () => true);
        May(random, role, "validUntil", () => $"2030-01-{random.Next(10, 30)}");
        May(random, role, "settings", () => Settings(random));
        return role;
    }

    private static Dictionary<string, object> Database(Random random, string name, string[] roles)
    {
        Dictionary<string, object> database = new() { ["name"] = name };
        May(random, database, "owner", () => roles[random.Next(roles.Length)]);
        May(random, database, "extensions", () => Some(random, ["citext", "hstore", "uuid-ossp"]));
        May(random, database, "connectionLimit", () => random.Next(100, 200));
        May(random, database, "settings", () => Settings(random));
        May(random, database, "encoding", () => random.Next(2) == 0 ? "UTF8" : "LATIN1");
        May(random, database, "locale", () =>
        {
            database["localeProvider"] = random.Next(2) == 0 ? "icu" : "libc";
            return (string)database["localeProvider"] == "icu" ? "de-DE-u-ks-level2-co-phonebk" : "C";
        });
        if (!database.ContainsKey("encoding") && !database.ContainsKey("locale"))
            May(random, database, "template", static () => "template0");
        string owner = database.TryGetValue("owner", out object? stated) ? (string)stated : roles[0];
        string schemaOwner = roles[random.Next(roles.Length)];
        string[] schemas = Some(random, s_schemas);
        database["schemas"] = schemas.Select(s => new { name = s, owner = schemaOwner }).ToArray();
        database["grants"] = (
            from role in roles
            from schema in schemas.Prepend("public")
            where role != (schema == "public" ? owner : schemaOwner) && random.Next(2) == 0
            select new
            {
                role,
                schema,
                privileges = random.Next(2) == 0 ? s_write : s_read,
            }
        ).ToArray();
        return database;
    }

    private static Dictionary<string, string> Settings(Random random) =>
        new()
        {
            ["search_path"] = random.Next(2) == 0 ? "\"$user\", Sales,public" : "public",
            ["statement_timeout"] = $"{random.Next(10, 60)}s",
            ["DateStyle"] = "ISO, DMY",
            ["hapostgres.note"] = "it's \\ :a \"text\"",
        };

    private static void May(Random random, Dictionary<string, object> settings, string name, Func<object> value)
    {
        if (random.Next(2) == 0)
            settings[name] = value();
    }

    private static string[] Some(Random random, string[] all) => [.. all.Where(_ => random.Next(2) == 0)];

    private sealed class Always : Random
    {
        public override int Next(int maxValue) => 0;

        public override int Next(int minValue, int maxValue) => minValue;
    }
}
