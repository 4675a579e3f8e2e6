namespace HAPostgres.Images.Tests;

/// <summary>What proxies and replicas hear from a leader that ends. Who hears nothing waits for seconds, and so do all clients.</summary>
public class StoppingLeaderTests
{
    private static string Status(int ports) =>
        $"curl --silent --max-time 3 --cacert /run/secrets/ca.crt https://localhost:{8100 + ports}/patroni";

    [LongFact]
    public async Task A_leader_that_was_stopped_says_so_until_the_proxies_know()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        string leader = await containers.StartPatroni(0, "data", ports: 1, options: ["--env=HAPG_PROXY_NOTICE=60"]);
        await MemberContainers.UntilLeader(leader, ports: 1);

        await MemberContainers.Kill(leader, "TERM");
        await MemberContainers.UntilLogged(leader, "database system is shut down");

        Assert.Contains("\"state\": \"stopp", await MemberContainers.Ask(leader, Status(1)), StringComparison.Ordinal);
        // A restart would bring back a second server that takes writes.
        const string Restart = "--request POST --output /dev/null --write-out '%{http_code}'";
        string command = Status(1).Replace("/patroni", $"/restart {Restart}", StringComparison.Ordinal);
        Assert.Equal("503", await MemberContainers.Ask(leader, command));
        Assert.Equal(0, await MemberContainers.Ended(leader));
    }

    [LongFact]
    public async Task A_leader_whose_postmaster_was_killed_is_not_taken_for_a_busy_one()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await MemberContainers.UntilLeader(leader, ports: 1);

        string status = await MemberContainers.Ask(
            leader,
            "pid=$(head -n 1 /var/lib/postgresql/data/postmaster.pid); kill -KILL $pid; "
                + $"while sleep 0.2; [[ -e /proc/$pid ]]; do :; done; {Status(1)} --max-time 60"
        );

        Assert.Contains("\"state\": ", status, StringComparison.Ordinal);
        Assert.DoesNotContain("\"unknown\"", status, StringComparison.Ordinal);
        await MemberContainers.UntilLeader(leader, ports: 1);
    }

    [LongFact]
    public async Task A_leader_that_hands_over_does_not_wait_for_a_frozen_replica()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await MemberContainers.UntilLeader(leader, ports: 1);
        string next = await containers.StartPatroni(1, "next", ports: 2);
        string frozen = await containers.StartPatroni(2, "frozen", ports: 3);
        const string Sql = "psql -h /run/postgresql -p 5401 -XAtc";
        const string Replicas = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'";
        await MemberContainers.Until(leader, "both replicas follow", $"{Sql} \"{Replicas}\" | grep 2");
        // So PostgreSQL would wait for the frozen one without an end, and commits on the next leader for this member.
        await MemberContainers.Ask(leader, $"{Sql} 'ALTER SYSTEM SET wal_sender_timeout = 0' && {Sql} 'SELECT pg_reload_conf()'");
        Assert.Equal(0, (await ToolImage.Docker("pause", frozen)).Code);

        string[] names = [.. Example.Topology.Patroni.Members.Select(static m => m.Name)];
        const string Client = "--cert /run/secrets/internal-client.crt --key /run/secrets/internal-client.key --user patroni:secret";
        string request = $"{Client} --data '{{\"leader\":\"{names[0]}\",\"candidate\":\"{names[1]}\"}}'";
        string command = Status(1).Replace("--max-time 3", request, StringComparison.Ordinal);
        string answer = await MemberContainers.Ask(leader, command.Replace("/patroni", "/switchover", StringComparison.Ordinal));
        Assert.StartsWith("Successfully switched over", answer, StringComparison.Ordinal);
        await MemberContainers.Until(leader, "it follows", MemberContainers.Rest(1, "replica"));
    }
}
