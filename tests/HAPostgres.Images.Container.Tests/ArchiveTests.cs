namespace HAPostgres.Images.Tests;

/// <summary>WAL on its way from a member to its repository.</summary>
public class ArchiveTests
{
    [LongTheory]
    [InlineData("refuses")]
    [InlineData("never answers")]
    public async Task A_stop_does_not_wait_for_an_unavailable_repository(string fault) =>
        await BackupContainer.Run(
            17,
            $$"""
            if [[ "{{fault}}" == "never answers" ]]; then
              python3 -c 'import socket, time; s = socket.create_server(("127.0.0.1", {{BackupContainer.RepositoryPort}})); time.sleep(300)' &
            fi
            sql 'CREATE TABLE t AS SELECT g FROM generate_series(1, 1000) g'
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 archiving || die "PostgreSQL does not archive"
            stop
            (($(waiting) > 0)) || die "WAL is taken for archived"
            echo done
            """
        );

    /// <summary>Before that, Swarm gives a repository no name, and no member finds it.</summary>
    [LongTheory]
    [InlineData(15)]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_server_that_answers_is_healthy(int version) =>
        await BackupContainer.Run(
            version,
            """
            [[ -e /run/secrets/backup.crt ]] || die "this is no repository"
            [[ $(getent ahosts localhost | head -n 1) == ::1* ]] || die "localhost is not ::1 first"
            within 20 healthcheck || die "$(healthcheck 2>&1)"
            echo done
            """,
            """{ "host": "b" }""",
            new Dictionary<string, string>(),
            [.. BackupContainer.Apart, "--sysctl", "net.ipv6.conf.all.disable_ipv6=0"]
        );

    [Fact]
    public async Task Wal_that_waited_for_the_repository_is_archived_when_it_is_back() =>
        await BackupContainer.Run(
            17,
            """
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            kill $repository
            for i in 1 2 3; do sql "CREATE TABLE t$i AS SELECT 1"; sql 'SELECT pg_switch_wal()' >/dev/null; done
            within 30 archiving || die "PostgreSQL does not archive"
            stop
            (($(waiting) >= 3)) || die "WAL is taken for archived"
            repository
            up
            within 120 archived || die "$(waiting) files wait"
            repo --type=full --no-expire-auto backup >>/tmp/repository.log 2>&1 || die "no backup"
            echo done
            """
        );

    /// <summary>
    /// The lock of a member that archives ends with its connection. The kernel says when it asks next whether the other side is there, in
    /// hundredths of a second: timer 2 of /proc/net/tcp.
    /// </summary>
    [LongFact]
    public async Task A_repository_asks_a_silent_member_within_ten_seconds_whether_it_is_there() =>
        await BackupContainer.Run(
            17,
            $$"""
            repository
            connect() { exec 3<>/dev/tcp/127.0.0.1/{{BackupContainer.RepositoryPort}}; } 2>/dev/null
            within 20 connect || die "no connection"
            asks() {
              awk '$2 ~ /:{{BackupContainer.RepositoryPort:X4}}$/ && $4 == "01" && $6 ~ /^02:/ { print substr($6, 4) }' /proc/net/tcp
            }
            asked() { [[ $(asks) ]]; }
            within 5 asked || die "it never asks: $(cat /proc/net/tcp)"
            ((16#$(asks) <= 1000)) || die "it asks after 0x$(asks) hundredths of a second"
            echo done
            """
        );

