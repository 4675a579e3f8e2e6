using HAPostgres.Runtime;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The example cluster. A test must leave it healthy and unchanged.</summary>
public sealed class DeployedCluster : SharedSwarm
{
    private static readonly TimeSpan s_bound = TimeSpan.FromMinutes(4);

    private string? _verifiedObjects;
    private string? _verifiedCatalog;
    private string[] _originalSecrets = [];

    protected override async Task Prepare()
    {
        (await Swarm.Deploy("up", "--yes")).Succeeded();
        _originalSecrets = await MountedSecrets();
        await Verify();
    }

    protected override async Task<bool> VerifyAfterTest()
    {
        await Verify();
        // A rotation renames secrets, and "docker stack deploy" knows only the original names.
        return !_originalSecrets.Except(await MountedSecrets()).Any();
    }

    private async Task Verify()
    {
        if (await SwarmObjects() != _verifiedObjects)
            await WaitUntilHostsAreBack(s_bound);
        await WaitUntilHealthy(s_bound);
        await Task.WhenAll(
            from host in Topology.Hosts
            from role in new[] { (Topology.Postgres.MonitorUser, "HAPOSTGRES_MONITOR_PASSWORD"), ("odoo", "ROLE_ODOO_PASSWORD") }
            select UntilPoolServes(host.Name, role.Item1, Variable(role.Item2))
        );
        // A plan is slow, so it runs only after a change.
        if ((await SwarmObjects(), await Catalog()) != (_verifiedObjects, _verifiedCatalog))
        {
            (await Swarm.Deploy("plan")).Succeeded();
            (_verifiedObjects, _verifiedCatalog) = (await SwarmObjects(), await Catalog());
        }
    }

    /// <summary>The primary's roles, databases and settings.</summary>
    private async Task<string> Catalog()
    {
        await using var primary = NpgsqlDataSource.Create(ConnectionString(Topology.PgBouncer.Port));
        await using NpgsqlCommand query = primary.CreateCommand(
            """
            SELECT string_agg(entry, ' ' ORDER BY entry) FROM (
              SELECT r::text FROM pg_roles r
              UNION ALL SELECT m::text FROM pg_auth_members m
              UNION ALL SELECT s::text FROM pg_db_role_setting s
              UNION ALL SELECT (datname, datdba, datconnlimit, datacl)::text FROM pg_database
              UNION ALL SELECT (name, setting, pending_restart)::text FROM pg_settings
            ) catalog (entry)
            """
        );
        return (string)(await query.ExecuteScalarAsync())!;
    }

    /// <summary>After a failover, PgBouncer reports the login that failed then to the next client of that pool.</summary>
    private async Task UntilPoolServes(string host, string role, string password)
    {
        await using var pool = NpgsqlDataSource.Create(
            new NpgsqlConnectionStringBuilder(ConnectionString(Topology.PgBouncer.Port, host))
            {
                Username = role,
                Password = password,
                Database = role,
            }
        );
        await using NpgsqlCommand query = pool.CreateCommand("SELECT 1");
        Exception? failure = null;
        bool serves = await Wait.UntilAsync(
            TimeProvider.System,
            s_bound,
            async () => (failure = await Record.ExceptionAsync(query.ExecuteScalarAsync)) is null,
            CancellationToken.None
        );
        Assert.True(serves, $"{role} cannot use the pooler on {host}: {failure?.Message}");
    }

    /// <summary>The tasks and the configs, which include the command history.</summary>
    private async Task<string> SwarmObjects() =>
        string.Join(' ', [.. await List("stack", "ps", "--quiet", Topology.Name), .. await List("config", "ls", "--quiet")]);

    private async Task<string[]> MountedSecrets() =>
        await List([
            "service",
            "inspect",
            "--format={{range .Spec.TaskTemplate.ContainerSpec.Secrets}}{{println .SecretName}}{{end}}",
            .. await List("stack", "services", "--quiet", Topology.Name),
        ]);

    private async Task<string[]> List(params string[] arguments) =>
        [.. (await Swarm.Lab.Docker("node1", arguments)).Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order()];
}

/// <summary>The tests that share the cluster, because a deployment takes a minute.</summary>
[CollectionDefinition(Name)]
public sealed class OnDeployedCluster : ICollectionFixture<DeployedCluster>
{
    public const string Name = "deployed cluster";
}
