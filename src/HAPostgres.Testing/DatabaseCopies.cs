using HAPostgres.Objects;
using HAPostgres.Runtime;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Dev;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;
using Npgsql;
using static HAPostgres.Objects.SqlText;

namespace HAPostgres.Testing;

/// <summary>Copies test databases from a template, which is deployed like the declared database and accepts no connections.</summary>
internal sealed class DatabaseCopies(CommandContext context, DevConnections connections)
{
    private ClusterTopology Topology => context.Topology;

    public async Task<string> CreateAsync(DatabaseTopology declared, CancellationToken cancel)
    {
        await using NpgsqlConnection connection = await OpenAsync(cancel);
        string template = await TemplateAsync(connection, declared, cancel),
            name = $"hapg_test_{Guid.NewGuid():N}";
        await Database.ExecuteAsync(
            connection,
            $"CREATE DATABASE {name} OWNER {Name(declared.Owner)} TEMPLATE {template} CONNECTION LIMIT {declared.ConnectionLimit ?? -1}",
            cancel
        );
        // PostgreSQL does not copy the settings and privileges of the database itself.
        string[] statements =
        [
            $"REVOKE ALL ON DATABASE {name} FROM PUBLIC;",
            .. declared.Grants.Select(g => $"GRANT CONNECT ON DATABASE {name} TO {Name(g.Role)};"),
            .. DeclaredSettings.Of(new(ItemKey.Database, name, ""), declared.Settings, Topology.Postgres.Version).Select(static s => s.Set),
        ];
        await Database.ExecuteAsync(connection, string.Join('\n', statements), cancel);
        await WaitForReplicasAsync(connection, cancel);
        return name;
    }

    public async Task<int> DropAsync(string name, CancellationToken cancel)
    {
        await using NpgsqlConnection connection = await OpenAsync(cancel);
        return await DropAsync(connection, name, cancel);
    }

    private static Task<int> DropAsync(NpgsqlConnection connection, string name, CancellationToken cancel) =>
        Database.ExecuteAsync(connection, $"DROP DATABASE IF EXISTS {Name(name)} WITH (FORCE)", cancel);

    /// <summary>The name contains a hash of the declaration and the SQL files, so a change leads to a new template.</summary>
    private async Task<string> TemplateAsync(NpgsqlConnection connection, DatabaseTopology declared, CancellationToken cancel)
    {
        string prefix = $"hapg_template_{DevTopology.ShortHash(declared.Name)}_",
            template = prefix + DevTopology.ShortHash(TopologyDigest.Of(Topology) + string.Concat(DatabaseFiles.Sums(context).Values));
        if ((await NamesAsync("NOT datallowconn")).Contains(template))
            return template;
        foreach (string outdated in await NamesAsync("true"))
            await DropAsync(connection, outdated, cancel);
        using CommandContext deployment = context.With(
            Topology with
            {
                Postgres = Topology.Postgres with { Databases = Renamed(declared, template).ToEquatableArray() },
            }
        );
        try
        {
            await ObjectUpdate.RunAsync(deployment, before: new(), typed: [], deferred: static key => key.Kind != ItemKey.Database, cancel);
        }
        catch (DeployException e)
        {
            throw DeployException.Failed(
                $"The template for copies of {declared.Name} could not be created. {e.Message}",
                "The database's SQL files must also work in a second database with another name.",
                e
            );
        }
        await Database.ExecuteAsync(connection, $"ALTER DATABASE {template} ALLOW_CONNECTIONS false", cancel);
        return template;

        Task<string[]> NamesAsync(string condition) =>
            Database.ScalarAsync<string[]>(
                connection,
                $"SELECT array(SELECT datname::text FROM pg_database WHERE starts_with(datname, '{prefix}') AND {condition})",
                cancel
            );
    }

    /// <summary>The database under another name, preceded by the declared databases that it is a copy of.</summary>
    private IEnumerable<DatabaseTopology> Renamed(DatabaseTopology database, string name)
    {
        // pg_cron can exist in only one database of a cluster.
        DatabaseTopology renamed = database with
        {
            Name = name,
            Extensions = database.Extensions.Where(static e => e != "pg_cron").ToEquatableArray(),
        };
        return Topology.Postgres.Databases.FirstOrDefault(d => d.Name == database.Template) is { } original
            ? Renamed(original, $"{name}_").Append(renamed with { Template = $"{name}_" })
            : [renamed];
    }

    /// <summary>A test may connect to a replica immediately.</summary>
    private async Task WaitForReplicasAsync(NpgsqlConnection connection, CancellationToken cancel)
    {
        string position = await Database.ScalarAsync<string>(connection, "SELECT pg_current_wal_flush_lsn()::text", cancel),
            members = string.Join(", ", Topology.Patroni.Members.Select(static m => Literal(m.Name))),
            replayed = $"SELECT count(*) = 0 FROM pg_stat_replication WHERE application_name IN ({members}) AND replay_lsn < '{position}'";
        if (
            !await Wait.UntilAsync(
                context.Clock,
                context.Options.Timeout,
                () => Database.ScalarAsync<bool>(connection, replayed, cancel),
                cancel,
                eager: true
            )
        )
            throw new DeployException(ExitCode.TimedOut, "The new database has not reached the replicas.", "Run 'hapg dev doctor'.");
    }

    private async Task<NpgsqlConnection> OpenAsync(CancellationToken cancel)
    {
        string superuser = Topology.Postgres.Superuser;
        NpgsqlConnectionStringBuilder text = new(
            connections.ConnectionString(Topology.HAProxy.PrimaryPort, "postgres", superuser).ConnectionString
        )
        {
            Password = connections.Password(superuser),
            SslCertificate = context.Secrets.TlsFile($"{ServiceNames.InternalClient}.crt"),
            SslKey = context.Secrets.TlsFile($"{ServiceNames.InternalClient}.key"),
            Options =
                "-c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 "
                + "-c default_transaction_read_only=off -c synchronous_commit=on",
            CommandTimeout = (int)context.Options.Timeout.TotalSeconds,
            Pooling = false,
        };
        NpgsqlConnection connection = new(text.ConnectionString);
        await connection.OpenAsync(cancel);
        return connection;
    }
}
