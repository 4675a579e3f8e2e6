namespace HAPostgres.Images.Tests;

/// <summary>In what pieces a large result leaves the pooler.</summary>
public class PoolRecordTests
{
    [LongFact]
    public async Task Its_TLS_records_are_as_long_as_those_of_PostgreSQL_and_no_longer()
    {
        string output = await PooledServer.Run(
            Example.Compile(
                """
                { "name": "orders", "hosts": ["a", "b", "c"],
                  "postgres": { "roles": ["app"], "databases": [{ "name": "shop", "owner": "app" }] } }
                """
            ),
            """
            until ask shop <<<'SELECT 1' | grep -qx 1; do sleep 0.1; done
            python3 - "$pool dbname=shop port=6500" <<'END'
            import contextlib, socket, subprocess, sys, threading
            with socket.create_server(('127.0.0.1', 6500)) as relay:
                psql = subprocess.Popen(['psql', '-X', sys.argv[1], '-c', "SELECT repeat('x', 1000000)"], stdout=subprocess.DEVNULL)
                client, pooler = relay.accept()[0], socket.create_connection(('127.0.0.1', 6432))
            def forward():
                with contextlib.suppress(OSError):
                    while sent := client.recv(4096):
                        pooler.sendall(sent)
            threading.Thread(target=forward, daemon=True).start()
            answers, longest = pooler.makefile('rb'), 0
            client.sendall(answers.read(1))
            # Either side may reset the connection at its end. Whether the whole result came, psql says.
            with contextlib.suppress(ConnectionError):
                while head := answers.read(5):
                    record = answers.read(int.from_bytes(head[3:]))
                    longest = max(longest, len(record))
                    client.sendall(head + record)
            # TLS 1.3 adds 17 bytes.
            print(psql.wait(60), longest - 17)
            END
            """
        );

        Assert.Equal("0 8192\n", output);
    }
}
