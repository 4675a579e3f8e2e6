using System.Text.Json;
using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>The image's PgBouncer with a manifest's configuration, before a PostgreSQL of the manifest's version.</summary>
internal static class PooledServer
{
    /// <summary>The file in which a pooler keeps the dynamic configuration. These tests have no Patroni that could serve it.</summary>
    public const string PoolEntries = "/run/pgbouncer/pools.json";

    /// <summary>
    /// <c>own</c>: asks PostgreSQL as the superuser. <c>ask DATABASE [CONNECTION PARAMETER]...</c>: asks as the role "app" through the
    /// pool.
    /// </summary>
    private const string Server = """
        set -e
        initdb -N --pgdata=/tmp/data --auth=trust --username=postgres >/dev/null
        cat /test/postgresql.conf >>/tmp/data/postgresql.conf
        pg_ctl --pgdata=/tmp/data --log=/tmp/log --wait start -o "-c listen_addresses=127.0.0.1 -c unix_socket_directories=/tmp" >/dev/null
        /usr/local/bin/post-bootstrap "host=/tmp user=postgres dbname=postgres"
        until (: </dev/tcp/127.0.0.1/6432) 2>/dev/null; do sleep 0.1; done
        own() { psql -XAtq "host=/tmp user=postgres dbname=$1"; }
        pool="host=127.0.0.1 port=6432 user=app password=secret sslmode=require"
        ask() { psql -XAtq "$pool dbname=$1 ${2-}" 2>&1 || true; }

        """;

    /// <summary>The variable with which the stack limits a pooler's server connections, as NAME=VALUE.</summary>
    public static string TotalOf(ClusterTopology topology) => $"HAPG_MAX_SERVER_CONNECTIONS={new PoolerLimits(topology).Total}";

    /// <summary>The content of <see cref="PoolEntries"/>.</summary>
    public static string EntriesOf(ClusterTopology topology) => JsonSerializer.Serialize(RenderedStack.Of(topology).Dynamic);

    /// <param name="variables">NAME=VALUE, for the pooler.</param>
    /// <returns>What the script has said.</returns>
    public static async Task<string> Run(ClusterTopology topology, string script, params string[] variables)
    {
        Dictionary<string, string> pool = Certificates.Files(topology);
        pool["/run/secrets/pgbouncer_password"] = "secret";
        string configuration = Example.Text("pgbouncer/pgbouncer.ini", topology);
        string direct = Regex
            .Replace(configuration, "host=leader[^ ]*", "host=127.0.0.1")
            .Replace("host=/run/hapg port=5001", "host=127.0.0.1 port=5433", StringComparison.Ordinal)
            .Replace("server_tls_sslmode = verify-full", "server_tls_sslmode = disable", StringComparison.Ordinal);
        Assert.NotEqual(configuration, direct);
        pool["/etc/pgbouncer/pgbouncer.ini"] = direct;
        pool[PoolEntries] = EntriesOf(topology);
        await using Companion pooler = await Companion.Start(
            $"hapostgres/pgbouncer:{ProductVersion.Text}",
            pool,
            [
                "env",
                TotalOf(topology),
                .. variables,
                "bash",
                "-c",
                // As Swarm does, should it end.
                "while sleep 0.1; do /usr/local/bin/entrypoint; done",
            ]
        );
        Dictionary<string, string> files = new()
        {
            ["/etc/hapostgres/post-bootstrap.sql"] = Example.Text("patroni/post-bootstrap.sql", topology),
            ["/test/postgresql.conf"] = $"max_connections = {ConnectionBudget.Of(topology).MaxConnections}\n",
        };
        foreach (SecretFile secret in topology.Secrets.Where(static s => s.Kind == SecretKind.Password))
            files[$"/run/secrets/{secret.Target}"] = "secret";
        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg{topology.Postgres.Version}",
            Server + script,
            files,
            [.. pooler.Options, "--tmpfs", "/tmp:exec,mode=1777"]
        );
        Assert.True(code == 0, output + await pooler.Log());
        return output;
    }
}
