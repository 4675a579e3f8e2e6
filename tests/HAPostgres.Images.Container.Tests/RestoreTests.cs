namespace HAPostgres.Images.Tests;

/// <summary>A database that goes back to a point in time.</summary>
public class RestoreTests
{
    [LongTheory]
    [InlineData(15)]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_database_comes_back_as_it_was_before_a_mistake(int version) =>
        await BackupContainer.Run(
            version,
            """
            mistake
            within 30 archived || die "not archived"
            ! said=$(restore 1 time "$target" 2>&1) || die "restored below a server that runs"
            [[ $said == *"postmaster.pid exists"* ]] || die "it says: $said"
            stop

            # A time that the archive does not reach: what is there stays as it is.
            later=$(date --utc --date='1 hour' '+%F %T+00')
            ! said=$(restore 1 time "$later" 2>&1) ||
              die "a time to come was reached"
            [[ $said == *"recovery ended before configured recovery target was reached"* ]] || die "it says: $said"
            [[ -e /var/lib/postgresql/data/PG_VERSION && ! -e /var/lib/postgresql/data.before-1 ]] || die "something was changed"

            # Another container works on the data, such as the member's own of a host that was cut off.
            flock --no-fork /var/lib/postgresql sleep 600 &
            within 20 eval '! flock --nonblock /var/lib/postgresql true' || die "the directory is not locked"
            said=$(HAPG_LOCK_WAIT=1 restore 1 time "$target" 2>&1)
            [[ $? == 1 && $said == *"still in use"* && ! -e /var/lib/postgresql/data.before-1 ]] || die "it does not wait: $said"
            said=$(HAPG_LOCK_WAIT=1 agent storage.directory.retain '{"id": "1"}' 2>&1)
            [[ $said == *"still in use"* && ! -e /var/lib/postgresql/data.before-1 ]] || die "data in use was put aside: $said"
            kill $!

            restore 2 time "$target" >/tmp/restore.log 2>&1 ||
              die "no restore"
            grep -q '"last_transaction": "20.*"timeline": 2,' /tmp/restore.log || die "it does not say what it recovered"
            ! grep -q '"--' /var/lib/postgresql/data/postmaster.opts || die "Patroni would reuse the options of the recovery"
            up
            [[ $(sql 'SELECT count(*) FROM kept') == 1500 ]] || die "not what was there"
            [[ -e /var/lib/postgresql/data.before-2/PG_VERSION ]] || die "the previous data is gone"
            # The new timeline is archived, its history with it: the next restore needs both.
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 archived || die "the new timeline is not archived"
            repo --output=json info | grep -q '"max":"00000002' || die "the archive ends on the previous timeline"

            # The proof goes through the new timeline, too.
            verify || die "not verified: $(cat /tmp/verify.log)"
            grep -Eq '"ok": true, .*"recoveredAt": [0-9]+, "target": "[^"]*", "heartbeats": 0,' /var/lib/pgbackrest/verified.json || die "$(cat /var/lib/pgbackrest/verified.json)"
            [[ ! -e /var/lib/pgbackrest/verify ]] || die "the copy is still there"

            # What the service says of it: nothing is missing, until a file is.
            HAPG_FULL='0 1 * * 0' HAPG_VERIFY='0 1 * * 0'
            facts >/tmp/facts.log || die "no facts"
            [[ $(cat /tmp/facts.log) == *'"due": null, '*'"gaps": [], '*'"ok": true'* ]] || die "unexpected: $(cat /tmp/facts.log)"
            gone=$(find /var/lib/pgbackrest/archive -name '000000010000000000000003-*')
            [[ -f $gone ]] || die "no third file: $(find /var/lib/pgbackrest/archive -name '0*')"
            rm "$gone"
            find /var/lib/pgbackrest/archive -name '0*' -exec touch --date='1 hour ago' {} +
            facts >/tmp/facts.log || die "no facts"
            [[ $(cat /tmp/facts.log) == *'"gaps": [["000000010000000000000003", "000000010000000000000003"]]'* ]] || die "unexpected: $(cat /tmp/facts.log)"
            ! verify || die "verified without a WAL file"
            grep -q '"ok": false, "message": "recovery stopped at WAL .*02, .* 0000000200000000000000' \
              /var/lib/pgbackrest/verified.json || die "$(cat /var/lib/pgbackrest/verified.json)"
            # Nor is a cluster restored to what only looks like the end.
            stop
            ! said=$(restore 3 '' '' 2>&1) || die "restored without a WAL file"
            [[ $said == *"the archive continues to"* && ! -e /var/lib/postgresql/data.before-3 ]] || die "it says: $said"
            echo done
            """
        );

