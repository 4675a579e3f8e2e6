using System.Text;
using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Artifacts.Tests.Tools;

/// <summary>A server that Patroni has just made, on which <c>deploy</c> runs what it runs on the leader.</summary>
internal sealed class ObjectsServer : IAsyncDisposable
{
    private const string At = "/tmp/server";
    private readonly ToolContainer _container;

    private ObjectsServer(ToolContainer container) => _container = container;

    /// <summary>Of roles whose secret is not "secret of NAME", by their files.</summary>
    public Dictionary<string, string> Secrets { get; } = [];

    public static async Task<ObjectsServer> Start(ClusterTopology topology)
    {
        ObjectsServer server = new(await ToolContainer.Open($"hapostgres/patroni:{ProductVersion.Text}-pg17"));
        string output = await server.Ask(
            topology,
            """
            mkdir "$at"
            initdb --pgdata="$at/data" --auth=scram-sha-256 --username=postgres --locale-provider=builtin --locale=C.UTF-8 --no-sync --pwfile=<(echo superuser) >/dev/null
            printf 'local all postgres trust\nlocal replication postgres trust\nlocal all all scram-sha-256\n' >"$at/data/pg_hba.conf"
            pg_ctl --pgdata="$at/data" --log="$at/log" --wait start \
              -o "-c listen_addresses= -c unix_socket_directories=$at -c fsync=off -c log_statement=all" >/dev/null
            /usr/local/bin/post-bootstrap "host=$at user=postgres dbname=postgres"
            """
        );
        Assert.Equal("", output);
        return server;
    }

    public async Task<DeclaredObjects> Look(ClusterTopology topology, string sql = "")
    {
        string output = await Ask(
            topology,
            $"""
            export HAPG_HOSTS="$at" HAPG_PORT=5432 HAPG_SUPERUSER=postgres HAPG_SESSION=read-write
            export HAPG_ROLES='{string.Join(' ', topology.Postgres.Roles.Select(static r => r.Name))}'
            export HAPG_DATABASES='{string.Join(' ', topology.Postgres.Databases.Select(static d => d.Name))}'
            HAPG_SQL=$(</etc/hapostgres/sql) bash /etc/hapostgres/objects.sh
            """,
            sql
        );
        Assert.All(output.Split('\n', StringSplitOptions.RemoveEmptyEntries), l => Assert.True(l.StartsWith('['), $"{output}\n{sql}"));
        return new(DeclaredObjects.Read(output.Split('\n', StringSplitOptions.RemoveEmptyEntries)), Follows: false);
    }

    /// <returns>What was done.</returns>
    public async Task<IReadOnlyList<ObjectStep>> Deploy(ClusterTopology topology, ClusterTopology? deployed = null)
    {
        IReadOnlyList<ObjectStep> steps = (await Look(topology)).Steps(topology, deployed is null ? [] : [deployed]);
        ObjectScript script = new(isFirstStart: false);
        if (steps.Count > 0)
            Assert.Empty((await Look(topology, script.Begin + script.Of(steps))).Steps(topology, []));
        return steps;
    }

    /// <returns>What the server objects to; empty where the file ran.</returns>
    public Task<string> RunFile(ClusterTopology topology, string file, string text) =>
        Ask(
            topology,
            $"""
            export HAPG_HOSTS="$at" HAPG_PORT=5432 HAPG_SUPERUSER=postgres HAPG_DATABASE={topology.Postgres.Databases[0].Name}
            export HAPG_OWNER={topology.Postgres.Databases[0].Owner} HAPG_FILE={file} HAPG_SUM={DatabaseFiles.SumOf(
                Encoding.UTF8.GetBytes(text)
            )}
            export PGPASSFILE=/tmp/pgpass
            umask 077
            bash /etc/hapostgres/run-file.sh || true
            """,
            files: new() { [$"/etc/hapostgres/{file}"] = text }
        );

    /// <returns>What is there afterwards, or why nothing was dropped.</returns>
    public Task<string> Drop(string roles, string databases, bool drop = true) =>
        Ask(
            null,
            $"""
            export HAPG_HOSTS="$at" HAPG_PORT=5432 HAPG_SUPERUSER=postgres HAPG_ROLES='{roles}' HAPG_DATABASES='{databases}' HAPG_DROP={(
                drop ? 1 : 0
            )}
            bash /etc/hapostgres/drop-objects.sh || true
            """
        );

    public Task<string> Query(string sql, string database = "postgres") =>
        Ask(null, $"psql -XAtq 'host={At} user=postgres dbname={database}'", sql);

    public ValueTask DisposeAsync() => _container.DisposeAsync();

    /// <summary>Runs a script; the server is at <c>$at</c>.</summary>
    public Task<string> Ask(ClusterTopology? topology, string script, string sql = "", Dictionary<string, string>? files = null)
    {
        files = new(files ?? [])
        {
            ["/etc/hapostgres/sql"] = sql,
            ["/etc/hapostgres/objects.sh"] = File.ReadAllText(Path.Combine(Example.Root, "src/HAPostgres.Runtime/Postgres/objects.sh")),
            ["/etc/hapostgres/run-file.sh"] = File.ReadAllText(Path.Combine(Example.Root, "src/HAPostgres.Runtime/Postgres/run-file.sh")),
            ["/etc/hapostgres/drop-objects.sh"] = File.ReadAllText(
                Path.Combine(Example.Root, "src/HAPostgres.Runtime/Rollout/drop-objects.sh")
            ),
            ["/etc/hapostgres/post-bootstrap.sql"] = topology is null ? "" : Example.Text("patroni/post-bootstrap.sql", topology),
            ["/run/secrets/pgbouncer_password"] = "pool",
            ["/run/secrets/monitor_password"] = "monitor",
        };
        foreach (RoleTopology role in topology?.Postgres.Roles ?? [])
            files[$"/run/secrets/{role.PasswordTarget}"] = Secrets.GetValueOrDefault(role.PasswordTarget, $"secret of {role.Name}");
        return _container.Ask($"at={At}\n{{ {script}\n}} </etc/hapostgres/sql 2>&1", files);
    }
}
