using HAPostgres.Runtime.Secrets;

namespace HAPostgres.Images.Tests;

/// <summary>Roles without a password, and those of whose password the cluster has the verifier alone, on a real server.</summary>
public class RolePasswordTests
{
    [LongFact]
    public async Task A_password_goes_and_comes_with_the_manifest()
    {
        ClusterTopology without = Topology("""{ "name": "ldap", "disablePassword": true }"""),
            with = Topology("\"ldap\"");
        Assert.DoesNotContain(without.Secrets, static s => s.Target == "role_ldap_password");
        await using ObjectsServer server = await ObjectsServer.Start(without);
        const string Look = "SELECT rolcanlogin, rolpassword IS NULL FROM pg_authid WHERE rolname = 'ldap'";
        Assert.Equal("t|t\n", await server.Query(Look));

        Assert.Equal(
            "role ldap password: no -> yes",
            $"{(await server.Deploy(with, without)).Single(static s => s.Key.What == "password")}"
        );
        Assert.Equal("ldap\n", await LogIn(server, "ldap", "secret of ldap"));

        await server.Deploy(without, with);
        Assert.Equal("t|t\n", await server.Query(Look));
    }

    [LongFact]
    public async Task A_verifier_lets_in_who_knows_its_password_and_is_no_password_itself()
    {
        ClusterTopology before = Topology("\"web\""),
            after = Topology("\"web\", \"shop\"");
        await using ObjectsServer server = await ObjectsServer.Start(before);
        async Task<string> VerifierOf(string password) =>
            (await server.Query($"ALTER ROLE web PASSWORD '{password}'; SELECT rolpassword FROM pg_authid WHERE rolname = 'web'")).Trim();
        string first = await VerifierOf("first"),
            second = await VerifierOf("second");
        Assert.True(ScramVerifier.Is(first));

        server.Secrets["role_shop_password"] = first;
        await server.Deploy(after, before);
        Assert.Equal("shop\n", await LogIn(server, "shop", "first"));
        Assert.Contains("authentication failed", await LogIn(server, "shop", first), StringComparison.Ordinal);

        server.Secrets["role_app_password"] = second;
        Assert.Contains("SCRAM verifier", await server.RunFile(after, "a.sql", "SELECT 1"), StringComparison.Ordinal);
    }

    private static Task<string> LogIn(ObjectsServer server, string role, string password) =>
        server.Ask(null, $"PGPASSWORD='{password}' psql -XAtq \"host=$at user={role} dbname=postgres\" -c 'SELECT current_user' || true");

    private static ClusterTopology Topology(string roles) =>
        Example.Compile($$"""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": ["app", {{roles}}] } }""");
}
