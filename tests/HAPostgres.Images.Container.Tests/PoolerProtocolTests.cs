namespace HAPostgres.Images.Tests;

/// <summary>When the pooler releases a server connection in transaction pooling, and which logins it rejects.</summary>
public class PoolerProtocolTests
{
    private static readonly ClusterTopology s_oneConnection = Example.Compile(
        """
        { "name": "orders", "hosts": ["a", "b", "c"],
          "postgres": { "roles": ["app", { "name": "jobs", "poolMode": "session" }], "databases": [{ "name": "shop", "owner": "app" }] },
          "pgbouncer": { "poolMode": "transaction", "defaultPoolSize": 1, "reservePoolSize": 0, "queryWaitTimeout": "20s" } }
        """
    );

    private const string Ready = "until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done\n";

    [Fact]
    public async Task A_rejected_COPY_releases_its_server_connection()
    {
        string output = await PooledServer.Run(
            s_oneConnection,
            Ready
                + """
                ask shop <<<'CREATE TABLE item (id int)'
                timeout 40 python3 - "$pool dbname=shop" <<'END'
                import select, sys, psycopg2
                importer, other = (psycopg2.connect(sys.argv[1]) for _ in range(2))
                importer.autocommit = other.autocommit = True
                def count(connection):
                    cursor = connection.cursor()
                    cursor.execute('SELECT count(*) FROM item')
                    return cursor.fetchone()[0]
                class Rows:
                    # The client still sends rows after the server has rejected one.
                    def __init__(self, ending):
                        self.chunks, self.ending = ['text\n' * 5000, '1\n'], ending
                    def read(self, _):
                        if len(self.chunks) == 1:
                            select.select([importer], [], [], 30)
                        return self.chunks.pop(0) if self.chunks else self.ending()
                for ending in str, lambda: 1 / 0:
                    try:
                        importer.cursor().copy_expert('COPY item FROM STDIN', Rows(ending))
                    except psycopg2.Error as error:
                        print(error.pgcode, count(other), count(importer), count(other))
                END
                """
        );

        Assert.Equal("22P02 0 0 0\n22P02 0 0 0\n", output);
    }

    /// <summary>Some drivers send rows without waiting for the server's response to <c>COPY</c>.</summary>
    [LongFact]
    public async Task Rows_that_are_sent_early_release_the_server_connection_only_if_they_are_complete()
    {
        string output = await PooledServer.Run(
            s_oneConnection,
            Ready
                + """
                ask shop <<<'CREATE TABLE item (id int)'
                timeout 40 python3 - "$pool" <<'END'
                import ctypes, select, struct, sys, psycopg2
                def connect(parameters):
                    connection = psycopg2.connect(f'{sys.argv[1]} {parameters}')
                    connection.autocommit = True
                    return connection
                def rows(parameters, query):
                    cursor = connect(parameters).cursor()
                    cursor.execute(query)
                    return cursor.fetchall()
                def server():
                    return rows('dbname=shop', 'SELECT pg_backend_pid()')
                # libpq logs in, and the test then writes to its TLS connection.
                libpq, libssl = ctypes.CDLL('libpq.so.5'), ctypes.CDLL('libssl.so.3')
                libpq.PQsslStruct.restype = ctypes.c_void_p
                before, client = server(), connect('dbname=shop')
                tls = ctypes.c_void_p(libpq.PQsslStruct(ctypes.c_void_p(client.pgconn_ptr), b'OpenSSL'))
                def message(kind, body):
                    return kind + struct.pack('!i', len(body) + 4) + body
                def copy(table, data):
                    sent = message(b'Q', b'COPY %s FROM STDIN\0' % table) + data
                    libssl.SSL_write(tls, sent, len(sent))
                    received, buffer = b'', ctypes.create_string_buffer(1000)
                    while not received.endswith(message(b'Z', b'I')) and select.select([client], [], [], 30)[0]:
                        if (count := libssl.SSL_read(tls, buffer, len(buffer))) == 0:
                            break
                        received += buffer.raw[:max(count, 0)]
                    print([row[4] for row in rows('dbname=pgbouncer user=pgbouncer', 'SHOW SERVERS') if row[2] == 'shop'])
                copy(b'item', message(b'd', b'1\n') + message(b'c', b''))
                copy(b'missing', message(b'd', b'1\n' * 100)[:50])
                client.close()
                print(server() != before)
                END
                """
        );

        // Without the image's library, PgBouncer 1.26.2 and later close the connection immediately.
        Assert.Matches(@"^\['idle'\]\n\[('active')?\]\nTrue\n$", output);
    }

    [LongFact]
    public async Task A_role_that_cannot_log_in_gets_no_pool_and_the_error_of_a_wrong_password()
    {
        string output = await PooledServer.Run(
            s_oneConnection,
            Ready
                + """
                for change in 'ALTER ROLE jobs NOLOGIN' 'ALTER ROLE jobs LOGIN PASSWORD NULL' 'DROP ROLE jobs'; do
                  own postgres <<<"$change"
                  ask shop user=jobs </dev/null | grep -o 'FATAL.*'
                done
                ask shop user=stranger </dev/null | grep -o 'FATAL.*'
                # PgBouncer would treat a malformed verifier as a password.
                verifier=$(ask pgbouncer user=pgbouncer <<<'SHOW CONFIG' | grep -o "SCRAM-SHA-256[^']*")
                ask shop "user=jobs password=$verifier" </dev/null | grep -o 'FATAL.*'
                ask pgbouncer user=pgbouncer <<<'SHOW POOLS' | grep ^shop | cut -d '|' -f 2
                """
        );

        Assert.Equal([.. Enumerable.Repeat("FATAL:  SASL authentication failed", 5), "app", "pg_unknown", ""], output.Split('\n'));
    }

    [LongFact]
    public async Task A_startup_message_with_search_path_is_rejected_before_PostgreSQL_18()
    {
        string output = await PooledServer.Run(
            s_oneConnection,
            Ready
                + """
                timeout 40 python3 - <<'END'
                import re, socket, ssl, struct
                for parameters in 'Search_Path\0a', 'options\0-c TimeZone=UTC --search_path=a', 'application_name\0search_path':
                    plain = socket.create_connection(('127.0.0.1', 6432))
                    plain.sendall(struct.pack('!ii', 8, 80877103))
                    plain.recv(1)
                    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
                    with context.wrap_socket(plain) as client:
                        body = f'{parameters}\0user\0app\0database\0shop\0\0'.encode()
                        client.sendall(struct.pack('!ii', len(body) + 8, 196608) + body)
                        print(re.search('unsupported[^\0]*|SCRAM', client.recv().decode())[0].strip())
                END
                """
        );

        Assert.Equal("unsupported startup parameter: Search_Path\nunsupported startup parameter in options: search_path\nSCRAM\n", output);
    }

    [LongFact]
    public async Task A_tracked_parameter_applies_although_the_manifest_ignores_it()
    {
        string output = await PooledServer.Run(
            Example.Compile(
                """
                { "name": "orders", "hosts": ["a", "b", "c"],
                  "postgres": { "roles": ["app"], "databases": [{ "name": "shop", "owner": "app" }] },
                  "pgbouncer": { "ignoreStartupParameters": ["extra_float_digits", "timezone"] } }
                """
            ),
            Ready + """ask shop "options='-c timezone=Asia/Tokyo -c extra_float_digits=3'" <<<'SHOW TimeZone'"""
        );

        Assert.Equal("Asia/Tokyo\n", output);
    }
}
