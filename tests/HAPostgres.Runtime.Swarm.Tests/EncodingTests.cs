using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

[Collection(OnDeployedCluster.Name)]
public sealed class EncodingTests(DeployedCluster cluster)
{
    /// <summary>Each session waits for the first one, so the report lists them all. The Japanese statement is truncated.</summary>
    private const string Sessions = """
        start() { # ENCODING NAME TEXT
          createdb --template=template0 --locale=C --locale-provider=libc --encoding=$1 "encoded_$2"
          PGCLIENTENCODING=$1 psql "encoded_$2" -c "SELECT 1 AS \"$3\" FROM pg_class" \
            -c "SELECT 1 AS \"$3\"; COMMENT ON TABLESPACE pg_default IS NULL; SELECT pg_sleep(300)" &>/dev/null &
        }
        start LATIN1 latin $'caf\xe9'
        start EUC_JP japanese "$(printf '\xad\xa1%.0s' {1..600})"
        start SQL_ASCII raw $'raw\xff'
        PGCLIENTENCODING=LATIN1 psql encoded_latin -c $'CREATE ROLE "encoded_r\xe9le" SUPERUSER'
        until [[ $(psql -Atc "SELECT count(*) FROM pg_locks WHERE NOT granted") == 2 ]]; do sleep 0.2; done
        """;

    private const string Removal = """
        PGCLIENTENCODING=LATIN1 psql encoded_latin -c $'DROP ROLE "encoded_r\xe9le"'
        for name in latin japanese raw; do dropdb --force encoded_$name; done
        psql hapostgres -c 'SELECT pg_stat_statements_reset()'
        """;

    [Fact]
    public async Task Statements_are_displayed_in_every_encoding()
    {
        string host = await cluster.LeaderHost();
        string member = await cluster.Swarm.Lab.Container(
            host,
            $"{cluster.Topology.Name}_{cluster.Topology.Patroni.Members.Single(m => m.Host == host).Name}"
        );
        await OnLeader(Sessions);
        try
        {
            JsonElement report = JsonElement.Parse((await cluster.Swarm.Deploy("status", "--queries", "--json")).Succeeded().Output);

            string[] queries = [.. report.GetProperty("blocking").EnumerateArray().Select(static s => $"{s.GetProperty("query")}")];
            Assert.All(["café", "①①①", "raw\ufffd"], text => Assert.Contains(queries, q => q.Contains(text, StringComparison.Ordinal)));
            Assert.NotEmpty(report.GetProperty("statements").EnumerateArray());
            Assert.DoesNotContain("\"bytes\"", $"{report}", StringComparison.Ordinal);
            foreach (string command in (string[])["status", "plan", "verify"])
                (await cluster.Swarm.Deploy(command)).Succeeded();
        }
        finally
        {
            await OnLeader(Removal);
        }

        async Task OnLeader(string script) =>
            (await cluster.Swarm.Lab.Docker(host, "exec", member, "timeout", "120", "bash", "-ec", script)).Succeeded();
    }
}
