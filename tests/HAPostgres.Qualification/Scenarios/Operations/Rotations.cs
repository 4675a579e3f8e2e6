using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Npgsql;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>Rotates the internal passwords with one interruption, and then an application's password.</summary>
internal sealed class PasswordRotation : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string[] variables =
        [
            "ROLE_SHOP_PASSWORD",
            .. from secret in cluster.Topology.Secrets
            where secret.Kind == SecretKind.Password && !Regex.IsMatch(secret.Variable, "^ROLE_|_BACKUP_")
            select secret.Variable,
        ];
        string[] before = [.. variables.Select(LabCluster.Variable)];
        int port = cluster.Topology.HAProxy.PrimaryPort;
        string[] Logins() => [cluster.Login("shop", port), cluster.View.ConnectionString(port)];
        string[] previousLogins = Logins();

        string processes = await SecretScan.ProcessListsDuring(Rotate(cluster));

        string[] after = [.. variables.Select(LabCluster.Variable)];
        Assert.False(before.Intersect(after).Any(), "a password was not rotated");
        foreach ((string previous, string current) in previousLogins.Zip(Logins()))
        {
            await Sql.Execute(current, "SELECT 1");
            await AssertRejected(previous);
        }
        await new SecretScan(cluster.Lab, cluster.Topology).AssertNowhere(processes, [.. before, .. after]);

        await cluster.Hapg("secrets", "rotate", "--rollback", "--yes");
        await Sql.Execute(previousLogins[0], "SELECT 1");
    }

    private static async Task Rotate(LiveCluster cluster)
    {
        await cluster.KillAt("step 3 of", ["secrets", "rotate", "--yes"]);
        await cluster.Hapg("secrets", "rotate", "--yes");
        await cluster.Hapg("secrets", "rotate", "shop", "--yes");
    }

    private static async Task AssertRejected(string connectionString)
    {
        NpgsqlException error = await Assert.ThrowsAnyAsync<NpgsqlException>(() => Sql.Execute(connectionString, "SELECT 1"));
        Assert.Equal(PostgresErrorCodes.InvalidPassword, Failure.KindOf(error));
    }
}

/// <summary>Runs both phases, and interrupts the second one. The writer reads ca.crt again for each connection.</summary>
internal sealed class CaRotation : Scenario
{
    private static readonly string s_tls = Path.Combine(ExampleSwarm.Secrets, "tls");

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string[] keys = Keys();
        string previous = Assert.Single(Trusted());

        string processes = await SecretScan.ProcessListsDuring(Rotate(cluster));

        Assert.NotEqual(previous, Assert.Single(Trusted()));
        Assert.False(Keys().Intersect(keys).Any(), "a key was not replaced");
        foreach (string host in LiveCluster.Hosts)
        {
            await Sql.Execute(cluster.View.ConnectionString(cluster.Topology.PgBouncer.Port, host), "SELECT 1");
            await Sql.Execute(cluster.View.ConnectionString(cluster.Topology.HAProxy.PrimaryPort, host), "SELECT 1");
        }
        await new SecretScan(cluster.Lab, cluster.Topology).AssertNowhere(processes, [.. keys, .. Keys()]);
    }

    private static async Task Rotate(LiveCluster cluster)
    {
        await cluster.Hapg("certs", "rotate-ca", "--yes");
        Assert.Equal(2, Trusted().Length);
        await cluster.KillAt("step 3 of", ["certs", "rotate-ca", "--yes"]);
        await cluster.Hapg("certs", "rotate-ca", "--yes");
    }

    private static string[] Trusted()
    {
        X509Certificate2Collection all = [];
        all.ImportFromPemFile(Path.Combine(s_tls, "ca.crt"));
        return [.. all.Select(static c => c.Thumbprint)];
    }

    /// <summary>Returns the second line of each key's data, because the first lines of all keys start alike.</summary>
    private static string[] Keys() => [.. Directory.EnumerateFiles(s_tls, "*.key").Select(static f => File.ReadLines(f).ElementAt(2))];
}
