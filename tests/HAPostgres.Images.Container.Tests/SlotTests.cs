namespace HAPostgres.Images.Tests;

/// <summary>
/// Which slots the image's Patroni drops under the rendered configuration, and what deploy does with those that left the manifest.
/// </summary>
public class SlotTests
{
    private const string Start = """
        member 1
        within 60 leads /tmp/m1 || die "no leader"
        ln -s /tmp/m1 /tmp/m1.orders.internal
        slots() { sql 1 -c 'SELECT slot_name FROM pg_replication_slots ORDER BY 1' | tr '\n' ' '; }
        has() { [[ " $(slots)" == *" $1 "* ]]; }
        loops() { # COUNT: as many more lines of its loop
          local want=$(($(grep -c 'the leader with the lock' /tmp/m1/log) + $1))
          within 60 eval '(($(grep -c "the leader with the lock" /tmp/m1/log) >= '$want'))' || die "no loop"
        }

        """;

    /// <summary>
    /// Nothing reads from them: a receiver that is restarted or a subscription that is disabled for a while must find its place again.
    /// </summary>
    [LongFact]
    public Task Slots_that_were_made_by_sql_stay_and_those_of_members_that_left_go() =>
        PatroniContainer.Run(
            Start
                + """
                sql 1 -qc "SELECT pg_create_physical_replication_slot('receiver', true)" \
                  -c "SELECT pg_create_logical_replication_slot('subscription', 'pgoutput')" \
                  -c "SELECT pg_create_physical_replication_slot('patroni_gone', true)" >/dev/null || die "no slots"
                loops 4
                [[ $(slots) == "receiver subscription " ]] || die "there are: $(slots)"
                echo done
                """
        );

    [LongFact]
    public Task The_wait_for_logical_slots_reports_missing_slots_and_unreadable_servers() =>
        PatroniContainer.Run(
            Start
                + """
                await() { agent postgres.slots.await_slots '{"members": ['"$1"'], "slots": {'"$2"'}, "timeout": '"$3"'}'; }
                m1='"/tmp/m1"' changes='"changes": "later"'
                await "$m1" "$changes" 0 || die "a slot without a database was expected"
                sql 1 -qc 'CREATE DATABASE later'
                await "$m1" "$changes" 60 && has changes || die "the wait ended without the slot"
                ! output=$(await "$m1" "$changes"', "other": "postgres"' 0) || die "a missing slot was accepted"
                [[ $output == *'"/tmp/m1: missing other"'* ]] || die "unexpected output: $output"
                ! await '"/tmp", '"$m1" "$changes" 0 >/dev/null || die "an unreadable server was accepted"
                echo done
                """,
            """{ "slots": [{ "name": "changes", "database": "later" }] }"""
        );

    [LongFact]
    public Task A_slot_that_left_the_manifest_is_dropped_and_one_in_use_is_named() =>
        PatroniContainer.Run(
            Start
                + """
                export MEMBERS='["/tmp/m1"]'
                drop() { agent postgres.slots.drop_slots '{"slots": ['"$1"'], "settle": 7, "timeout": '"$2"'}'; }
                within 30 has archive || die "Patroni made no slot"
                # Patroni makes again what is dropped while it is in the configuration: the remedy that does not work.
                sql 1 -c "SELECT pg_drop_replication_slot('archive')" >/dev/null
                within 30 has archive || die "it stays away"
                curl -s -X PATCH -d '{"slots": {"archive": null, "changes": null}}' http://127.0.0.1:8008/config >/dev/null
                drop '"archive", "changes"' 60 || die "it was not dropped"
                loops 2
                [[ $(slots) == "" ]] || die "there are: $(slots)"
                sql 1 -qc "SELECT pg_create_physical_replication_slot('used', true)" >/dev/null
                export PGSSLCERT=/run/secrets/internal-client.crt PGSSLKEY=/run/secrets/internal-client.key
                PGPASSWORD=replication timeout 60 pg_receivewal -h 127.0.0.1 -U replicator -S used -D /tmp >/tmp/receiver.log 2>&1 &
                within 20 eval '[[ $(sql 1 -c "SELECT active FROM pg_replication_slots") == t ]]' || die "nothing reads: $(cat /tmp/receiver.log)"
                ! said=$(drop '"used"' 10 2>&1) || die "a slot in use was dropped"
                [[ $said == *"/tmp/m1: used is in use"* ]] || die "it says: $said"
                has used || die "it is gone"
                # Nobody answers there: not the same as gone.
                ! said=$(MEMBERS='["/tmp"]' drop '"used"' 10) || die "nobody was asked"
                [[ $said == *"/tmp: "* ]] || die "it says: $said"
                echo done
                """,
            """{ "slots": ["archive", { "name": "changes", "database": "postgres" }] }"""
        );
}
