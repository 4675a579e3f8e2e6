using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>New passwords for a cluster that is written to.</summary>
[Collection(OnDeployedCluster.Name)]
public sealed class PasswordTests(DeployedCluster cluster)
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    [LongFact]
    public async Task Every_password_changes_while_a_client_writes()
    {
        RoleTopology role = cluster.Topology.Postgres.Roles[0];
        string database = cluster.Topology.Postgres.Databases.First(d => d.Owner == role.Name).Name;
        string variable = $"ROLE_{role.Name.ToUpperInvariant()}_PASSWORD";
        string application = As(cluster.Topology.PgBouncer.Port, role.Name, LabCluster.Variable(variable), database);
        Dictionary<string, string> before = Passwords();
        string shown;

        await using (MeasuringWriter writer = await MeasuringWriter.Start(application))
        {
            shown = await Rotate();
            await writer.WaitForRows(10, s_bound);
            await writer.Stop();
            string gap = FormattableString.Invariant(
                $"longest gap {writer.LongestGap.TotalSeconds:0.0} s, {writer.Failed} statements failed"
            );
            Measured.Note(
                $"all of the cluster's own passwords changed, writes through the pool: {gap}, {writer.AcknowledgedIds.Count} rows acknowledged"
            );
            Assert.Empty(await writer.LostRows(application));
        }
        shown += await Rotate(role.Name);

        Dictionary<string, string> after = Passwords();
        Assert.Equal(before.Keys.Order(), after.Keys.Order());
        Assert.Equal(before[variable], LabCluster.Variable($"{variable}_PREVIOUS"));
        Assert.All(
            // Those of roles that another test had in its manifest stay.
            before.Where(p =>
                !p.Key.Contains("BACKUP", StringComparison.Ordinal) && cluster.Topology.Secrets.Any(s => s.Variable == p.Key)
            ),
            p => Assert.NotEqual(p.Value, after[p.Key])
        );
        (await cluster.Swarm.Deploy("verify")).Succeeded();
        Assert.Equal(0, (await cluster.Swarm.Deploy("plan")).ExitCode);

        (string Role, string Variable, string Database)[] roles =
        [
            (cluster.Topology.Postgres.Superuser, "POSTGRES_SUPERUSER_PASSWORD", "postgres"),
            (cluster.Topology.Postgres.ReplicationUser, "POSTGRES_REPLICATION_PASSWORD", "postgres"),
            (cluster.Topology.Postgres.MonitorUser, "HAPOSTGRES_MONITOR_PASSWORD", "postgres"),
            (role.Name, variable, database),
        ];
        foreach ((string user, string name, string where) in roles)
        {
            await LogIn(As(cluster.Topology.HAProxy.PrimaryPort, user, after[name], where));
            PostgresException refused = await Assert.ThrowsAsync<PostgresException>(() =>
                LogIn(As(cluster.Topology.HAProxy.PrimaryPort, user, before[name], where))
            );
            Assert.Equal("28P01", refused.SqlState);
        }
        string[] all = [.. before.Values.Union(after.Values)];
        SecretScan.AssertNotIn(shown, "pgbouncer.ini", all);
        await new SecretScan(cluster).AssertNotAtEngines(all);
        await new SecretScan(cluster).AssertNotOnDisks(all);

        (await cluster.Swarm.Deploy("secrets", "rotate", "--rollback", "--yes")).Succeeded();
        await LogIn(application);
    }

    [LongFact]
    public async Task A_second_operator_fetches_what_commands_need()
    {
        DirectoryInfo own = Directory.CreateTempSubdirectory("hapostgres-operator-");
        try
        {
            (await cluster.Swarm.Deploy("secrets", "fetch", "--secrets", own.FullName)).Succeeded();
            Assert.Equal(File.ReadAllBytes($"{ExampleSwarm.Secrets}/tls/ca.crt"), File.ReadAllBytes($"{own.FullName}/tls/ca.crt"));
            string[] fetched = ["HAPOSTGRES_MONITOR_PASSWORD", "HAPROXY_STATS_PASSWORD"];
            Assert.Equal(fetched.Select(static v => $"{v}={LabCluster.Variable(v)}"), File.ReadLines($"{own.FullName}/.env"));
        }
        finally
        {
            own.Delete(recursive: true);
        }
    }

    /// <returns>What it said, and the command lines of all processes meanwhile.</returns>
    private async Task<string> Rotate(params string[] names)
    {
        Task<ShellResult> rotation = cluster.Swarm.Deploy(["secrets", "rotate", .. names, "--yes"]);
        string processes = await SecretScan.ProcessListsDuring(rotation);
        return processes + (await rotation).Succeeded().Output;
    }

    private static async Task LogIn(string connectionString)
    {
        await using NpgsqlConnection connection = new(connectionString);
        await connection.OpenAsync();
    }

    private string As(int port, string user, string password, string database) =>
        new NpgsqlConnectionStringBuilder(cluster.ConnectionString(port))
        {
            Username = user,
            Password = password,
            Database = database,
            SslCertificate = Path.Combine(ExampleSwarm.Secrets, "tls", "internal-client.crt"),
            SslKey = Path.Combine(ExampleSwarm.Secrets, "tls", "internal-client.key"),
        }.ConnectionString;

    private static Dictionary<string, string> Passwords() =>
        File.ReadLines(Path.Combine(ExampleSwarm.Secrets, ".env"))
            .Where(static l => l.Contains('=', StringComparison.Ordinal) && l[0] != '#')
            .Where(static l => !l.Contains("_PREVIOUS=", StringComparison.Ordinal))
            .ToDictionary(static l => l.Split('=', 2)[0], static l => l.Split('=', 2)[1]);
}
