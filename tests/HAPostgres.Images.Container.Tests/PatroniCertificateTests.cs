namespace HAPostgres.Images.Tests;

/// <summary>Whom Patroni's own REST server lets in, with the rendered configuration and the certificates that setup signs.</summary>
public class PatroniCertificateTests
{
    [Fact]
    public async Task Only_the_internal_client_gets_as_far_as_the_password() =>
        // Without a certificate: refused with an answer. The client: asked for the password. The servers: no connection.
        Assert.Equal(
            "403 401 000 000 000 000",
            await Serve(
                """
                change
                change --cert /run/secrets/internal-client.crt --key /run/secrets/internal-client.key
                for pair in server.crt:server.crt.key pgbouncer.crt:pgbouncer.key haproxy.crt:haproxy.crt.key patroni.crt:patroni.key; do
                  change --cert "/run/secrets/${pair%:*}" --key "/run/secrets/${pair#*:}"
                done
                """
            )
        );

    /// <summary>Patroni serves as many at once as it has workers: five where it is not told.</summary>
    [LongFact]
    public async Task Connections_that_say_nothing_do_not_hold_up_the_next_one() =>
        Assert.Equal("403", await Serve("for i in {1..12}; do exec {held}<>/dev/tcp/127.0.0.1/$port; done\nchange"));

    /// <param name="requests">A script, in which "change" asks for a change and writes the status; 000 is no answer.</param>
    private static async Task<string> Serve(string requests)
    {
        ClusterTopology topology = Example.Topology;
        Dictionary<string, string> files = Certificates.Files(topology);
        files["/etc/hapostgres/member.yml"] = Example.Text($"patroni/members/{topology.Patroni.Members[0].Host}.yml");
        files["/etc/hapostgres/serve.py"] = """
            import time, yaml
            from types import SimpleNamespace
            from patroni.api import RestApiServer
            settings = yaml.safe_load(open('/etc/hapostgres/member.yml'))['restapi']
            RestApiServer(SimpleNamespace(), dict(settings, auth=settings['authentication']['username'] + ':secret')).start()
            time.sleep(600)
            """;
        string script = $$"""
            python3 /etc/hapostgres/serve.py 2>/tmp/log &
            port={{topology.Patroni.RestPort}}
            for try in {1..600}; do (: </dev/tcp/127.0.0.1/$port) 2>/dev/null && break; sleep 0.1; done
            change() { # CURL'S OPTIONS...
              curl --silent --output /dev/null --max-time 5 --write-out '%{http_code} ' --cacert /run/secrets/ca.crt \
                --request POST --data '{}' "$@" "https://localhost:$port/reload"
            }
            {{requests}}
            """;
        (_, string output) = await ToolImage.Run($"hapostgres/patroni:{ProductVersion.Text}-pg17", script, files);
        return output.Trim();
    }
}
