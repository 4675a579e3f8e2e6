namespace HAPostgres.Images.Tests;

/// <summary>The exit status of replay-isready on a real server. Patroni reads 0 as running, and 1 as starting.</summary>
public class ReplayCheckTests
{
    /// <summary>Starts a primary with a commit that an apply delay would hold back.</summary>
    private const string Server = """
        set -eu
        export PGDATA=/tmp/data PGHOST=/tmp
        initdb --no-sync --auth=trust >/dev/null
        printf '%s\n' "unix_socket_directories = '/tmp'" "cluster_name = orders" >>$PGDATA/postgresql.conf
        printf '%s\n' 'max_connections = 4' 'superuser_reserved_connections = 0' >>$PGDATA/postgresql.conf
        pg_ctl start --silent --log=/tmp/log
        arguments=(-p 5432 -d postgres -h /tmp -U postgres)
        check() { "$@" replay-isready "${arguments[@]}" >/tmp/output 2>&1 && echo 0 || echo $?; }
        # The copy becomes consistent before the commit, and then waits.
        restart_as_replaying_standby() {
          pg_basebackup --pgdata=/tmp/copy --checkpoint=fast --no-sync
          psql -qc 'create table kept ()'
          pg_ctl stop --silent --mode=immediate
          cp $PGDATA/pg_wal/0* /tmp/copy/pg_wal
          PGDATA=/tmp/copy
          touch $PGDATA/standby.signal
          pg_ctl start --silent --log=/tmp/log -o '-c recovery_min_apply_delay=1h'
        }

        """;

    [Fact]
    public Task A_full_server_is_starting_until_the_end_of_its_replay_is_seen() =>
        Prints(
            """
            restart_as_replaying_standby
            check
            python3 - "${arguments[@]}" <<'END'
            import psycopg2, subprocess, sys
            sessions = []
            while len(sessions) < 4:
                sessions.append(psycopg2.connect('dbname=postgres'))
            result = subprocess.run(['replay-isready', *sys.argv[1:]], capture_output=True, text=True)
            print(result.returncode, 'too many clients' in result.stderr)
            END
            pg_ctl restart --silent --log=/tmp/log -o '-c recovery_min_apply_delay=0'
            for _ in {1..300}; do [[ $(check) != 0 ]] || break; sleep 0.1; done
            check
            """,
            "1\n1 True\n0"
        );

    [Fact]
    public Task A_rejected_login_is_logged_and_left_to_Patroni() =>
        Prints(
            """
            restart_as_replaying_standby
            reject() { # METHOD MESSAGE [VARIABLE]
              echo "local all all $1" >$PGDATA/pg_hba.conf
              pg_ctl restart --silent --log=/tmp/log
              check env "${@:3}"
              grep -q "$2" /tmp/output || cat /tmp/output
            }
            reject reject 'pg_hba.conf rejects'
            reject scram-sha-256 'no password supplied'
            reject scram-sha-256 'password authentication failed' PGPASSWORD=wrong
            """,
            "0\n0\n0"
        );

    [LongFact]
    public Task Without_a_fork_a_primary_is_running_and_a_standby_is_starting() =>
        Prints(
            """
            check prlimit --nproc=1
            restart_as_replaying_standby
            check prlimit --nproc=1
            """,
            "0\n1"
        );

    private static async Task Prints(string script, string expected)
    {
        (int code, string output) = await ToolImage.Run(MemberContainers.PatroniImage, Server + script, new Dictionary<string, string>());
        Assert.Equal((0, expected), (code, output.Trim()));
    }
}
