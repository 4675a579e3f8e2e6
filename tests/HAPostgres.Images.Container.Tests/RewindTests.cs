namespace HAPostgres.Images.Tests;

/// <summary>A former leader that joins the new one as a replica.</summary>
public class RewindTests
{
    /// <summary>A limit on the size of files ends the real pg_rewind in the middle of a WAL file, as the loss of its source does.</summary>
    [LongFact]
    public Task Data_that_pg_rewind_left_half_way_is_copied_anew_and_data_that_it_did_not_touch_stays() =>
        PatroniContainer.Run(
            """
            real=$(command -v pg_rewind)
            mkdir /tmp/bin && ln -s "${real%/*}"/* /tmp/bin && PATH=/tmp/bin:$PATH
            ln -s /tmp/m1/data /var/lib/postgresql/data # Where the image's rewind.conf looks.
            rewind_with() { # COMMAND ARGUMENTS
              rm /tmp/bin/pg_rewind
              printf '#!/bin/bash\n[[ $1 != --help ]] || exit 0\n%s\nexec %s "$@" %s\n' "$1" "$real" "$2" >/tmp/bin/pg_rewind
              chmod +x /tmp/bin/pg_rewind
            }
            lose_1() {
              kill -KILL "$pid_1"
              pg_ctl -D /tmp/m1/data -m immediate -w stop >/dev/null
            }
            member 1
            within 60 leads /tmp/m1 || die "no leader"
            member 2
            within 60 holds 1 'm[1]["role"] == "quorum_standby"' || die "no synchronous replica"
            sql 1 -qc 'CREATE TABLE kept AS SELECT 1 AS g'
            lose_1
            within 60 leads /tmp/m2 || die "no failover"
            # Before that Patroni would start the old data first, and with the leader's history file it never starts again.
            within 60 grep -q 'no action.*the leader with the lock' /tmp/m2/log || die "the promotion does not end"
            touch /tmp/m1/data/witness

            rewind_with : '--source-server=host=/nowhere'
            member 1
            within 60 grep -q 'Failed to rewind from healthy' /tmp/m1/log || die "pg_rewind did not fail"
            within 60 sql 1 -qc 'SELECT' || die "untouched data was not started"
            [[ -e /tmp/m1/data/witness ]] || die "untouched data was replaced"
            kill "$pid_1" && wait "$pid_1"

            rewind_with 'ulimit -f 4096' ''
            member 1
            within 10 grep -q ' stderr=' /tmp/m1/log || die "no pg_rewind: $(grep -v '^ ' /tmp/m1/log | head -n 40)"
            grep -q 'need to copy' /tmp/m1/log || die "pg_rewind changed nothing: $(grep -A 9 'pg_rewind exit' /tmp/m1/log)"
            within 15 holds 2 'm[0]["state"] == "streaming"' || die "the former leader does not follow"
            ! grep -q 'starting as a secondary' /tmp/m1/log || die "what pg_rewind left was started"
            [[ $(sql 1 -c 'TABLE kept') == 1 && ! -e /tmp/m1/data/hapostgres.rewinding ]] || die "its data is not the leader's"
            echo done
            """
        );

    /// <summary>The cluster that it follows is lost, which is how its pg_rewind ends half way.</summary>
    [LongFact]
    public Task The_leader_of_a_standby_cluster_gives_way_to_a_member_whose_data_is_whole() =>
        PatroniContainer.Run(
            """
            member 1
            within 60 leads /tmp/m1 || die "no leader"
            member 2
            within 60 holds 1 'm[1]["role"] == "quorum_standby"' || die "no synchronous replica"
            sql 1 -qc 'CREATE TABLE kept AS SELECT 1 AS g'
            curl -sf -XPATCH -d '{"standby_cluster": {"host": "127.0.0.9", "port": 5432}}' http://127.0.0.1:8008/config >/dev/null
            within 30 grep -q 'no action.*the standby leader with the lock' /tmp/m?/log || die "nobody leads the standby cluster"
            follows='sorted((x["role"], x["state"]) for x in m)[0] == ("replica", "streaming") and "standby_leader" in str(m)'
            within 30 holds 1 "$follows" || die "no standby cluster: $(members 1 m)"
            first=$(members 1 'next(x["name"][1] for x in m if x["role"] == "standby_leader")')
            data=/tmp/m$first/data

            touch "$data/witness"
            mkfifo "$data/hapostgres.rewinding"
            pg_ctl -D "$data" -m immediate -w stop >/dev/null
            within 15 holds 1 "m[$((2 - first))]['role'] == 'standby_leader'" || die "the other member does not lead"
            within 30 holds 1 "$follows" || die "the former leader does not follow: $(members 1 m)"
            [[ $(sql "$first" -c 'TABLE kept') == 1 && ! -e $data/witness ]] || die "its data is not the leader's"
            echo done
            """
        );

