using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Backups;

namespace HAPostgres.Images.Tests;

public class InterruptedBackupTests
{
    /// <summary>After <c>hold</c>, a backup starts and then waits for a lock until <c>release</c> or a restart of PostgreSQL.</summary>
    private const string Functions = $$"""
        {{BackupScheduleTests.Functions}}
        {{LostBackupTests.Monitor}}
        session() { [[ $(sql "SELECT count(*) FROM pg_stat_activity WHERE $1") != 0 ]]; }
        hold() {
          # The first connection to a database also needs that lock.
          psql -Xqc '' hapostgres
          sql 'BEGIN; LOCK pg_tablespace; SELECT pg_sleep(600)' &>/dev/null &
          within 10 session "wait_event = 'PgSleep'" || die "no lock"
        }
        held() { within 60 session "wait_event_type = 'Lock' AND application_name LIKE 'pgBackRest%'" || die "no backup is running"; }
        release() { sql "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" >/dev/null; }
        """;

    [LongFact]
    public async Task A_manual_backup_names_a_restart_only_if_there_was_one()
    {
        string output = await BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            back_up() { repository_job backup.repository.back_up '{"kind": "full"}'; }
            repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            hold
            back_up &
            job=$!
            held
            stop
            up
            wait $job
            mkdir --mode=0 /var/lib/postgresql/data/closed
            back_up
            rmdir /var/lib/postgresql/data/closed
            back_up
            echo done
            """
        );

        AgentResult<Done>[] results = [.. AgentScript.Responses(output).Select(AgentScript.Read<Done>)];
        Assert.True(results[0].Error.StartsWith("PostgreSQL on patroni-a restarted (pgBackRest: ERROR", StringComparison.Ordinal), output);
        Assert.Matches("^ERROR.*closed.*Permission denied", results[1].Error);
        Assert.Equal([ManualBackup.Interrupted, "failed", null], results.Select(static r => r.Code));
    }

    [LongFact]
    public Task A_scheduled_backup_runs_again_after_restarts_of_the_member_and_of_its_service() =>
        BackupContainer.Run(
            17,
            $$"""
            {{Functions}}
            serve() {
              HAPG_DIFFERENTIAL='* * * * *' HAPG_OTHERS=0 PGBACKREST_CONFIG=/etc/repository.conf setsid backup-repository \
                >>/tmp/service.log 2>&1 &
              service=$!
            }
            listed() { backups | grep -q "$1 False"; }
            repository
            look 2 || die "no backup"
            kill "$repository"
            wait "$repository"

            hold
            serve
            held
            stop
            up
            within 30 listed D || die "the differential backup was not repeated"
            grep -q 'the backup was interrupted: PostgreSQL on patroni-a restarted' /tmp/service.log || die "the cause is not logged"

            hold
            rm -r /var/lib/pgbackrest/backup/orders/*F
            held
            kill -KILL -- "-$service"
            wait "$service"
            release
            serve
            replaced() { compgen -G '/var/lib/pgbackrest/backup/orders/*F/backup.manifest' >/dev/null; }
            within 30 replaced || die "the full backup was not repeated"
            echo done
            """
        );
}
