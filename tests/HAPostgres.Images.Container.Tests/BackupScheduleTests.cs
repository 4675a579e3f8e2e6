namespace HAPostgres.Images.Tests;

/// <summary>When backups are taken, and for how long they are kept: by tables, by random histories, and with real repositories.</summary>
public class BackupScheduleTests
{
    /// <summary>
    /// <c>look</c> is one look of the schedule at its repository: with so many full backups to keep, and the kind of another one that is
    /// due.
    /// </summary>
    internal const string Functions = """
        look() { # KEPT [KIND]
          beside env HAPG_OTHERS=0 python3 - "$1" "${2-}" >/tmp/look.log 2>&1 <<'PYTHON'
        import sys
        from hapg_agent.repository import schedule as backup_schedule
        backup_schedule.previous = lambda expression, now: now
        schedule = {kind: kind == sys.argv[2] for kind in ('full', 'diff', 'incr', 'verify')}
        backup_schedule.step(backup_schedule.Repository(), schedule, backup_schedule.Retention(int(sys.argv[1]), None))
        PYTHON
        }
        full() { repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"; }
        # Each backup: its label, and whether pages were damaged.
        backups() { repo --log-level-console=off --output=json info | python3 -c '
        import json, sys
        for backup in json.load(sys.stdin)[0]["backup"]: print(backup["label"], backup["error"])'; }
        expect() { [[ $(backups) == "$1" ]] || die "expected $1, found $(backups); $(cat /tmp/look.log)"; }
        """;

