namespace HAPostgres.Images.Tests;

/// <summary>Three real Patronis with the rendered configuration: who becomes the leader.</summary>
public class PromotionTests
{
    internal const string StartMembers = """
        postmaster() { head -n 1 /tmp/m$1/data/postmaster.pid; }
        crash() { kill -KILL $(postmaster $1) $(pgrep -P $(postmaster $1)); }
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
            kill -KILL $pid_1
            crash 1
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
            kill -KILL $pid_1 $pid_2 $pid_3
            pkill -STOP -P $(postmaster 2) -f walreceiver
            sql 1 -qc 'insert into kept values (1)' || die "the insert failed"
            for n in 1 2 3; do crash $n; done

            member 2
            member 3
            compared() { sed -n '/Got response from m3 .*"xlog"/,$p' /tmp/m2/log | grep -E 'not the healthiest|Got quorum vote'; }
            within 60 compared || die "no election"
            {{proceed}}
            elected() { for n in 1 2 3; do leads /tmp/m$n && return; done; }
            within 60 elected || die "no member was promoted"
            [[ $(sql $n -c 'table kept') == 1 ]] || die "member $n leads without the acknowledged row"
            ((n == {{leader}})) || die "member $n leads"
            echo done
            """,
            """{ "synchronousMode": "quorum", "loopWait": "3s" }"""
        );

    /// <summary>Member 2 has confirmed every commit and needs no vote. An apply delay keeps member 3 in the state "starting".</summary>
    [LongFact]
    public Task A_starting_replica_does_not_prevent_a_failover_that_has_enough_votes() =>
        PatroniContainer.Run(
            $$"""
            mkdir -p /tmp/m3/conf
            echo '{ postgresql: { recovery_conf: { recovery_min_apply_delay: 1h } }, tags: { failover_priority: 2 } }' >/tmp/m3/conf/30.yml
            {{StartMembers}}
            both_confirm() { etcd range sync | grep -E '"quorum": 0.*m2,m3'; }
            within 30 both_confirm || die "a replica is not synchronous: $(etcd range sync)"
            sql 1 -qc 'create table kept (id int)' -c 'insert into kept values (1)' || die "the insert failed"
            kill -KILL $pid_1 $pid_2 $pid_3
            for n in 1 3; do crash $n; done

            member 3
            starting() { curl -s http://127.0.0.3:8008/patroni | grep '"state": "starting".*"xlog"'; }
            within 60 starting || die "member 3 reports no position"
            member 2
            within 20 leads /tmp/m2 || die "member 2 was not promoted"
            grep 'Got response from m3 .*"starting".*"xlog"' /tmp/m2/log || die "member 3 took no part in the election"
            [[ $(sql 2 -c 'table kept') == 1 ]] || die "the acknowledged row is lost"
            echo done
            """,
            """{ "synchronousMode": "quorum", "synchronousNodeCount": 2, "loopWait": "3s" }"""
        );

    /// <summary>Member 2 has the most WAL, but rejects the local replication connection with which Patroni reads its timeline.</summary>
    [LongFact]
    public Task A_replica_that_cannot_query_its_timeline_is_promoted() =>
        PatroniContainer.Run(
            $$"""
            {{StartMembers}}
            within 30 holds 1 "sum(x['role'] == 'quorum_standby' for x in m) == 2" || die "a replica is not in the quorum"
            sed -i -e '1i local replication all reject' -e '1i host replication all all reject' /tmp/m2/data/pg_hba.conf
            sql 2 -c 'select pg_reload_conf()'
            kill -STOP $(sql 1 -c "select pid from pg_stat_replication where application_name = 'm3'")
            sql 1 -qc 'create table kept (id int)' || die "the commit failed"
            kill -KILL $pid_1
            crash 1
            within 20 leads /tmp/m2 || die "member 2 was not promoted"
            grep 'Can not fetch local timeline' /tmp/m2/log || die "member 2 could query its timeline"
            echo done
            """,
            """{ "synchronousMode": "quorum", "loopWait": "3s" }"""
        );
}
