using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

public class OutOfMemoryTests
{
    private const string Prelude = """
        set -e
        export PGPORT=5401 PGUSER=postgres PGDATABASE=postgres PGOPTIONS='-c statement_timeout=0' PGPASSWORD=secret
        session() { psql -XAtq -h 127.0.0.1 -U app "$@"; }
        postmaster=$(head -n 1 /var/lib/postgresql/data/postmaster.pid)
        patroni=$(grep --files-with-matches --line-regexp --no-messages patroni /proc/[0-9]*/comm | cut -d/ -f3)

        """;

    /// <summary>Each session stays smaller than the checkpointer, which has written all shared buffers.</summary>
    [LongFact]
    public async Task The_kernel_kills_a_session_and_the_server_recovers()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        // The mounted configuration hides the image's file with this setting.
        containers.SetParameters("local_preload_libraries: hapostgres_commit");
        string leader = await containers.StartPatroni(0, "data", ports: 1, ["--memory=400m", "--memory-swap=400m"]);
        await MemberContainers.UntilLeader(leader, ports: 1);
        string limit = await MemberContainers.Ask(leader, "cat /sys/fs/cgroup/memory{.max,/memory.limit_in_bytes} 2>/dev/null || true");
        Assert.SkipWhen(limit != $"{400 << 20}", $"The engine does not apply memory limits: the container's limit is '{limit}'.");
        const string Survivors = Prelude + "echo $postmaster $patroni";
        string before = await MemberContainers.Ask(leader, Survivors);

        await MemberContainers.Ask(
            leader,
            Prelude
                + """
                psql -Xq -c "CREATE ROLE app LOGIN PASSWORD 'secret'" -c 'GRANT CONNECT ON DATABASE postgres TO app' \
                  -c 'CREATE TABLE filler (content text)' \
                  -c "INSERT INTO filler SELECT repeat('x', 1000) FROM generate_series(1, 50000)" -c CHECKPOINT
                python3 - <<'END'
                import psycopg2
                sessions = []
                try:
                    while len(sessions) < 50:
                        sessions.append(psycopg2.connect(host='127.0.0.1', user='app'))
                        sessions[-1].cursor().execute("SELECT set_config('app.ballast', repeat('x', 10000000), false) IS NULL")
                except psycopg2.OperationalError:
                    pass
                END
                """
        );

        await MemberContainers.Until(leader, "the server accepts writes", Prelude + "psql -Xc 'DELETE FROM filler WHERE false'");
        await MemberContainers.UntilLeader(leader, ports: 1);
        Assert.Equal(before, await MemberContainers.Ask(leader, Survivors));
        string log = await MemberContainers.Log(leader);
        Assert.True(Regex.IsMatch(log, @"server process \(PID \d+\) was terminated by signal 9.*\n.*was running: SELECT set_config"), log);
    }

    [Fact]
    public async Task Client_sessions_and_their_workers_have_the_highest_score()
    {
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(17),
            """
            initdb --no-sync --auth=trust --pgdata=/tmp/data >/dev/null
            pg_ctl --pgdata=/tmp/data --log=/tmp/log --silent start -o '-c local_preload_libraries=hapostgres_commit'
            own="SELECT trim(pg_read_file('/proc/self/oom_score_adj'), E'\n')"
            show() { echo "$1 $(psql -XAtq "${@:2}")"; }
            show session -h 127.0.0.1 -c "$own"
            show socket -c "$own"
            show worker -c 'SET debug_parallel_query = on' -c "$own"
            show sender 'host=127.0.0.1 dbname=postgres replication=database' -c "$own"
            checkpointer=$(psql -XAtc "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
            echo "checkpointer $(<"/proc/$checkpointer/oom_score_adj")"
            echo "postmaster $(<"/proc/$(head -n 1 /tmp/data/postmaster.pid)/oom_score_adj")"
            """,
            new Dictionary<string, string>()
        );

        Assert.Equal((0, "session 1000\nsocket 200\nworker 1000\nsender 200\ncheckpointer 200\npostmaster 0\n"), (code, output));
    }
}
