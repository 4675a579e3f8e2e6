namespace HAPostgres.Images.Tests;

/// <summary>The health check behind port 5001 and the read pools. With these settings, a failover takes at most 24 seconds.</summary>
public class StaleReadTests
{
    [LongFact]
    public Task A_replica_serves_reads_during_a_failover_and_in_failsafe_mode_but_not_without_a_leader() =>
        PatroniContainer.Run(
            """
            serves() { [[ $(curl -s -m 10 -o /dev/null -w '%{http_code}' -X OPTIONS "http://127.0.0.$1:8008/replica?lag=100MB") == 200 ]]; }
            kill_member() { local pid=pid_$1; kill -KILL "${!pid}" && kill -QUIT "$(head -n 1 "/tmp/m$1/data/postmaster.pid")"; }
            member 1
            within 60 leads /tmp/m1 || die "no leader"
            member 2
            mkdir -p /tmp/m3/conf && echo 'tags: {nofailover: true}' >/tmp/m3/conf/30.yml
            member 3
            within 60 serves 2 && within 60 serves 3 || die "the replicas do not serve reads"
            within 30 holds 1 'all(x["state"] == "streaming" for x in m[1:])' || die "the replicas do not stream"
            failsafe() { curl -s http://127.0.0.3:8008/failsafe; }
            within 30 eval '[[ $(failsafe) == *m2* && $(failsafe) == *m3* ]]' || die "the failsafe members are $(failsafe)"
            (while serves 3; do sleep 0.5; done; touch /tmp/refused) &

            kill_member 1
            within 60 leads /tmp/m2 || die "no failover"
            within 30 eval '[[ $(failsafe) == *m3* && $(failsafe) != *m1* ]]' || die "the failsafe members are $(failsafe)"
            [[ ! -e /tmp/refused ]] || die "the failover interrupted reads"

            # With a second member that never starts, etcd has no quorum. It still answers from its own data, including the lock.
            curl -sf -o /dev/null -d '{"peerURLs": ["http://127.0.0.1:2390"]}' http://127.0.0.1:2379/v3/cluster/member/add ||
              die "not added"
            sleep 35
            leads /tmp/m2 && grep -q 'failsafe mode is enabled' /tmp/m2/log || die "no failsafe mode"
            [[ ! -e /tmp/refused ]] || die "the etcd outage interrupted reads"

            kill_member 2
            start=$SECONDS
            within 6 test -e /tmp/refused || die "the replica serves reads without a leader"
            ((SECONDS - start <= 27)) || die "the replica served reads for $((SECONDS - start)) s"
            [[ $(sql 3 -c 'SELECT pg_is_in_recovery()') == t ]] || die "the replica has stopped"
            echo done
            """,
            """{ "ttl": "20s", "loopWait": "2s", "retryTimeout": "4s" }"""
        );
}
