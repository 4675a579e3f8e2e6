namespace HAPostgres.Images.Tests;

/// <summary>The failover flag of a logical slot, and the ways in which a declared slot is lost.</summary>
public class LogicalSlotTests
{
    private const string Timing = """{ "ttl": "20s", "loopWait": "1s", "retryTimeout": "5s" }""";

    private const string Start = """
        configure() { curl -sf -o /dev/null -X PATCH -d "$2" "http://127.0.0.$1:8008/config" || die "could not configure $2"; }
        declare_slot() { configure "$1" '{"slots": {"changes": {"type": "logical", "database": "postgres", "plugin": "test_decoding"}}}'; }
        slot() { [[ $(sql "$1" -c "SELECT $2 FROM pg_replication_slots WHERE slot_name = 'changes'") == t ]]; }
        consume() { pg_recvlogical -h "/tmp/m$1" -U postgres -d postgres -S changes --start -F 1 -s 1 -f /tmp/changes "${@:2}"; }
        insert() { sql "$1" -qc 'SET synchronous_commit = local' -c "INSERT INTO t VALUES ('$2')" || die "could not insert $2"; }
        received() { grep -q "'$1'" /tmp/changes; }
        switch_over() { # FROM TO
          curl -s -o /dev/null -d '{"leader": "m'"$1"'", "candidate": "m'"$2"'"}' "http://127.0.0.$1:8008/switchover"
          leads "/tmp/m$2"
        }
        member 1
        within 60 leads /tmp/m1 && within 30 grep -q 'the leader with the lock' /tmp/m1/log || die "no leader"
        for number in 1 2; do ln -s "/tmp/m$number" "/tmp/m$number.orders.internal"; done
        sql 1 -qc 'SET synchronous_commit = local' -c 'CREATE TABLE t (value text)'

        """;

    [Fact]
    public Task A_consumer_that_creates_its_own_slot_receives_only_replicated_commits() =>
        PatroniContainer.Run(
            Start
                + """
                consume 1 --create-slot --plugin test_decoding &
                within 20 slot 1 failover || die "no failover flag"
                within 20 slot 1 active || die "the consumer has not reconnected"
                insert 1 held
                sleep 3
                ! received held || die "the consumer received an unreplicated commit"
                member 2
                within 60 received held || die "the consumer does not receive the replicated commit"
                echo done
                """,
            """{ "synchronousMode": "quorum", "synchronousModeStrict": true, "loopWait": "1s" }"""
        );

    [LongFact]
    public Task An_existing_slot_gets_the_flag_and_follows_the_leader_without_a_gap() =>
        PatroniContainer.Run(
            Start
                + """
                sql 1 -c "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')" >/dev/null
                consume 1 --no-loop &
                consumer=$!
                insert 1 first
                within 20 received first || die "the consumer receives nothing"
                declare_slot 1
                within 20 slot 1 failover || die "no failover flag"
                wait $consumer
                insert 1 disconnected

                member 2
                within 60 slot 2 failover || die "the replica has no copy with the flag"
                within 60 holds 1 'm[1]["state"] == "streaming"' || die "the replica does not stream"
                consume 1 --no-loop &
                within 20 received disconnected || die "the consumer has lost its position"
                insert 1 second
                position=$(sql 1 -c 'SELECT pg_current_wal_lsn()')
                within 20 slot 2 "confirmed_flush_lsn >= '$position'" || die "the copy does not advance"

                # A slot that never confirms stands for a failed replica.
                sql 1 -qc "SELECT pg_create_physical_replication_slot('failed', true)" \
                  -c "ALTER SYSTEM SET synchronized_standby_slots = failed" -c 'SELECT pg_reload_conf()' >/dev/null
                within 20 eval '[[ $(sql 1 -c "SHOW synchronized_standby_slots") == failed ]]' || die "not reloaded"
                insert 1 held
                sleep 3
                ! received held || die "the consumer received an unconfirmed commit"
                start=$SECONDS
                within 20 switch_over 1 2 || die "the waiting consumer blocks the switchover"
                ((SECONDS - start < 10)) || die "the switchover took $((SECONDS - start)) s"
                slot 2 failover || die "the new leader's slot has no flag"
                consume 2 --no-loop &
                within 20 received held || die "the new leader skips a commit"
                position=$(sql 2 -c 'SELECT pg_current_wal_lsn()')
                within 30 slot 1 "confirmed_flush_lsn >= '$position'" || die "the former leader's slot does not advance"
                echo done
                """,
            Timing
        );

