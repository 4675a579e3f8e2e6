using System.Text.Json.Nodes;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Images.Tests;

/// <summary>What PostgreSQL and PgBouncer let in while passwords change.</summary>
public class PasswordChangeTests
{
    /// <summary>Otherwise the server of the pool trusts its loopback interface.</summary>
    private const string AsksForPasswords =
        "sed -i '/^host/s/trust/scram-sha-256/' /tmp/data/pg_hba.conf && pg_ctl --pgdata=/tmp/data reload >/dev/null && sleep 1\n";

    /// <summary>With the rendered pg_hba and the lines that come before it meanwhile, and setup's certificates.</summary>
    [LongFact]
    public async Task Members_log_in_with_either_password_until_all_have_the_new_one()
    {
        ClusterTopology topology = Example.Compile(
            """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "roles": ["shop"], "hba": ["hostssl all shop samenet scram-sha-256"] } }"""
        );
        JsonObject closed = new()
        {
            ["postgresql"] = new JsonObject
            {
                ["pg_hba"] = new JsonArray([.. Artifacts.Patroni.HostAccess.Lines(topology).Select(static l => JsonValue.Create(l))]),
            },
        };
        Dictionary<string, string> files = new()
        {
            ["/etc/hapostgres/post-bootstrap.sql"] = Example.Text("patroni/post-bootstrap.sql", topology),
            [AgentScript.Path] = AgentScript.Text(topology),
            ["/closed"] = Lines(closed),
            ["/open"] = Lines(CertificateLogins.Open(closed, topology)),
        };
        foreach ((string name, string text) in Certificates.Files(topology))
            files["/files/" + Path.GetFileName(name)] = text;
        foreach (string target in topology.Secrets.Where(static s => s.Variable.Length > 0).Select(static s => s.Target))
            files[$"/files/{target}"] = $"old{target.Replace("_password", "", StringComparison.Ordinal)}";

        (int code, string output) = await ToolImage.Run(
            $"hapostgres/patroni:{ProductVersion.Text}-pg17",
            """
            set -eu
            cp /files/* /run/secrets && chmod 0600 /run/secrets/*
            initdb -N --pgdata=/tmp/data --auth=scram-sha-256 --username=postgres --pwfile=/run/secrets/superuser_password >/dev/null
            access() { cp "$1" /tmp/data/pg_hba.conf && pg_ctl --pgdata=/tmp/data reload >/dev/null && sleep 1; }
            cp /closed /tmp/data/pg_hba.conf
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --wait start -o "-c listen_addresses=127.0.0.1 -c unix_socket_directories=/tmp \
              -c log_statement=all -c shared_preload_libraries=pg_stat_statements -c ssl=on -c ssl_ca_file=/run/secrets/ca.crt \
              -c ssl_cert_file=/run/secrets/server.crt -c ssl_key_file=/run/secrets/server.crt.key" >/dev/null
            own="host=/tmp user=postgres dbname=postgres"
            /usr/local/bin/post-bootstrap "$own"
            psql -XAtq "$own" -c "CREATE EXTENSION pg_stat_statements"
            logs_in() { # ROLE PASSWORD [PARAMETER...]
              local client="sslcert=/run/secrets/internal-client.crt sslkey=/run/secrets/internal-client.key"
              [[ $1 != shop && $1 != pgbouncer* ]] || client=
              PGPASSWORD=$2 psql -XAtqw "host=patroni-a.orders.internal user=$1 dbname=postgres sslmode=verify-full sslrootcert=/run/secrets/ca.crt $client ${3-}" \
                -c "${4-SELECT}" >/dev/null 2>&1 && echo "$1: $2" || echo "$1: not $2"
            }
            change() { # WAITS 'ROLE=SECRET...' SECOND [DROPPED]
              printf -v request '{"leader": "patroni-a", "waits": %s, "roles": {%s}, "second": "%s", "dropped": "%s"}' \
                "$1" "$(sed -E 's/\w+/"&"/g; y/= /:,/' <<<"$2")" "$3" "${4-}"
              said=$(bash /etc/hapostgres/agent postgres.passwords.change "$request") || { echo "$said"; return 1; }
            }

            access /open
            echo "-- open, before"
            logs_in replicator newreplication replication=yes IDENTIFY_SYSTEM
            logs_in postgres newsuperuser sslcert=
            for target in superuser replication rewind monitor pgbouncer role_shop; do
              echo "new$target" >"/run/secrets/${target}_password"
            done
            change true "postgres=superuser_password replicator=replication_password rewind=rewind_password \
            shop=role_shop_password pgbouncer_next=pgbouncer_password" pgbouncer_next
            echo "-- open, after"
            logs_in replicator oldreplication replication=yes IDENTIFY_SYSTEM
            logs_in rewind oldrewind
            logs_in shop oldrole_shop
            logs_in shop newrole_shop
            logs_in pgbouncer oldpgbouncer '' "SELECT * FROM pgbouncer.user_lookup('shop')"
            logs_in pgbouncer_next newpgbouncer '' "SELECT * FROM pgbouncer.user_lookup('shop')"
            change false pgbouncer=pgbouncer_password pgbouncer_next
            access /closed
            echo "-- closed"
            for role in postgres:superuser replicator:replication rewind:rewind pgbouncer:pgbouncer; do
              logs_in "${role%:*}" "old${role#*:}"
              logs_in "${role%:*}" "new${role#*:}"
            done
            change false '' '' pgbouncer_next
            PGPASSWORD=newsuperuser psql -XAtqw "$own" -c "SELECT rolpassword FROM pg_authid WHERE rolname = 'rewind'" \
              >/run/secrets/role_shop_password
            change false shop=role_shop_password ''
            echo "-- by a verifier"
            logs_in shop newrewind
            PGPASSWORD=newsuperuser psql -XAtqw "$own" -c "SELECT count(*) FROM pg_roles WHERE rolname = 'pgbouncer_next'" \
              -c "SELECT query FROM pg_stat_statements WHERE query LIKE '%SCRAM%' OR query LIKE '%newrole%'"
            ! grep -E 'new(superuser|role_shop|pgbouncer)|SCRAM-SHA-256\$' /tmp/log
            """,
            files,
            ["--tmpfs", "/tmp:exec,mode=1777", "--tmpfs", "/run/secrets:mode=1777", "--add-host", "patroni-a.orders.internal:127.0.0.1"]
        );

        Assert.True(code == 0, output);
        Assert.Equal(
            """
            -- open, before
            replicator: newreplication
            postgres: not newsuperuser
            -- open, after
            replicator: oldreplication
            rewind: oldrewind
            shop: not oldrole_shop
            shop: newrole_shop
            pgbouncer: oldpgbouncer
            pgbouncer_next: newpgbouncer
            -- closed
            postgres: not oldsuperuser
            postgres: newsuperuser
            replicator: not oldreplication
            replicator: newreplication
            rewind: not oldrewind
            rewind: newrewind
            pgbouncer: not oldpgbouncer
            pgbouncer: newpgbouncer
            -- by a verifier
            shop: newrewind
            0

            """,
            output
        );
    }

