using System.Text.Json;
using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Planning;
using HAPostgres.Runtime.Proxies;

namespace HAPostgres.Images.Tests;

public class PoolerLoadTests
{
    [LongFact]
    public async Task A_stuck_pool_and_the_client_limit_are_reported_but_a_saturated_pool_is_not()
    {
        ClusterTopology topology = Example.Compile(
            """
            { "name": "orders", "hosts": ["a", "b", "c"],
              "postgres": { "roles": ["app"], "databases": [{ "name": "app", "owner": "app" }] },
              "pgbouncer": { "poolMode": "transaction", "defaultPoolSize": 2, "minPoolSize": 0, "reservePoolSize": 0 } }
            """
        );
        string output = await PooledServer.Run(
            topology,
            $$"""
            export HAPG_AGENT={{AgentBundle.For("pgbouncer.load.read")}}
            base64 -d <<<"$HAPG_AGENT" >/tmp/agent.zip
            load() {
              PYTHONPATH=/tmp/agent.zip python3 -c 'import json; from hapg_agent.common.sql import Endpoint
            from hapg_agent.pgbouncer import load
            print(json.dumps(load.read(Endpoint(host="127.0.0.1", port="6432", user="pgbouncer", password="secret", dbname="pgbouncer"))))'
            }
            console() { psql -XAtq "$pool user=pgbouncer dbname=pgbouncer" -c "$1"; }
            within() { local end=$((SECONDS + 90)); until "$@"; do ((SECONDS < end)) || exit 1; sleep 0.2; done; }
            pool_has() { console 'SHOW POOLS' | awk -F'|' '$1 == "app" && '"$1"' { found = 1 } END { exit !found }'; }
            echo 'SELECT pg_sleep(0.5)' >/tmp/query
            pgbench -n -c 20 -T 300 -f /tmp/query "$pool dbname=app" &>/dev/null &
            within pool_has '$14 >= 3'
            load
            for i in 1 2; do { echo 'BEGIN;'; sleep 300; } | ask app >/dev/null & done
            within pool_has '$4 == 20 && $14 >= 16'
            load
            console 'SET max_client_conn = 22'
            ask app <<<'SELECT 1' | grep -q max_client_conn
            load
            """
        );

        string[][] findings =
        [
            .. from line in output.Split('\n')
            where line.StartsWith('{')
            let pooler = new PoolerState("10.0.0.1", "active", JsonSerializer.Deserialize<PoolerLoad>(line, AgentProtocol.Json))
            let state = new ClusterState { Poolers = Runtime.Observation.Seen<IReadOnlyList<PoolerState>>([pooler]) }
            select new ConnectionRules(topology, state).Find().Select(static f => $"{f.Severity}: {f.What}").ToArray(),
        ];
        Assert.Empty(findings[0]);
        Assert.Matches("^Problem: the pool of role app in database app has kept 20 clients waiting.* 2 server", Assert.Single(findings[1]));
        Assert.Matches(@"^Problem: has 2\d of 22 clients \(max_client_conn\), so logins are rejected", findings[2][0]);
    }
}
