using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Images.Tests;

public class PackageUseTests
{
    [LongFact]
    public async Task Extensions_and_locales_are_found_in_databases_of_any_name()
    {
        const string Name = "user=x 'of'\na tenant";
        ClusterTopology topology = Example.Compile("""{ "name": "orders", "hosts": ["a"] }""");
        await using ObjectsServer server = await ObjectsServer.Start(topology);
        await server.Query("""CREATE EXTENSION hstore; CREATE TABLE words (word text COLLATE "C.utf8");""", "app");
        await server.Query($"""CREATE DATABASE "{Name}" TEMPLATE app; CREATE DATABASE plain TEMPLATE template0 LOCALE 'C';""");

        PackageUse[] found = (await server.Run(new PackageUse.Request(Standby: false))).Value;

        Assert.Equal(
            ["app", Name],
            found.Where(static u => u.Name == "hstore").Select(static u => u.Database).Order(StringComparer.Ordinal)
        );
        Assert.Contains(new PackageUse(Name, "locale", "C.utf8"), found);
        Assert.Contains(new PackageUse("plain", "locale", "C"), found);
        Assert.DoesNotContain(found, u => u.IsMissingIn(topology));
    }
}