    [LongFact]
    public async Task The_pooler_lets_clients_in_as_a_second_role_while_its_own_has_another_password() =>
        Assert.Equal(
            "1\n",
            await PooledServer.Run(
                Example.Compile("""{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": ["app"] } }"""),
                AsksForPasswords
                    + """
                    own postgres <<<"ALTER ROLE pgbouncer PASSWORD 'another'; CREATE ROLE pgbouncer_next LOGIN IN ROLE pgbouncer PASSWORD 'secret'"
                    ask app <<<'SELECT 1'
                    """,
                "HAPG_LOOKUP_ROLE=pgbouncer_next"
            )
        );

    /// <summary>The pooler has no key for another connection until somebody brings it the new password.</summary>
    [LongFact]
    public async Task Open_connections_of_a_role_go_on_and_wait_for_the_first_login_with_its_new_password() =>
        Assert.Equal(
            """
            goes on
            old: refused
            new: lets in
            another server: True

            """,
            await PooledServer.Run(
                Example.Compile(
                    """{ "name": "orders", "hosts": ["a", "b", "c"], "postgres": { "databases": ["app"] }, "pgbouncer": { "poolMode": "transaction", "minPoolSize": 0 } }"""
                ),
                AsksForPasswords
                    + """
                    cat >/tmp/clients.py <<'END'
                    import os, subprocess, threading, time, psycopg2
                    def client(password):
                        connection = psycopg2.connect(f'host=127.0.0.1 port=6432 user=app dbname=app sslmode=require password={password}')
                        connection.autocommit = True
                        return connection.cursor()
                    def server(cursor):
                        cursor.execute('SELECT pg_backend_pid()')
                        return cursor.fetchone()[0]
                    one, two = client('secret'), client('secret')
                    first = server(one)
                    subprocess.run(['psql', '-XAtq', 'host=/tmp user=postgres dbname=postgres', '-c', "ALTER ROLE app PASSWORD 'new'"], check=True)
                    print('goes on' if server(two) == first else 'has another server')
                    one.execute('BEGIN')
                    server(one)
                    answers = []
                    waiting = threading.Thread(target=lambda: answers.append(server(two)))
                    waiting.start()
                    time.sleep(2)
                    assert not answers
                    try:
                        client('secret')
                    except psycopg2.OperationalError:
                        print('old: refused')
                    client('new')
                    print('new: lets in')
                    waiting.join(30)
                    print('another server:', bool(answers) and answers[0] != first, flush=True)
                    os._exit(0)
                    END
                    python3 /tmp/clients.py
                    """
            )
        );

    private static string Lines(JsonObject dynamic) =>
        string.Concat(dynamic["postgresql"]!["pg_hba"]!.AsArray().Select(static l => $"{l}\n"));
}