    /// <summary>
    /// Asking does not help where an answer is on its way: the kernel sends that again, for a quarter of an hour. The filter of this client
    /// drops all that arrives, confirmations too.
    /// </summary>
    [LongFact]
    public async Task A_repository_gives_up_a_member_that_confirms_nothing()
    {
        await using Companion member = await Companion.Start(
            BackupContainer.Image(17),
            [.. BackupContainer.Loopback, "--user=0", "--cap-add=NET_ADMIN"],
            new Dictionary<string, string>(),
            "python3",
            "-c",
            $$"""
            import ctypes, socket, ssl, struct, time

            received, sent = ssl.MemoryBIO(), ssl.MemoryBIO()
            try:
                ssl.create_default_context().wrap_bio(received, sent, server_hostname="backup").do_handshake()
            except ssl.SSLWantReadError:
                hello = sent.read()

            SO_ATTACH_FILTER = 26
            drop = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0))
            while True:
                try:
                    server = socket.create_connection(("127.0.0.1", {{BackupContainer.RepositoryPort}}))
                    break
                except ConnectionRefusedError:
                    time.sleep(0.1)
            server.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(drop)))
            server.sendall(hello)
            time.sleep(300)
            """
        );
        await BackupContainer.Run(
            17,
            $$"""
            repository
            # Timer 1 of /proc/net/tcp: it sends again.
            unconfirmed() { awk '$2 ~ /:{{BackupContainer.RepositoryPort:X4}}$/ && $6 ~ /^01:/' /proc/net/tcp; }
            waits() { [[ $(unconfirmed) ]]; }
            gone() { [[ ! $(unconfirmed) ]]; }
            within 20 waits || die "everything is confirmed: this shows nothing: $(cat /proc/net/tcp)"
            within 60 gone || die "it still sends: $(unconfirmed)"
            echo done
            """,
            """{ "host": "b" }""",
            new Dictionary<string, string>(),
            member.Options
        );
    }

    [LongFact]
    public async Task A_member_waits_until_another_one_has_archived() =>
        await BackupContainer.Run(
            17,
            """
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            lock=/var/lib/pgbackrest/lock/orders-archive-1.lock
            exec 9>>"$lock" && flock 9
            sql 'SELECT pg_switch_wal()' >/dev/null
            within 30 grep -rqs LockAcquireError /var/spool/pgbackrest || die "the repository does not refuse the file"
            # PostgreSQL would try three times in this interval.
            sleep 4
            (($(waiting) > 0)) || die "it is archived beside another member: this shows nothing"
            exec 9>&-
            within 20 archived || die "$(waiting) files wait"
            ! grep 'archive command failed' /tmp/postgres.log || die "PostgreSQL hears of it"
            echo done
            """
        );

    /// <summary>
    /// A replica whose connection ends while it receives the zeros behind a switch never gets the rest of them. It archives the file with
    /// what was there before, and could archive nothing more once that was refused.
    /// </summary>
    [LongFact]
    public async Task A_file_that_ends_with_a_switch_may_differ_behind_it_alone() =>
        await BackupContainer.Run(
            17,
            """
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            cd /var/lib/postgresql/data
            sql 'CREATE TABLE t AS SELECT 1'
            file=pg_wal/$(sql 'SELECT pg_walfile_name(pg_switch_wal())')
            within 30 archived || die "not archived"
            byte "$file" $((16 * 1024 * 1024 - 1)) x
            another_member "$file" || die "another with the same WAL is refused"
            grep -q 'different checksum' /tmp/push.log || die "pgBackRest took it: this shows nothing"
            cp "$file" /tmp/intact
            byte "$file" 120 x
            ! another_member "$file" || die "other WAL of that name is taken"

            # The other way round: the repository has the other WAL, and this member's file is whole.
            find /var/lib/pgbackrest/archive -name "${file##*/}-*" -delete
            another_member "$file" || die "the other WAL is not archived: this shows nothing"
            cp /tmp/intact "$file"
            ! another_member "$file" || die "the repository's other WAL is taken for this one"
            echo done
            """
        );

    /// <summary>
    /// Every member archives the last file of a timeline. Behind the timeline's end each has there what the recycled file held before, and
    /// pgBackRest takes a file with other content for a mistake.
    /// </summary>
    [LongFact]
    public async Task The_last_file_of_a_timeline_may_differ_behind_its_end_alone() =>
        await BackupContainer.Run(
            17,
            """
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql 'CREATE TABLE t AS SELECT 1'
            stop
            touch /var/lib/postgresql/data/standby.signal
            up
            sql 'SELECT pg_promote()' >/dev/null
            within 30 archived || die "not archived"
            cd /var/lib/postgresql/data
            last=$(echo pg_wal/*.partial)
            last=${last%.partial}
            cp "$last.partial" "$last"
            another_member "$last" || die "the first is refused"
            byte "$last" $((16 * 1024 * 1024 - 1)) x
            another_member "$last" || die "another with the same WAL is refused"
            grep -q 'different checksum' /tmp/push.log || die "pgBackRest took it: this shows nothing"
            ! compgen -G "pgsql_tmp.*" || die "copies are left"

            byte "$last" 120 x
            ! another_member "$last" || die "other WAL of that name is taken"
            echo done
            """
        );

