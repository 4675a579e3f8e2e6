using System.Globalization;
using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>A postmaster that is stopped: sessions that are open go on, Patroni's too, and nobody can log in any more.</summary>
public class StoppedPostmasterTests
{
    /// <summary>No proxy checks the member, and Patroni's next loop is ten minutes away.</summary>
    [Fact]
    public Task Patroni_is_told_of_a_crash_between_two_loops() =>
        PatroniContainer.Run(
            """
            image
            entrypoint patronictl edit-config --quiet --force --set ttl=3600 --set loop_wait=600 >/dev/null || die "no new settings"
            within 30 test -s /var/lib/postgresql/.hapostgres.page || die "the watcher does not run"
            sleeps() { local loops=$(grep -c 'no action' /tmp/log); sleep 6; (($(grep -c 'no action' /tmp/log) == loops)); }
            within 20 sleeps || die "Patroni still loops"
            kill -KILL $(head -n 1 /var/lib/postgresql/data/postmaster.pid)
            within 20 grep -q 'Postgresql is not running' /tmp/log || die "Patroni has not noticed the crash"
            echo done
            """
        );

    [LongFact]
    public Task A_stopped_postmaster_is_replaced() =>
        PatroniContainer.Run(
            """
            image
            postmaster=$(head -n 1 /var/lib/postgresql/data/postmaster.pid)
            kill -STOP $postmaster
            # Far above the 30 s of the settings: a bound against hanging, not a measurement.
            within 90 leads || die "no new connection"
            [[ $(head -n 1 /var/lib/postgresql/data/postmaster.pid) != $postmaster ]] || die "the same postmaster"
            grep -q "pid $postmaster, state T) .* 15 s.* SIGKILL" /tmp/log || die "it does not say so"
            echo done
            """
        );

    [LongFact]
    public Task A_stopped_postmaster_is_left_alone_in_maintenance_mode() =>
        PatroniContainer.Run(
            """
            paused() { curl -s --cacert /run/secrets/ca.crt https://localhost:8008/config | grep -q '"pause": true'; }
            image
            /usr/local/bin/entrypoint patronictl edit-config --quiet --set pause=true --force >/dev/null || die "no maintenance mode"
            within 30 paused || die "no maintenance mode"
            postmaster=$(head -n 1 /var/lib/postgresql/data/postmaster.pid)
            kill -STOP $postmaster
            within 90 grep -q 'taking no action: .*maintenance mode' /tmp/log || die "nothing was noticed"
            kill -CONT $postmaster
            leads || die "it does not go on"
            [[ $(head -n 1 /var/lib/postgresql/data/postmaster.pid) == $postmaster ]] || die "another postmaster"
            echo done
            """
        );

    [LongFact]
    public Task A_server_that_is_full_or_flooded_is_left_alone() =>
        PatroniContainer.Run(
            """
            image
            postmaster=$(head -n 1 /var/lib/postgresql/data/postmaster.pid)
            # More than max_connections, silent: every other login is told "too many clients".
            timeout 45 python3 - <<'PYTHON' &
            import socket, time
            held = []
            while True:
                connection = socket.socket(socket.AF_UNIX)
                connection.settimeout(1)
                try:
                    connection.connect('/run/postgresql/.s.PGSQL.5432')
                    held.append(connection)
                except OSError:
                    time.sleep(0.1)
                if len(held) > 700:
                    for one in held[:350]:
                        one.close()
                    del held[:350]
            PYTHON
            flood=$!
            wait $flood
            [[ $(head -n 1 /var/lib/postgresql/data/postmaster.pid) == $postmaster ]] || die "another postmaster"
            within 60 leads || die "no new connection"
            ! grep 'watch-postmaster: .*SIGKILL' /tmp/log || die "it was ended"
            echo done
            """
        );

    /// <summary>Whoever opens a pipe that nobody reads waits for as long as one who writes to a disk that has stopped.</summary>
    [LongFact]
    public Task A_leader_ends_where_its_disk_hangs() =>
        PatroniContainer.Run(
            """
            image
            entrypoint=$!
            page=/var/lib/postgresql/.hapostgres.page
            within 10 test -s $page || die "nothing is written: this shows nothing"
            rm $page && mkfifo $page
            ended() { ! kill -0 $entrypoint; }
            within 60 grep -q 'taking no action: no replica' /tmp/log || die "it does not look for a replica"
            ! ended || die "it ended with nobody to take over"

            # A replica as Patroni sees it: what it writes of itself into etcd.
            coded() { printf %s "$1" | base64 --wrap=0; }
            scope=$(sed -n 's/^scope: *//p' /etc/patroni/*.yml | tr -d '"')
            replica='{"conn_url": "postgres://127.0.0.9:5432/postgres", "api_url": "https://127.0.0.9:8008/patroni", "state": "running", "role": "replica"}'
            curl -sf http://127.0.0.1:2379/v3/kv/put \
              -d "{\"key\": \"$(coded "/service/$scope/members/b")\", \"value\": \"$(coded "$replica")\"}" >/dev/null || die "no replica"
            within 60 ended || die "it goes on"
            wait $entrypoint
            [[ $? == 134 ]] || die "it ended otherwise"
            grep -q 'the disk .* 15 s; stopping this leader' /tmp/log || die "it does not say so"
            echo done
            """
        );

    /// <summary>The objectives count with what the program does.</summary>
    [Fact]
    public void The_computed_recovery_time_includes_a_stopped_postmaster()
    {
        string program = File.ReadAllText(Path.Combine(Example.Root, "images/agent/hapg_agent/member/postmaster.py"));
        int pause = Constant("PAUSE");
        Assert.StartsWith(
            $"hang detection {pause + Constant("PATIENCE") + Constant("SECOND_TRY")}s + ",
            Because("the leader's PostgreSQL hangs and accepts no connections"),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            $"hang detection {(pause * (Constant("STUCK") + 1)) + 1}s + ",
            Because("the leader's disk hangs"),
            StringComparison.Ordinal
        );

        int Constant(string name) =>
            int.Parse(Regex.Match(program, $"(?m)^{name} = ([0-9]+)$").Groups[1].Value, CultureInfo.InvariantCulture);
        static string Because(string fault) => RecoveryEstimate.Of(Example.Topology).Faults.Single(f => f.Fault == fault).Because;
    }
}