    /// <summary>
    /// The second restore goes to a later time than the first, on the timeline that the first one left; the third to one on the timeline
    /// that it began. The newest backup is of the part that was left, or of another timeline.
    /// </summary>
    [LongFact]
    public async Task Each_restore_goes_to_its_time_wherever_earlier_ones_went() =>
        await BackupContainer.Run(
            17,
            """
            now() { sql "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'"; }
            # NUMBER TYPE TARGET [BACKUP]
            goes_back() {
              within 60 archived || die "not archived"
              stop
              restore "$1" "$2" "$3" "${4-}" >/tmp/restore.log 2>&1 ||
                die "no restore $1: $(cat /tmp/restore.log)"
              up
              sql 'SELECT pg_switch_wal()' >/dev/null
              within 60 archived || die "the timeline of restore $1 is not archived"
            }
            rows() { sql "SELECT string_agg(g::text, ' ' ORDER BY g) FROM kept"; }
            # PostgreSQL reaches a time with the first commit after it.
            step() { sql "INSERT INTO kept VALUES ($1)"; sleep 1.1; times[$1]=$(now); sleep 1.1; sql 'SELECT txid_current()' >/dev/null; }
            holds() { [[ $(rows) == "$1" ]] || die "it holds '$(rows)' and not '$1'"; }
            backup() { repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"; }
            declare -A times
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql 'CREATE TABLE kept (g int)'
            backup
            first=$(repo --output=json info | python3 -c 'import json, sys; print(json.load(sys.stdin)[0]["backup"][-1]["label"])')
            step 1
            step 2
            sleep 1
            backup
            step 3
            sql 'SELECT pg_switch_wal()' >/dev/null

            goes_back 1 time "${times[1]}"
            holds "1"
            step 4
            goes_back 2 time "${times[2]}"
            holds "1 2"
            goes_back 3 time "${times[3]}"
            holds "1 2 3"
            goes_back 4 time "${times[4]}"
            holds "1 4"
            step 5
            # To the end of the archive, and its proof: the newest timeline, though the newest backup is of the part that was left.
            verify || die "not verified: $(cat /tmp/verify.log)"
            goes_back 5 '' ''
            holds "1 4 5"
            goes_back 6 immediate '' "$first"
            [[ -z $(rows) ]] || die "the first backup holds '$(rows)'"
            goes_back 7 time "${times[5]}"
            holds "1 4 5"
            # Each number of a timeline only once.
            [[ $(sql 'SELECT timeline_id FROM pg_control_checkpoint()') == 8 ]] || die "on timeline $(sql 'SELECT timeline_id FROM pg_control_checkpoint()')"
            echo done
            """
        );

    /// <summary>Of the second restore point, nothing was written into the repository: only the newest backup is tried.</summary>
    [LongFact]
    public async Task A_restore_point_is_found_past_a_later_backup() =>
        await BackupContainer.Run(
            17,
            """
            name='a "quote" = é'
            mistake
            sql 'CREATE TABLE kept AS SELECT 42 AS g'
            position=$(psql -XAtq -v name="$name" <<<"SELECT pg_create_restore_point(:'name')")
            note="restore-point-$(printf %s "$name" | od -An -tx1 | tr -d ' \n')=$position 2026-11-30 10:41:58.123"
            repository_job backup.catalog.annotate '{"note": "'"$note"'"}' || die "not written"
            sql "SELECT pg_create_restore_point('unwritten')" >/dev/null
            sql 'DROP TABLE kept'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no second backup"
            repo --output=json info | grep -q '"restore-point-6120' || die "the repository forgot it"
            within 60 archived || die "not archived"
            stop
            ! said=$(restore 1 name unwritten 2>&1) || die "restored to a point before its backup"
            [[ ! -e /var/lib/postgresql/data.before-1 ]] || die "something was changed: $said"
            said=$(restore 2 name "$name" 2>&1) || die "no restore: $said"
            up
            [[ $(sql 'SELECT g FROM kept') == 42 ]] || die "not what was there"
            echo done
            """
        );

