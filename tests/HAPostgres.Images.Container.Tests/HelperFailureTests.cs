namespace HAPostgres.Images.Tests;

/// <summary>A failure of a program that the image adds to Patroni must not harm the member.</summary>
public class HelperFailureTests
{
    [Fact]
    public Task A_hung_disk_occupies_only_one_thread_of_the_REST_API() =>
        Prints(
            """
            mkdir /tmp/upgrade && mkfifo /tmp/upgrade/settings.json
            timeout 60 python3 - <<'END'
            import threading
            from hapg_agent.common import metrics
            threading.Thread(target=metrics.member, args=['/tmp/data'], daemon=True).start()
            # This returns once the thread has opened the pipe. The thread then waits for its contents.
            with open('/tmp/upgrade/settings.json', 'w'):
                print(metrics.member('/tmp/data'))
            END
            """,
            "[]"
        );

    [Theory]
    [InlineData("patch('threading.Thread.start', side_effect=RuntimeError)")]
    [InlineData("patch('threading.Thread.start')")]
    [InlineData("patch('threading.Thread.start'), patch.object(watch, 'judge', side_effect=KeyError)")]
    public Task The_postmaster_watcher_survives_its_own_failure_and_leaves_the_leader_running(string fault) =>
        Prints(
            $$"""
            python3 - 2>/dev/null <<'END'
            import contextlib
            from unittest.mock import Mock, patch
            from hapg_agent.member import postmaster as watch
            watch.Server.ready, watch.judge, watch.give_up = Mock(), Mock(), Mock()
            watch.pause = Mock(side_effect=range(20))
            with {{fault}}, contextlib.suppress(StopIteration):
                watch.main('/tmp/data')
            print(watch.give_up.called)
            END
            """,
            "False"
        );

    [Fact]
    public Task A_task_that_fails_or_hangs_does_not_stop_the_others_in_its_process() =>
        Prints(
            """
            PGBACKREST_CONFIG=/dev/null timeout 60 python3 - 2>/dev/null <<'END'
            import os, runpy, sys, threading
            from hapg_agent.member import heartbeat, postmaster, rejoin
            attempts = threading.Semaphore(0)
            rejoin.INTERVAL, rejoin.watch = 0, lambda _: attempts.release() + 'fails'
            heartbeat.write_always = lambda _: threading.Event().wait()
            def main(_):
                print(attempts.acquire(), attempts.acquire(), flush=True)
                os._exit(0)
            postmaster.main, sys.argv[1:] = main, ['/tmp/data']
            runpy.run_module('hapg_agent.member')
            END
            """,
            "True True"
        );

    [Fact]
    public Task Patroni_does_not_start_if_the_election_fails_or_is_stopped() =>
        PatroniContainer.Run(
            """
            mkdir /tmp/bin && export PATH=/tmp/bin:$PATH
            election() { printf '#!/bin/sh\n%s\n' "$1" >/tmp/bin/python3 && chmod +x /tmp/bin/python3; }
            for script in 'exit 1' 'echo something else'; do
              election "$script"
              timeout 60 entrypoint >/tmp/log 2>&1
              [[ $? == 1 ]] && grep -q 'the election failed' /tmp/log || die "the entrypoint went on after: $script"
            done

            election 'test "$3" != wait || { touch /tmp/waiting; exec sleep 300; }'
            entrypoint >/tmp/log 2>&1 &
            within 30 test -e /tmp/waiting || die "the election does not run"
            kill -TERM $! && wait $!
            [[ $? == 143 && ! -e /var/lib/postgresql/data ]] || die "the entrypoint did not stop during the election"
            echo done
            """
        );

    [Fact]
    public Task The_health_check_does_not_wait_for_the_usage_record() =>
        Prints(
            """
            touch /tmp/electing
            # record-usage reads /sys/fs/cgroup and its volume. This replacement hangs instead.
            mkdir /tmp/bin && printf '#!/bin/sh\nexec sleep infinity\n' >/tmp/bin/record-usage && chmod +x /tmp/bin/record-usage
            PATH=/tmp/bin:$PATH timeout 60 healthcheck | cat
            echo "${PIPESTATUS[0]}"
            """,
            "0"
        );

    [LongFact]
    public Task The_health_check_fails_without_Patroni_but_not_without_a_fork() =>
        Prints("healthcheck; echo $?; prlimit --nproc=1 healthcheck 2>/dev/null; echo $?", "7\n0");

    private static async Task Prints(string script, string expected)
    {
        (int code, string output) = await ToolImage.Run(MemberContainers.PatroniImage, script, new Dictionary<string, string>());
        Assert.Equal((0, expected), (code, output.Trim()));
    }
}