    /// <summary>
    /// PostgreSQL keeps all WAL from the oldest file that one repository has not taken. The other gets what is written meanwhile, and all
    /// of it; the first misses one run of files, and the disk holds no more than its limit.
    /// </summary>
    [LongTheory]
    [InlineData("refuses")]
    [InlineData("never answers")]
    public async Task A_repository_misses_no_wal_because_another_one_(string fault) =>
        await BackupContainer.Run(
            17,
            $$"""
            {{BackupContainer.SecondRepository}}
            both
            kill $second
            if [[ "{{fault}}" == "never answers" ]]; then
              sleep 0.5
              python3 -c 'import socket, time; s = socket.create_server(("127.0.0.1", {{BackupContainer.SecondPort}})); time.sleep(500)' &
              second=$!
            fi
            for i in {1..12}; do
              sql "CREATE TABLE away$i AS SELECT 1"
              last=$(sql 'SELECT pg_walfile_name(pg_switch_wal())')
              sleep 0.5
            done
            has() { [[ $(find "$1/archive" -name "$2-*") ]]; }
            within 60 has /var/lib/pgbackrest "$last" || die "a healthy repository has no $last"
            # 4 files are the limit.
            few() { (($(waiting) <= 4)); }
            within 100 few || die "$(waiting) files wait"

            kill $second 2>/dev/null
            second
            sql 'CREATE TABLE back AS SELECT 1'
            last=$(sql 'SELECT pg_walfile_name(pg_switch_wal())')
            within 100 archived || die "$(waiting) files wait"
            has /tmp/second "$last" || die "the repository that is back has no $last"
            missed() { # REPOSITORY
              find "$1/archive" -name '0*-*' | sed 's/.*\/\([0-9A-F]*\)-.*/\1/' | sort |
                python3 -c 'import sys; n = [int(l, 16) for l in sys.stdin]; print(n[-1] - n[0] + 1 - len(n))'
            }
            [[ $(missed /var/lib/pgbackrest) == 0 ]] || die "the healthy repository misses $(missed /var/lib/pgbackrest) files"
            (($(missed /tmp/second) > 0)) || die "none was dropped: this shows nothing"
            echo done
            """
        );

    /// <summary>
    /// Another cluster wrote into the archive, or a file there is damaged: WAL behind the file that is refused can be sent, and waits on
    /// the disk with it.
    /// </summary>
    [LongFact]
    public async Task The_limit_of_what_waits_holds_behind_a_file_that_is_refused() =>
        await BackupContainer.Run(
            17,
            $$"""
            {{BackupContainer.SecondRepository}}
            both
            file=$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn())')
            printf other >"/tmp/second/archive/orders/17-1/${file:0:16}/$file-0123456789012345678901234567890123456789"
            # Slowly, so that pgBackRest sends each before the next one.
            for i in {1..12}; do sql "CREATE TABLE t$i AS SELECT 1"; sql 'SELECT pg_switch_wal()' >/dev/null; sleep 2; done
            within 60 archived || die "$(waiting) files wait"
            grep -q "files for repository 2," /tmp/postgres.log || die "nothing was refused: this shows nothing"
            echo done
            """
        );

    [Fact]
    public async Task A_certificate_with_another_name_opens_no_repository() =>
        await BackupContainer.Run(
            17,
            """
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            pgbackrest info >/dev/null || die "the member's own is refused"
            ! said=$(PGBACKREST_REPO1_HOST_CERT_FILE=/tmp/secrets/others/x.crt PGBACKREST_REPO1_HOST_KEY_FILE=/tmp/secrets/others/x.key pgbackrest --io-timeout=3 info 2>&1) ||
              [[ $said == *"access denied"* ]] || die "it is let in: $said"
            [[ $said == *"access denied"* ]] || die "it says: $said"
            echo done
            """
        );
}