    /// <summary>It wrote so much that its own copy of the WAL begins after the last checkpoint that both have.</summary>
    [LongTheory]
    [MemberData(nameof(PostgresVersions.WhereLong), MemberType = typeof(PostgresVersions))]
    public async Task What_pg_rewind_misses_comes_from_the_repository(int version) =>
        await BackupContainer.Run(
            version,
            """
            data=/var/lib/postgresql/data
            copy=/var/lib/postgresql/copy
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            sql "ALTER SYSTEM SET wal_log_hints = on"
            sql "ALTER SYSTEM SET wal_keep_size = 0"
            stop
            up
            sql 'CREATE TABLE kept AS SELECT 1 AS g'
            pg_basebackup -D $copy -c fast -R 2>/tmp/copy.log || die "no copy"
            pg_ctl -D $copy -l /tmp/copy.log -w start -o '-p 5433 -c archive_mode=off' >/dev/null || die "the copy does not start"
            psql -XAtq -p 5433 -c 'SELECT pg_promote()' -c 'INSERT INTO kept VALUES (2)' -c CHECKPOINT >/dev/null || die "no promotion"

            first=$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn())')
            for _ in 1 2 3 4 5; do sql 'INSERT INTO kept VALUES (0)'; sql 'SELECT pg_switch_wal()' >/dev/null; done
            within 30 archived || die "not archived"
            sql CHECKPOINT
            stop
            [[ ! -e $data/pg_wal/$first ]] || die "the WAL of the last common checkpoint is still there"

            # The image's own Patroni; what it knows of PostgreSQL is all that is put in its place.
            python3 - $data "$(dirname "$(command -v initdb)")" <<'PYTHON' 2>/tmp/rewind.log || die "no rewind"
            import logging, os, subprocess, sys
            from types import SimpleNamespace
            from patroni.postgresql.cancellable import CancellableSubprocess
            from patroni.postgresql.rewind import Rewind

            logging.basicConfig(level=logging.INFO)
            data, programs = sys.argv[1:]
            server = SimpleNamespace(
                data_dir=data,
                major_version=int(open(f"{data}/PG_VERSION").read()) * 10000,
                cancellable=CancellableSubprocess(),
                pgcommand=lambda name: f"{programs}/{name}",
                get_guc_value=lambda name: subprocess.check_output([f"{programs}/postgres", "-D", data, "-C", name], text=True).strip(),
                config=SimpleNamespace(
                    config_dir=data,
                    get=lambda name, default=None: default,
                    write_pgpass=lambda _: dict(os.environ),
                    format_dsn=lambda *_: "user=postgres host=/run/postgresql port=5433 dbname=postgres",
                ),
            )
            sys.exit(0 if Rewind.pg_rewind(SimpleNamespace(_postgresql=server), {}) else 1)
            PYTHON

            touch $data/standby.signal
            pg_ctl -D $data -l /tmp/postgres.log -w start >/dev/null \
              -o "-c primary_conninfo='user=postgres host=/run/postgresql port=5433'" || die "the former leader does not start"
            same() { [[ $(sql 'SELECT array_agg(g) FROM kept') == '{1,2}' ]]; }
            within 30 same || die "the former leader has $(sql 'SELECT array_agg(g) FROM kept')"
            echo done
            """
        );
}