    /// <summary>Targets at random within writes: what was acknowledged before one is there, and nothing that was sent after it.</summary>
    [LongFact]
    public async Task Restores_to_random_times_hold_the_rows_acknowledged_until_then() =>
        await BackupContainer.Run(
            17,
            $$"""
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql 'CREATE TABLE kept (id int, sent timestamptz)'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            sleep 1.1
            id=0
            begin=$(date +%s%N)
            # A line for each row: its number, and when it was sent and acknowledged, in nanoseconds.
            coproc psql -XAtq
            # On a disk where a commit takes a third of a second, 12 s are too few for rows between the targets.
            while ((id <= 100 || $(date +%s%N) < begin + 12000000000)); do
              sent=$(date +%s%N)
              echo "INSERT INTO kept VALUES ($((++id)), clock_timestamp()) RETURNING id;" >&"${COPROC[1]}"
              read -r answer <&"${COPROC[0]}"
              [[ $answer == "$id" ]] || die "row $id: $answer"
              echo "$id $sent $(date +%s%N)" >>/tmp/ledger
            done
            end=$(date +%s%N)
            sleep 1.1
            sql 'INSERT INTO kept VALUES (0, now())' && sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 archived || die "not archived"
            stop
            RANDOM=$((begin % 32768))
            for ((number = 1; number <= 5; number++)); do
              target=$((begin + (end - begin) / 32768 * RANDOM))
              time=$(date --utc --date="@$((target / 1000000000)).$(printf %09d $((target % 1000000000)))" '+%F %T.%6N+00')
              said=$(restore $number time "$time" 2>&1) ||
                die "no restore $number: $said"
              # Not as a member, whose archive would begin a timeline.
              postgres -D /var/lib/postgresql/data -c archive_mode=off -c listen_addresses= >/tmp/copy.log 2>&1 &
              within 30 pg_isready -q || die "the copy does not start"
              rows=$(sql 'SELECT count(*) FROM kept')
              least=$(awk -v t="$target" '$3 < t' /tmp/ledger | wc -l)
              most=$(awk -v t="$target" '$2 <= t' /tmp/ledger | wc -l)
              ((least <= rows && rows <= most)) || die "at $target: $rows rows, of which $least were acknowledged and $most were sent by then"
              stop
              rm -rf /var/lib/postgresql/data.before-*
            done
            echo done
            """
        );