    /// <summary>Tables of what the image's Python modules decide, and random histories with a clock of their own.</summary>
    [Theory]
    [InlineData("test_findings.py")]
    [InlineData("test_interruption.py")]
    [InlineData("test_inventory.py")]
    [InlineData("test_recorded_facts.py")]
    [InlineData("test_recovery_path.py")]
    [InlineData("test_repository.py")]
    [InlineData("test_schedule.py")]
    public async Task Decisions_are_as_listed(string table)
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            $"""
            HAPG_SEQUENCES={(LongTests.Wanted ? 1000 : 100)} python3 -B /tests/{table} 2>&1
            """,
            new Dictionary<string, string> { [$"/tests/{table}"] = File(table) }
        );
        Assert.True(code == 0 && output.TrimEnd().EndsWith("OK", StringComparison.Ordinal), output);
    }

    [LongFact]
    public Task Prometheus_is_told_what_the_repository_holds() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            repository
            beside env python3 - >/tmp/told.log 2>&1 <<'PYTHON' &
            import time
            from hapg_agent.repository import schedule as backup_schedule
            backup_schedule.METRICS_PAUSE = 1
            backup_schedule.tell({'full': '0 1 * * 0', 'diff': '', 'incr': '', 'verify': ''}, 9000)
            time.sleep(600)
            PYTHON
            ask() { curl --silent --fail --cacert /run/secrets/ca.crt "$@" https://backup-b.orders.internal:9000/metrics; }
            told() { ask --cert /run/secrets/internal-client.crt --key /run/secrets/internal-client.key | grep "$1"; }
            within 30 told '^hapostgres_repository_read_time_seconds' || die "nothing is told: $(told . 2>&1)"
            ! told '^hapostgres_backup_end' || die "there is no backup"
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            full
            within 30 told '^hapostgres_backup_end_time_seconds{kind="full"} 1' || die "no backup is told: $(told .)"
            told '^hapostgres_disk_free_bytes{disk="repository"} [1-9]' || die "no disk: $(told .)"
            ! ask || die "whoever has no certificate is told, too"
            echo done
            """
        );

    [LongFact]
    public Task Damaged_pages_cause_no_extra_backup_and_delete_no_good_one() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            repository
            sql "CREATE TABLE kept AS SELECT g, repeat('x', 100) FROM generate_series(1, 5000) g"
            sql CHECKPOINT
            look 1 || die "no backup: $(cat /tmp/look.log)"
            good=$(backups)
            [[ $good == *F\ False ]] || die "no good backup: $good"

            file=$(sql "SELECT pg_relation_filepath('kept')")
            stop
            cp --preserve "/var/lib/postgresql/data/$file" /tmp/whole
            for page in 3 4 9; do byte "/var/lib/postgresql/data/$file" $((8192 * page + 5000)) '\x7f'; done
            up
            full
            first=$(backups | tail -n 1)
            full
            bad=$(backups | tail -n 1)
            [[ $first == *True && $bad == *True ]] || die "pgBackRest saw no damage: $first, $bad"
            look 1
            expect "$good"$'\n'"$bad"
            look 1
            expect "$good"$'\n'"$bad"
            facts >/tmp/facts.log || die "no facts"
            grep -qF '"damaged": [{"database": "postgres", "file": "'"$file"'", "pages": "3-4, 9"}]' /tmp/facts.log || die "$(cat /tmp/facts.log)"
            ln -s $PGHOST /tmp/member.orders.internal
            sql "CREATE TABLE long (id int PRIMARY KEY, t text)"
            long=$(sql "SELECT pg_relation_filepath(reltoastrelid) || ' ' || pg_relation_filepath(indexrelid) || ' ' || pg_relation_filepath('long_pkey')
              FROM pg_class JOIN pg_index ON indrelid = reltoastrelid WHERE relname = 'long'")
            read -r toast toast_index key <<<"$long"
            printf -v files '"%s": "postgres", ' "$file" "${toast}_fsm" "$toast_index" "$key" base/5/1
            said=$(MEMBERS='["/nowhere", "/tmp/member"]' agent postgres.contents.relations '{"files": {'"$files"'"global/1262": ""} }')
            printf -v expected '"%s": "%s", ' "$file" 'table public.kept' "${toast}_fsm" 'table public.long' \
              "$toast_index" 'table public.long' "$key" 'index public.long_pkey' global/1262 'table pg_catalog.pg_database'
            [[ $said == *"{${expected%, }"'}'* ]] || die "$said"

            # The page is mended as a restore does it, with the file's old time.
            stop
            cp --preserve /tmp/whole "/var/lib/postgresql/data/$file"
            up
            look 1 incr || die "no backup: $(cat /tmp/look.log)"
            [[ $(backups | tail -n 1) == *I\ False ]] || die "it is still damaged: $(backups)"
            full
            look 1
            expect "$(backups | tail -n 1)"
            [[ $(backups) == *F\ False ]] || die "no good backup"
            echo done
            """
        );

    [LongFact]
    public async Task No_backup_is_deleted_while_a_bucket_does_not_answer()
    {
        await using BackupServers servers = await BackupServers.Start(["patroni-a.orders.internal", "backup-s3.orders.internal"]);
        await BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            python3 - 2>>/tmp/proxy.log <<'PYTHON' &
            {{File("s3-proxy.py")}}
            PYTHON
            proxy=$!
            export PGBACKREST_REPO1_STORAGE_PORT=9001 PGBACKREST_REPO1_STORAGE_VERIFY_TLS=n
            repository
            within 30 look 1 || die "no backup: $(cat /tmp/look.log)"
            held=$(backups)
            kill -STOP "$proxy"
            ! PGBACKREST_IO_TIMEOUT=2 look 1 || die "a bucket that hangs was read"
            grep -q 'Unreadable: repository 1: ' /tmp/look.log || die "no reason: $(cat /tmp/look.log)"
            ! grep -q 'command begin' /tmp/look.log || die "something was begun: $(cat /tmp/look.log)"
            kill -CONT "$proxy"
            look 1 || die "it is not read again: $(cat /tmp/look.log)"
            expect "$held"
            echo done
            """,
            servers.Repository("s3"),
            servers.Secrets("s3"),
            servers.Network
        );
    }

    [LongFact]
    public Task A_shorter_retention_frees_a_full_disk_and_wal_comes_before_backups() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            repository
            look 3 || die "no backup: $(cat /tmp/look.log)"
            full
            full
            look 3 || die "$(cat /tmp/look.log)"
            newest=$(backups | tail -n 1)
            # Some of it can be freed, and not enough for another backup beside the WAL.
            dd if=/dev/zero of=/var/lib/pgbackrest/ballast bs=64k 2>/dev/null
            truncate --size=-2M /var/lib/pgbackrest/ballast
            ! repo --type=full backup >/tmp/unfinished.log 2>&1 || die "there was room"
            unfinished() { find /var/lib/pgbackrest/backup/orders -name backup.manifest.copy -execdir test ! -e backup.manifest ';' -print; }
            [[ $(unfinished) ]] || die "it left nothing: $(cat /tmp/unfinished.log)"
            sql 'SELECT pg_switch_wal()' >/dev/null
            ! look 1 full || die "a backup was taken without room: $(cat /tmp/look.log)"
            grep -qE 'full backup: .*[0-9]+ MB are needed.* [0-9]+ MB are free' /tmp/look.log || die "$(cat /tmp/look.log)"
            expect "$newest"
            [[ ! $(unfinished) ]] || die "an unfinished backup takes the room of WAL"
            within 60 archived || die "WAL does not go before backups"
            rm /var/lib/pgbackrest/ballast
            look 1 full || die "no backup: $(cat /tmp/look.log)"
            [[ $(backups) != "$newest" && $(backups | wc -l) == 1 ]] || die "$(backups)"
            echo done
            """,
            """{ "host": "b" }""",
            new Dictionary<string, string>(),
            [.. BackupContainer.Apart, "--tmpfs", "/var/lib/pgbackrest:uid=999,gid=999,mode=700,size=200m"]
        );

    /// <summary>A restore goes back behind the newest backup: the older one leads to the times that follow.</summary>
    [LongFact]
    public Task After_a_restore_an_older_backup_stays_for_as_long_as_it_is_needed() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            repository
            look 2 || die "no backup: $(cat /tmp/look.log)"
            sleep 1.1
            target=$(sql 'SELECT now()')
            sleep 1.1
            sql 'CREATE TABLE later (id int)'
            look 2 full || die "no backup: $(cat /tmp/look.log)"
            before=$(backups)
            stop
            rm -rf /var/lib/postgresql/data/*
            pgbackrest --type=time --target="$target" --target-action=promote --set="${before%% *}" restore >/tmp/restore.log 2>&1 ||
              die "$(cat /tmp/restore.log)"
            # What recovery fetches is in the archive already, and nothing that was sent before counts for the new timeline.
            echo 'archive_mode = on' >>/var/lib/postgresql/data/postgresql.conf
            export PGBACKREST_ARCHIVE_ASYNC=n
            up
            leads() { [[ $(sql 'SELECT pg_is_in_recovery()') == f ]]; }
            within 30 leads || die "no promotion"
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 60 archived || die "not archived"
            look 2 full || die "no backup: $(cat /tmp/look.log)"
            [[ $(backups) == "$before"$'\n'* ]] || die "the only way to the new timeline went: $(backups)"
            look 2 full || die "no backup: $(cat /tmp/look.log)"
            [[ $(backups | wc -l) == 2 && $(backups) != *"${before%% *}"* ]] || die "more than two are kept: $(backups)"
            echo done
            """
        );

    private static string File(string name) =>
        System.IO.File.ReadAllText(Path.Combine(Example.Root, "tests/HAPostgres.Images.Container.Tests", name));
}