    [LongFact]
    public Task A_lost_slot_is_reported_until_it_is_removed_and_declared_again() =>
        PatroniContainer.Run(
            Start
                + """
                on() { export MEMBERS='["/tmp/m'"$1"'"]'; }
                reports() { [[ $(agent postgres.activity.read | field values "/tmp/m$1" lost_slots) == "$2" ]]; }
                await() {
                  agent postgres.slots.await_slots '{"members": '"$MEMBERS"', "slots": {"changes": "postgres"}, "timeout": 60}' | field
                }
                create() { # MEMBER
                  declare_slot "$1"
                  [[ $(await) == '[]' ]] && within 20 slot "$1" "failover AND wal_status <> 'lost'" || die "the slot was not created"
                  within 20 grep -q '"hapostgres_created_slots": {"changes"' "/tmp/m$1/data/patroni.dynamic.json" || die "not recorded"
                  reports "$1" '[]' || die "a new slot is reported as lost"
                }
                lost() { # MEMBER CAUSE
                  insert "$1" skipped
                  sleep 4
                  timeout 5 bash -c "$(declare -f consume); consume $1 --no-loop"
                  (($? == 1)) || die "$2: the consumer gets no error"
                  reports "$1" "['changes']" && [[ $(await) == "['changes']" ]] || die "$2: the slot is not reported"
                  configure "$1" '{"slots": {"changes": null}}'
                  agent postgres.slots.drop_slots '{"slots": ["changes"], "settle": 3, "timeout": 30}' >/dev/null || die "$2: not dropped"
                  create "$1"
                }
                on 1
                create 1

                sql 1 -c "SELECT pg_drop_replication_slot('changes')" >/dev/null
                lost 1 dropped

                sql 1 -qc "ALTER SYSTEM SET max_slot_wal_keep_size = 0" -c 'SELECT pg_reload_conf()' >/dev/null
                invalidate() { insert 1 x; sql 1 -o /dev/null -c 'SELECT pg_switch_wal()' -c CHECKPOINT; slot 1 "wal_status = 'lost'"; }
                configure 1 '{"postgresql": {"parameters": {"wal_keep_size": "16MB"}}}'
                within 20 invalidate || die "the slot stays valid"
                sql 1 -qc 'ALTER SYSTEM RESET max_slot_wal_keep_size' -c 'SELECT pg_reload_conf()' >/dev/null
                lost 1 invalidated

                # The replica cannot copy the slot without this privilege.
                sql 1 -qc 'REVOKE EXECUTE ON FUNCTION pg_read_binary_file(text) FROM rewind'
                member 2
                streams() { [[ $(sql 1 -c "SELECT state FROM pg_stat_replication WHERE application_name = 'm2'") == streaming ]]; }
                within 60 streams || die "the replica does not stream"
                output=$(agent patroni.switchover.run '{"leader": "/tmp/m1", "candidate": "/tmp/m2", "standby": false, "hold": false,
                  "drain": false, "timeout": 1, "preparation_timeout": 1, "followers": [], "pooled": [], "confirmed": []}')
                [[ $output == *'m2: no copy of the slot changes'* ]] || die "unexpected output: $output"
                within 20 switch_over 1 2 || die "no switchover"
                on 2
                lost 2 promoted
                echo done
                """,
            Timing
        );
}
