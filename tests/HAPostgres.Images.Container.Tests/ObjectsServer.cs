using System.Text;
using HAPostgres.Objects;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Swarm;
using HAPostgres.Runtime.Workflows.Deploy;

namespace HAPostgres.Images.Tests;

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

    /// <returns>The output of objects.sh, with its errors.</returns>
    private Task<string> RunObjects(ClusterTopology topology, string sql) =>
        Ask(
            topology,
            $"""
            export HAPG_HOSTS="$at" HAPG_PORT=5432 HAPG_SUPERUSER=postgres HAPG_SESSION=read-write
            export HAPG_ROLES='{string.Join(' ', topology.Postgres.Roles.Select(static r => r.Name))}'
            export HAPG_DATABASES='{string.Join(' ', topology.Postgres.Databases.Select(static d => d.Name))}'
            HAPG_SQL=$(</etc/hapostgres/sql) bash /etc/hapostgres/objects.sh
            """,
            sql
        );

    public async Task<DeclaredObjects> Look(ClusterTopology topology, string sql = "")
    {
        string output = await RunObjects(topology, sql);
        Assert.All(output.Split('\n', StringSplitOptions.RemoveEmptyEntries), l => Assert.True(l.StartsWith('['), $"{output}\n{sql}"));
        return new(DeclaredObjects.Read(output.Split('\n', StringSplitOptions.RemoveEmptyEntries)), Follows: false);
    }

    /// <returns>What was done.</returns>
    public async Task<IReadOnlyList<ObjectStep>> Deploy(ClusterTopology topology, ClusterTopology? deployed = null)
    {
        ClusterTopology[] earlier = deployed is null ? [] : [deployed];
        IReadOnlyList<ObjectStep> steps = (await Look(topology)).Steps(topology, earlier);
        if (steps.Count > 0)
            Assert.DoesNotContain((await Look(topology, Script(steps))).Steps(topology, earlier), static s => !DatabaseFiles.IsFile(s.Key));
        return steps;
    }

    /// <returns>The output of a deployment that is expected to fail.</returns>
    public async Task<string> TryDeploy(ClusterTopology topology) =>
        await RunObjects(topology, Script((await Look(topology)).Steps(topology, [])));

    private static string Script(IReadOnlyList<ObjectStep> steps)
    {
        ObjectScript script = new(isFirstStart: false);
        return script.Begin + script.Of(steps);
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
            export HAPG_BEGIN='{UnwrappedFile.Of(text).Begin}' HAPG_OVERLOAD_CHECK=$(</etc/hapostgres/sql)
            bash /etc/hapostgres/run-file.sh || true
            """,
            ObjectScript.OverloadCheck,
            new() { [$"/etc/hapostgres/{file}"] = UnwrappedFile.Of(text).Body }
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

    /// <summary>Runs SQL in a login of a role of the manifest.</summary>
    public Task<string> QueryAs(string role, string database, string sql) =>
        Ask(null, $"PGPASSWORD='secret of {role}' psql -XAtq 'host={At} user={role} dbname={database}'", sql);

    /// <summary>Leaves a session open in a transaction that has run the SQL, until <see cref="EndTransaction"/>.</summary>
    public async Task OpenTransaction(string database, string sql) =>
        Assert.Equal(
            "",
            await Ask(
                null,
                $"""
                PGAPPNAME=open psql -XAtq "host=$at user=postgres dbname={database}" \
                  -c BEGIN -c "$(cat)" -c 'SELECT pg_sleep(600)' <&0 &>/dev/null &
                until psql -XAtq "host=$at user=postgres" -c "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'" | grep -q 1; do
                  sleep 0.1
                done
                """,
                sql
            )
        );

    public Task EndTransaction() => Query("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'open'");

    public ValueTask DisposeAsync() => _container.DisposeAsync();

    /// <summary>Runs a script; the server is at <c>$at</c>.</summary>
    public Task<string> Ask(ClusterTopology? topology, string script, string sql = "", Dictionary<string, string>? files = null)
    {
        files = new(files ?? [])
        {
            ["/etc/hapostgres/sql"] = sql,
            ["/etc/hapostgres/post-bootstrap.sql"] = topology is null ? "" : Example.Text("patroni/post-bootstrap.sql", topology),
            ["/run/secrets/pgbouncer_password"] = "pool",
            ["/run/secrets/monitor_password"] = "monitor",
            ["/run/secrets/superuser_password"] = "superuser",
        };
        foreach (string name in new[] { "objects.sh", "run-file.sh", "drop-objects.sh", "package-use.sh", "damaged-relations.sh" })
            files[$"/etc/hapostgres/{name}"] = SwarmJobScripts.ReadForSuperuser(name);
        foreach (RoleTopology role in topology?.Postgres.Roles ?? [])
            files[$"/run/secrets/{role.PasswordTarget}"] = Secrets.GetValueOrDefault(role.PasswordTarget, $"secret of {role.Name}");
        return _container.Ask($"at={At}\n{{ {script}\n}} </etc/hapostgres/sql 2>&1", files);
    }
}