    /// <summary>
    /// The cluster got more connections, workers and prepared transactions, settings that end sessions or that no server takes, and another
    /// tablespace; then its repository was copied by a program that keeps no file times.
    /// </summary>
    [LongFact]
    public async Task A_restore_arrives_whatever_was_changed_since_the_backup() =>
        await BackupContainer.Run(
            17,
            """
            home=/var/lib/postgresql
            # The member gets its limits from Patroni, which reads them where they were.
            up() {
              pg_ctl -D $home/data -l /tmp/postgres.log -w -o "-c max_prepared_transactions=10 -c shared_preload_libraries=" start >/dev/null ||
                die "no start"
            }
            now() { sql "SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'"; }
            rows() { sql "SELECT (SELECT count(*) FROM first) || ' ' || (SELECT count(*) FROM second)"; }
            export PGOPTIONS='-c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 -c default_transaction_read_only=off'
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            mkdir $home/one $home/two
            sql "CREATE TABLESPACE one LOCATION '$home/one'"
            sql 'CREATE TABLE first TABLESPACE one AS SELECT 1 AS g'
            sql "ALTER SYSTEM SET shared_preload_libraries = 'gone'"
            sql 'ALTER SYSTEM SET default_transaction_read_only = on'
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            sql 'ALTER ROLE postgres SET statement_timeout = 1'
            sql 'ALTER DATABASE postgres SET idle_session_timeout = 1'
            for setting in max_connections=300 max_worker_processes=40 max_wal_senders=30 max_locks_per_transaction=100; do
              sql "ALTER SYSTEM SET ${setting%=*} = ${setting#*=}"
            done
            stop
            up
            sql "CREATE TABLESPACE two LOCATION '$home/two'"
            sql 'CREATE TABLE second TABLESPACE two AS SELECT 1 AS g'
            psql -Xqc "BEGIN; INSERT INTO first VALUES (2); PREPARE TRANSACTION 'open'"
            sleep 1.1
            target=$(now)
            sleep 1.1
            sql 'INSERT INTO second VALUES (2)'
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 archived || die "not archived"
            stop
            HAPG_PATIENCE=30 restore 1 time "$target" >/tmp/restore.log 2>&1 || die "no restore: $(cat /tmp/restore.log)"
            grep -q '"rejected_settings": .*access file ."gone' /tmp/restore.log || die "nothing of the library: $(cat /tmp/restore.log)"
            up
            [[ $(rows) == "1 1" ]] || die "it holds $(rows)"
            sql "COMMIT PREPARED 'open'"
            [[ $(rows) == "2 1" ]] || die "the prepared transaction is lost"
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 archived || die "not archived"

            # Back to the part that the first restore left; and to its own.
            own=$(now)
            sleep 1.1
            sql 'SELECT pg_current_xact_id()' >/dev/null
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 archived || die "not archived"
            find /var/lib/pgbackrest -type f -exec touch {} +
            stop
            restore 2 time "$own" >/tmp/restore.log 2>&1 || die "no second restore: $(cat /tmp/restore.log)"
            up
            [[ $(rows) == "2 1" ]] || die "after the second restore it holds $(rows)"
            stop
            restore 3 time "$target" >/tmp/restore.log 2>&1 || die "no third restore: $(cat /tmp/restore.log)"
            up
            [[ $(rows) == "1 1" ]] || die "after the third restore it holds $(rows)"

            agent storage.directory.discard >/tmp/discard.log || die "not discarded"
            [[ $(ls $home) == $'data\none\ntwo' ]] || die "left: $(ls $home)"
            [[ $(rows) == "1 1" ]] || die "discarded what is in use"
            # Another member makes room for its copy, with all its places.
            stop
            agent storage.directory.retain '{"id": "4"}' || die "not put aside"
            [[ $(ls $home) == $'data.before-4\none\none.before-4\ntwo\ntwo.before-4' && ! $(ls $home/one) ]] || die "aside: $(ls $home)"
            echo done
            """
        );

    /// <summary>A WAL file does not come, and no error either.</summary>
    [LongFact]
    public async Task A_restore_that_makes_no_progress_ends_with_the_reason_and_the_data_as_it_was() =>
        await BackupContainer.Run(
            17,
            """
            mkdir /var/lib/postgresql/one
            sql "CREATE TABLESPACE one LOCATION '/var/lib/postgresql/one'"
            sql 'CREATE TABLE there TABLESPACE one AS SELECT 1 AS g'
            mistake
            within 30 archived || die "not archived"
            stop
            mkdir /tmp/bin
            cat >/tmp/bin/pgbackrest <<'BASH'
            #!/bin/bash
            [[ $1 != archive-get || $2 != *03 ]] || exec sleep 300
            exec /usr/bin/pgbackrest "$@"
            BASH
            chmod +x /tmp/bin/pgbackrest
            ! said=$(HAPG_PATIENCE=5 PATH=/tmp/bin:$PATH restore 1 time "$target" 2>&1) || die "restored without its WAL"
            [[ $said == *"PostgreSQL made no progress for 5 s. The last lines of its log: "*"restored log file"* ]] || die "it says: $said"
            [[ $(ls /var/lib/postgresql) == $'data\none' ]] || die "left: $(ls /var/lib/postgresql)"
            up
            [[ $(sql 'SELECT g FROM there') == 1 ]] || die "the data is not as it was"
            echo done
            """
        );

