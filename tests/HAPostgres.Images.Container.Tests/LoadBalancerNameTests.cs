namespace HAPostgres.Images.Tests;

/// <summary>libpq verifies the issued certificates against the names in certificates.extraNames.</summary>
public class LoadBalancerNameTests
{
    [LongFact]
    public async Task Verify_full_accepts_the_extra_names_only_in_client_facing_certificates()
    {
        ClusterTopology topology = Example.Compile(
            """{ "name": "orders", "hosts": ["a", "b", "c"], "certificates": { "extraNames": ["db.example.com", "192.0.2.10"] } }"""
        );

        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            """
            set -e
            export PGDATA=/tmp/data PGHOSTADDR=127.0.0.1 PGSSLMODE=verify-full PGSSLROOTCERT=/run/secrets/ca.crt
            initdb --no-sync --auth=trust >/dev/null
            for pair in server pgbouncer haproxy patroni; do
              install -m 600 /run/secrets/$pair.crt $PGDATA/server.crt
              install -m 600 /run/secrets/$pair.*key $PGDATA/server.key
              pg_ctl --silent --log=/tmp/log -o '-c ssl=on -c fsync=off' start
              echo $pair $(for name in db.example.com 192.0.2.10 other.example.com; do
                psql -XAt -h $name -c "SELECT 'connected'" 2>&1 | grep -o 'connected\|does not match'
              done | paste -sd ,)
              pg_ctl --silent stop
            done
            """,
            Certificates.Files(topology)
        );

        Assert.True(code == 0, output);
        Assert.Equal(
            """
            server connected,connected,does not match
            pgbouncer connected,connected,does not match
            haproxy connected,connected,does not match
            patroni does not match,does not match,does not match
            """,
            output.Trim()
        );
    }
}
