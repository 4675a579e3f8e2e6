using System.Text.RegularExpressions;

namespace HAPostgres.Images.Tests;

/// <summary>A leader whose container can start no thread and no process. Unpatched Patroni keeps its lock and stops cleanly.</summary>
public class ProcessLimitTests
{
    private const string Renewed = "the leader with the lock";

    [LongFact]
    public async Task The_leader_keeps_its_lock_and_its_helpers()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        string leader = await StartLeader(containers);
        // A member writes heartbeats only if backups are configured.
        string[] member = ["python3", "-m", "hapg_agent.member", "/var/lib/postgresql/data"];
        await ToolImage.Docker(["exec", "--detach", "--env=PGBACKREST_CONFIG=/dev/null", leader, .. member]);
        const string Rows = "psql -h /run/postgresql -p 5401 -d hapostgres -XAtc 'SELECT count(*) FROM heartbeat'";
        await MemberContainers.Until(leader, "the heartbeat starts", Rows);
        // The heartbeat must then log in again.
        await MemberContainers.Ask(leader, "pkill --full '^postgres: .* hapostgres hapostgres'");

        await Limit(leader, "1");
        int before = Loops(await MemberContainers.Log(leader));
        // The loops take longer than the lock's lifetime.
        string log = await MemberContainers.UntilLog(leader, "eight more loops", text => Loops(text) >= before + 8);
        await Limit(leader, "-1");

        Assert.DoesNotContain("Unexpected exception", log, StringComparison.Ordinal);
        await MemberContainers.Ask(leader, MemberContainers.Rest(1, "primary"));
        await MemberContainers.Ask(leader, "pgrep --full '^perl .* hapg_agent[.]member'");
        string rows = await MemberContainers.Ask(leader, Rows);
        await MemberContainers.Until(leader, "the heartbeat continues", $"(($({Rows}) > {rows}))");
    }

    [LongFact]
    public async Task The_leader_shuts_down_cleanly()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        string leader = await StartLeader(containers);

        await Limit(leader, "1");
        await MemberContainers.Kill(leader, "TERM");

        Assert.Equal(0, await MemberContainers.Ended(leader));
        Assert.Contains("received fast shutdown request", await MemberContainers.Log(leader), StringComparison.Ordinal);
    }

    private static int Loops(string log) => Regex.Count(log, $"{Renewed}|Unexpected exception raised");

    private static async Task<string> StartLeader(MemberContainers containers)
    {
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await MemberContainers.UntilLogged(leader, Renewed);
        return leader;
    }

    private static async Task Limit(string container, string processes)
    {
        (int code, string output) = await ToolImage.Docker("update", $"--pids-limit={processes}", container);
        Assert.True(code == 0, output);
    }
}
