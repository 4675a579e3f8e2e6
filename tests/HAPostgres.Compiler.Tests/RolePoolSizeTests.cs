using Xunit;

namespace HAPostgres;

/// <summary>Roles whose pools have a size of their own, and the rules that check that size.</summary>
public class RolePoolSizeTests
{
    private const string Shop = """ "databases": [{ "name": "shop", "owner": "app", "grants": ["jobs"] }] """;

    [Theory]
    [InlineData("HAPG3094", "2", """ "poolSize": 2, "login": false """)]
    [InlineData("HAPG3042", "100", """ "poolSize": 40, "connectionLimit": 100 """)]
    [InlineData("HAPG4006", "100", """ "poolSize": 100 """, """ "parameters": { "max_connections": 200 }, """)]
    [InlineData("HAPG4006", "125", """ "poolSize": 125 """)]
    [InlineData("HAPG4006", "30", """ "poolSize": 31 """, "", """ "maxUserConnections": 30 """)]
    [InlineData("HAPG0007", "0", """ "poolSize": 0 """)]
    public void A_size_that_does_not_fit_is_reported_where_it_is(
        string rule,
        string at,
        string role,
        string postgres = "",
        string pooler = ""
    )
    {
        string manifest = Manifest($$""" {{postgres}} "roles": ["app", { "name": "jobs", {{role}} }], {{Shop}} """, pooler);

        ManifestDiagnostic found = Assert.Single(Samples.Compile(manifest).Diagnostics);
        Assert.Equal((rule, at), (found.Rule.Id, manifest.Substring(found.Location.Offset, found.Location.Length)));
    }

    private static string Manifest(string postgres, string pooler = "") =>
        $$"""
            { "name": "orders", "hosts": ["a", "b", "c"], "pgbouncer": { {{pooler}} }, "postgres": { {{postgres}} }, {{Samples.NoBackup}} }
            """;
}
