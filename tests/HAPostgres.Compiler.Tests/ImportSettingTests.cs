using Xunit;

namespace HAPostgres;

public class ImportSettingTests
{
    [Theory]
    [InlineData("", "", "no database is listed")]
    [InlineData(""" "other" """, "", "is not declared")]
    [InlineData(""" "shop", { "name": "shop", "sourceName": "old" } """, "", "the same database")]
    [InlineData(""" "shop", { "name": "crm", "sourceName": "shop" } """, "", "the same database")]
    [InlineData(""" "shop" """, """ "standbyOf": { "cluster": "main", "hosts": ["main.example"] }, """, "cannot import")]
    public void A_database_that_cannot_be_imported_is_an_error(string databases, string more, string words) =>
        Assert.Matches($"HAPG3049.*{words}", string.Join('\n', Compile(databases, more).Diagnostics));

    [Fact]
    public void The_source_name_defaults_to_the_name_and_is_stored_with_the_topology()
    {
        CompilationResult result = Compile(""" "shop", { "name": "crm", "sourceName": "Old \"CRM\"" } """);
        ImportTopology expected = new("old.example", 5432, "postgres")
        {
            Databases = EquatableArray.Of(new ImportedDatabase("shop", "shop"), new ImportedDatabase("crm", "Old \"CRM\"")),
        };

        Assert.Empty(result.Diagnostics);
        (ClusterTopology imports, ClusterTopology plain) = (result.Topology!, result.Topology! with { ImportFrom = null });
        Assert.Equal(expected, TopologyJson.Read(TopologyJson.Write(imports), plain).ImportFrom);
        Assert.Null(TopologyJson.Read(TopologyJson.Write(plain), imports).ImportFrom);
    }

    private static CompilationResult Compile(string databases, string more = "") =>
        Samples.Compile(
            $$"""
            { {{more}} "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": ["shop", "crm"] },
              "importFrom": { "host": "old.example", "databases": [{{databases}}] }, {{Samples.NoBackup}} }
            """
        );
}
