using HAPostgres.Runtime.Agent;
using HAPostgres.Runtime.Diagnosis;
using HAPostgres.Runtime.Postgres;

namespace HAPostgres.Images.Tests;

public class ReplayProgramTests
{
    private static readonly string[] s_modules = ["replay_servers", "test_work", "test_switchover", "test_sessions"];

    [LongTheory]
    [InlineData("test_work", 17)]
    [InlineData("test_sessions", 17)]
    [InlineData("test_sessions", 15)]
    [InlineData("test_sessions", 18)]
    [InlineData("test_switchover.Conflicts", 17)]
    [InlineData("test_switchover.Delays", 17)]
    [InlineData("test_work test_switchover.Conflicts", 15)]
    [InlineData("test_work test_switchover.Conflicts", 18)]
    public async Task The_jobs_that_read_and_release_replay_pass_their_tests_with_real_servers(string groups, int version)
    {
        Dictionary<string, string> files = s_modules.ToDictionary(
            static module => $"/tests/{module}.py",
            static module => File.ReadAllText(Path.Combine(Example.Root, $"tests/HAPostgres.Images.Container.Tests/{module}.py"))
        );
        files["/tests/agent"] = AgentBundle.For("patroni.switchover.run");
        (int code, string output) = await ToolImage.Run(
            BackupContainer.Image(version),
            "cd /tmp && base64 -d /tests/agent >agent.zip && python3 -m zipfile -e agent.zip . && "
                + $"PYTHONPATH=/tmp:/tests python3 -m unittest {groups} 2>&1",
            files,
            ["--init", "--network", "none", "--tmpfs", "/tmp:exec,mode=1777,size=1g"]
        );

        Assert.True(code == 0, output);
    }

    /// <summary>The stopped checkpointer keeps the backup at its start.</summary>
    [LongFact]
    public async Task A_running_backup_of_pgBackRest_is_listed()
    {
        string output = await BackupContainer.Run(
            17,
            $$"""
            stop; listen; up; repository
            within 30 repo stanza-create >>/tmp/repository.log 2>&1 || die "no stanza"
            kill -STOP "$(sql "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")"
            repo --type=full backup >>/tmp/repository.log 2>&1 &
            waits() { [[ $(sql "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'CheckpointStart'") ]]; }
            within 30 waits || die "no backup"
            {{AgentScript.Call(new MemberWork.Request())}}
            echo done
            """
        );

        MemberWork work = AgentScript.Read<Readings<MemberWork>>(AgentScript.Responses(output).Single()).Value.Values["patroni-a"];
        Assert.StartsWith("a backup of role postgres in database postgres", $"{Assert.Single(work.Sessions)}", StringComparison.Ordinal);
    }

    /// <summary>The scenario BlockedReplay runs the advice for the default superuser, which needs no password.</summary>
    [LongFact]
    public async Task The_advice_resumes_the_replay_as_a_superuser_with_another_name()
    {
        ClusterTopology topology = Example.Topology with { Postgres = Example.Topology.Postgres with { Superuser = "admin" } };
        await BackupContainer.Run(
            17,
            $$"""
            sql "CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'secret'"
            stop
            sed -i '1i local all admin scram-sha-256' /var/lib/postgresql/data/pg_hba.conf
            touch /var/lib/postgresql/data/standby.signal
            up
            sql 'SELECT pg_wal_replay_pause()'
            docker() { if [[ $1 == ps ]]; then echo container; else env -u PGUSER -u PGHOST "${@:3}"; fi; }
            {{ReplayRules.Resume(topology, "patroni-a").Split(": ", 2)[1].TrimEnd('.')}}
            [[ $(sql 'SELECT pg_get_wal_replay_pause_state()') == 'not paused' ]] || die "replay is paused"
            echo done
            """
        );
    }
}