    /// <summary>The copy has a repository of its own, and its second restore begins where the first one did.</summary>
    [LongFact]
    public async Task A_copy_that_is_restored_again_goes_on_archiving() =>
        await BackupContainer.Run(
            17,
            """
            mistake
            within 30 archived || die "not archived"
            stop
            copy() {
              PGBACKREST_CONFIG=/dev/null PGBACKREST_REPO1_PATH=/tmp/copy PGBACKREST_STANZA=copy PGBACKREST_PG1_PATH=/var/lib/postgresql/data \
                PGBACKREST_LOG_LEVEL_FILE=off PGBACKREST_LOG_PATH=/tmp "$@"
            }
            for id in 1 2; do
              LAST_TIMELINE=$(copy agent backup.catalog.last_timeline | field) || die "no last timeline"
              LAST_TIMELINE=$LAST_TIMELINE restore $id time "$target" >/tmp/restore.log 2>&1 || die "no restore: $(cat /tmp/restore.log)"
              # Not into the repository of the cluster that was backed up.
              pg_ctl -D /var/lib/postgresql/data -l /tmp/copy.log -w -o "-c archive_mode=on -c archive_command=/bin/false" start >/dev/null ||
                die "no copy"
              [[ $id == 2 ]] || copy pgbackrest --no-online stanza-create >/tmp/stanza.log || die "no stanza: $(cat /tmp/stanza.log)"
              sql "ALTER SYSTEM SET archive_command = 'PGBACKREST_CONFIG=/dev/null PGBACKREST_REPO1_PATH=/tmp/copy PGBACKREST_STANZA=copy PGBACKREST_LOG_LEVEL_FILE=off pgbackrest --pg1-path=/var/lib/postgresql/data archive-push %p'"
              stop
              pg_ctl -D /var/lib/postgresql/data -l /tmp/copy.log -w -o "-c archive_mode=on" start >/dev/null || die "no copy"
              sql "CREATE TABLE number_$id AS SELECT $id AS g"
              sql 'SELECT pg_switch_wal()' >/dev/null
              within 30 archived || die "restore $id is not archived: $(tail -n 20 /tmp/copy.log)"
              stop
            done
            echo done
            """
        );

    /// <summary>The member knows nothing of it: the repository's service hands on what it sends.</summary>
    [LongTheory]
    [InlineData("s3")]
    [InlineData("sftp")]
    public async Task A_database_comes_back_from_a_repository_away_from_the_swarm(string kind)
    {
        (string wrong, string complaint) =
            kind == "s3"
                ? ("PGBACKREST_REPO1_S3_KEY=other", "HTTP request failed with 403")
                : ("PGBACKREST_REPO1_SFTP_HOST_FINGERPRINT=$(printf '0%.0s' {1..64})", "do not match");
        await using BackupServers servers = await BackupServers.Start(["patroni-a.orders.internal", $"backup-{kind}.orders.internal"]);
        await BackupContainer.Run(
            17,
            $$"""
            refused() { (source /usr/local/bin/repository-secrets; export {{wrong}}; PGBACKREST_CONFIG=/etc/repository.conf pgbackrest "$@"); }
            mistake
            within 60 archived || die "not archived"
            repo --type=incr --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no incremental backup"
            [[ ! -e /var/lib/pgbackrest/archive && ! -e /var/lib/pgbackrest/backup ]] || die "it is in the service's own directory"
            verify || die "not verified: $(cat /tmp/verify.log)"
            stop
            restore 1 time "$target" >/tmp/restore.log 2>&1 ||
              die "no restore"
            up
            [[ $(sql 'SELECT count(*) FROM kept') == 1500 ]] || die "not what was there"
            # With other credentials, or another server behind the name, nothing is read.
            ! said=$(refused repo-ls archive 2>&1) || die "it reads with other credentials: $said"
            [[ $said == *"{{complaint}}"* ]] || die "it says: $said"
            echo done
            """,
            servers.Repository(kind),
            servers.Secrets(kind),
            servers.Network
        );
    }
}
