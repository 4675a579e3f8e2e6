namespace HAPostgres.Images.Tests;

/// <summary>The jobs that repair or read one member, in an image that lacks psycopg2 as a custom image may.</summary>
public class MemberJobTests
{
    [LongFact]
    public async Task Settings_are_reset_and_positions_are_read_without_psycopg2() =>
        await BackupContainer.Run(
            17,
            """
            mkdir /tmp/modules && echo 'raise ImportError' >/tmp/modules/psycopg2.py
            export PYTHONPATH=/tmp/modules
            listen
            stop
            up

            for setting in 'work_mem = 777' "shop.mode = 'a'" "shop.model = 'b'"; do
              echo "$setting" >>/var/lib/postgresql/data/postgresql.auto.conf
            done
            agent postgres.settings.reset '{"member": "patroni-a", "names": ["work_mem"]}' || die "not reset"
            point=$(agent postgres.replication.create_restore_point '{"name": "a \"b\", ü"}' | field position)
            segment=/var/lib/postgresql/data/pg_wal/$(sql "SELECT pg_walfile_name('$point')")
            pg_waldump -e "$point" "$segment" | tail -n 1 | grep -q 'a "b", ü' || die "no restore point at $point"
            [[ $(agent postgres.replication.followers | field) == '[]' ]] || die "followers"
            [[ $(agent storage.directory.last_position) == *'did not shut down cleanly'* ]] || die "a position of a running server"

            stop
            position=$(agent storage.directory.last_position | field)
            agent storage.directory.disable_settings '{"names": ["SHOP.mode"]}' || die "not disabled"
            up
            [[ $(sql "SELECT checkpoint_lsn - '0/0' FROM pg_control_checkpoint()") == "$position" ]] || die "the position $position"
            [[ $(sql "SELECT name FROM pg_file_settings WHERE sourcefile ~ 'auto'") == shop.model ]] || die "other settings remain"
            echo done
            """
        );

    [LongFact]
    public async Task A_failed_statement_keeps_its_message_if_its_context_is_long() =>
        await BackupContainer.Run(
            17,
            """
            listen
            stop
            up
            sql "CREATE FUNCTION deep(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1 / n + public.deep(n - 1); END'"
            said=$(agent postgres.objects.change '{"roles": [], "databases": [], "passwords": {}, "script": "SELECT deep(50)"}')
            [[ $said == *'division by zero'* ]] || die "$said"
            echo done
            """
        );
}
