using System.Text;
using HAPostgres.Objects;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Postgres;
using HAPostgres.Runtime.Workflows.Deploy;

namespace HAPostgres.Images.Tests;

/// <summary>A server that Patroni has just made, on which <c>deploy</c> runs what it runs on the leader.</summary>
internal sealed class ObjectsServer : IAsyncDisposable
{
    private const string At = "/tmp/server";
    private static readonly string s_agent = AgentScript.Text(Example.Compile("""{ "name": "orders", "hosts": ["a"] }"""));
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
            mkdir "$at" && ln -s "$at" "$at.orders.internal"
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

    /// <param name="members">A JSON array; see <see cref="AgentScript.Functions"/>.</param>
    public async Task<AgentResult<T>> Run<T>(
        IAgentRequest<T> request,
        ClusterTopology? topology = null,
        Dictionary<string, string>? files = null,
        string members = $"[\"{At}\"]"
    )
    {
        files = new(files ?? []) { [AgentScript.Path] = s_agent };
        return AgentScript.Read<T>(await Ask(topology, $"MEMBERS='{members}' {AgentScript.Call(request)}", files: files));
    }

    public async Task<DeclaredObjects> Look(ClusterTopology topology) =>
        Found((await Run(new DeclaredObjects.ReadObjects(Roles(topology), Databases(topology), Standby: false))).Value);

    /// <returns>What was done.</returns>
    public async Task<IReadOnlyList<ObjectStep>> Deploy(ClusterTopology topology, ClusterTopology? deployed = null)
    {
        ClusterTopology[] earlier = deployed is null ? [] : [deployed];
        DeclaredObjects before = await Look(topology);
        IReadOnlyList<ObjectStep> steps = before.Steps(topology, earlier);
        if (steps.Count == 0)
            return steps;
        (DeclaredObjects.Item[] items, string[] warnings) = (await Change(topology, before, steps)).Value;
        Assert.DoesNotContain(Found(items).Steps(topology, earlier), static s => !DatabaseFiles.IsFile(s.Key));
        Assert.Empty(warnings);
        return steps;
    }

    /// <returns>The error of a deployment that is expected to fail.</returns>
    public async Task<string> TryDeploy(ClusterTopology topology)
    {
        DeclaredObjects before = await Look(topology);
        return (await Change(topology, before, before.Steps(topology, []))).Error;
    }

    private Task<AgentResult<DeclaredObjects.Changed>> Change(
        ClusterTopology topology,
        DeclaredObjects before,
        IReadOnlyList<ObjectStep> steps
    )
    {
        ObjectScript script = new(isFirstStart: false);
        var passwords = topology.Postgres.Roles.Select(static r => r.PasswordTarget).ToDictionary(SqlText.PasswordVariable);
        var outdated = OutdatedSessions.Of(steps, before.Found);
        return Run(
            new DeclaredObjects.ChangeObjects(Roles(topology), Databases(topology), script.Begin + script.Of(steps), passwords, outdated),
            topology
        );
    }

    private static DeclaredObjects Found(DeclaredObjects.Item[] items) => new(DeclaredObjects.ByKey(items), Follows: false);

    private static string[] Roles(ClusterTopology topology) => [.. topology.Postgres.Roles.Select(static r => r.Name)];

    private static string[] Databases(ClusterTopology topology) =>
        [.. topology.Postgres.Databases.Select(static d => d.Name), topology.Postgres.MonitorUser];

    /// <returns>What the server objects to; empty where the file ran.</returns>
    public async Task<string> RunFile(ClusterTopology topology, string file, string text)
    {
        var database = topology.Postgres.Databases[0];
        var unwrapped = UnwrappedFile.Of(text);
        string sum = DatabaseFiles.SumOf(Encoding.UTF8.GetBytes(text));
        SqlFileRun.Request request = new(database.Name, database.Owner, file, sum, unwrapped.Begin, ObjectScript.OverloadCheck);
        return (await Run(request, topology, new() { [$"/etc/hapostgres/{file}"] = unwrapped.Body })).Error;
    }

    /// <returns>What is there afterwards, or why nothing was dropped.</returns>
    public async Task<string> Drop(string roles, string databases, bool drop = true)
    {
        var result = await Run(new ObjectRemoval.Request(roles.Split(' '), databases.Split(' '), drop));
        return result.Succeeded ? string.Join(", ", result.Value.Select(static f => $"{f.Kind} {f.Name}")) : result.Error;
    }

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
            ["/run/secrets/replication_password"] = "replication",
            ["/run/secrets/rewind_password"] = "rewind",
            ["/run/secrets/superuser_password"] = "superuser",
        };
        foreach (RoleTopology role in topology?.Postgres.Roles ?? [])
            files[$"/run/secrets/{role.PasswordTarget}"] = Secrets.GetValueOrDefault(role.PasswordTarget, $"secret of {role.Name}");
        return _container.Ask($"at={At}\n{{ {script}\n}} </etc/hapostgres/sql 2>&1", files);
    }
}
