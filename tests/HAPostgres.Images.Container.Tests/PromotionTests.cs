namespace HAPostgres.Images.Tests;

/// <summary>Three real Patronis with the rendered configuration: who becomes the leader.</summary>
public class PromotionTests
{
    private const string StartMembers = """
        member 1
        within 60 leads /tmp/m1 || die "no first leader"
        member 2
        member 3
        within 90 holds 1 "len(m) == 3 and all(x['state'] in ('running', 'streaming') for x in m) \
          and any(x['role'].endswith('_standby') for x in m)" ||
          die "the cluster is not healthy"
        """;

    /// <summary>
    /// What the synchronous replica lacks was acknowledged to nobody: the WAL of a transaction that still runs. Patroni holds
    /// maximum_lag_on_failover against it all the same, once the leader has published how far it wrote.
    /// </summary>
    [LongTheory]
    [InlineData("on")]
    [InlineData("quorum")]
    public Task A_synchronous_replica_is_promoted_however_far_it_lags(string mode) =>
        PatroniContainer.Run(
            $$"""
            {{StartMembers}}
            sql 1 -qc 'create table kept (id int)' -c 'insert into kept values (1)' || die "no row"
            replicated() { [[ $(sql 2 -c 'table kept')$(sql 3 -c 'table kept') == 11 ]]; }
            within 30 replicated 2>/dev/null || die "a replica lacks the row"
            # The replicas must stay synchronous, however long the leader takes to write.
            sql 1 -qc 'alter system set wal_sender_timeout = 0' -c 'select pg_reload_conf()' || die "the timeout is still set"
            # From here on no replica receives anything: as behind a slow link, but at once.
            receivers=$(pgrep -f '^postgres: .*walreceiver')
            kill -STOP $receivers
            sql 1 -qc "begin; create table large as select repeat(md5(i::text), 10) from generate_series(1, 300000) i; select pg_sleep(100)" >/dev/null 2>&1 &
            within 14 holds 1 "all(x.get('lag', 0) > 40000000 for x in m if x['role'] != 'leader')" || die "the replicas do not lag"
            postmaster=$(head -n 1 /tmp/m1/data/postmaster.pid)
            kill -KILL $pid_1 $postmaster $(pgrep -P $postmaster)
            kill -CONT $receivers
            for ((try = 0; try < 240; try++)); do
              for n in 2 3; do
                if leads /tmp/m$n 2>/dev/null; then
                  [[ $(sql $n -c 'select id from kept') == 1 ]] || die "the acknowledged row is lost"
                  echo done
                  exit
                fi
              done
              sleep 0.25
            done
            die "nobody was promoted"
            """,
            // The leader publishes how far it wrote once in a loop.
            $$"""{ "synchronousMode": "{{mode}}", "loopWait": "3s" }"""
        );

    /// <summary>Member 3 confirms a commit that member 2 lacks. After all members crash, an apply delay stalls its replay.</summary>
    [Theory]
    [InlineData("sql 3 -c 'alter system set recovery_min_apply_delay = 0' -c 'select pg_reload_conf()'", 3)]
    [LongData("member 1", 1)]
    public Task A_replica_does_not_vote_before_it_has_replayed_its_own_WAL(string proceed, int leader) =>
        PatroniContainer.Run(
            $$"""
            mkdir -p /tmp/m3/conf
            echo 'postgresql: { recovery_conf: { recovery_min_apply_delay: 1h } }' >/tmp/m3/conf/30.yml
            {{StartMembers}}
            within 30 holds 1 "sum(x['role'] == 'quorum_standby' for x in m) == 2" || die "a replica is not in the quorum"
            sql 1 -qc 'create table kept (id int)' && within 30 sql 2 -c 'table kept' || die "member 2 lacks the table"
            postmaster() { head -n 1 /tmp/m$1/data/postmaster.pid; }
            kill -KILL $pid_1 $pid_2 $pid_3
            pkill -STOP -P $(postmaster 2) -f walreceiver
            sql 1 -qc 'insert into kept values (1)' || die "the insert failed"
            for n in 1 2 3; do kill -KILL $(postmaster $n) $(pgrep -P $(postmaster $n)); done

            member 2
            member 3
            within 60 grep -E 'm3 is ahead|Got quorum vote' /tmp/m2/log || die "no election"
            {{proceed}}
            elected() { for n in 1 2 3; do leads /tmp/m$n && return; done; }
            within 60 elected || die "no member was promoted"
            [[ $(sql $n -c 'table kept') == 1 ]] || die "member $n leads without the acknowledged row"
            ((n == {{leader}})) || die "member $n leads"
            echo done
            """,
            """{ "synchronousMode": "quorum", "loopWait": "3s" }"""
        );
}
