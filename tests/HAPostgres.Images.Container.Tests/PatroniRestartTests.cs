namespace HAPostgres.Images.Tests;

/// <summary>Patroni is killed and restarts while its PostgreSQL keeps running.</summary>
public class PatroniRestartTests
{
    private const string Postmaster = "head -n 1 /var/lib/postgresql/data/postmaster.pid";

    /// <summary>Patroni's own session shows 0 for the keepalive, overrides the timeout, and does not list the custom parameter.</summary>
    [LongFact]
    public async Task A_replica_keeps_its_parameters_when_it_is_promoted_afterward()
    {
        await using MemberContainers containers = await MemberContainers.Open();
        containers.SetParameters("tcp_keepalives_idle: 45, statement_timeout: 7min, app.region: north");
        string leader = await containers.StartPatroni(0, "data", ports: 1);
        await MemberContainers.UntilLeader(leader, ports: 1);
        string replica = await containers.StartPatroni(1, "replica", ports: 2);
        await MemberContainers.Until(replica, "the replica is synchronous", MemberContainers.Rest(2, "quorum"));
        string before = await MemberContainers.Ask(replica, Postmaster);

        await MemberContainers.Ask(replica, "kill -KILL $(pgrep --full '^/usr/bin/python3 /usr/bin/patroni')");
        await MemberContainers.UntilLogged(replica, "Patroni was killed");
        await MemberContainers.Until(replica, "Patroni has restarted", MemberContainers.Rest(2, "quorum"));
        await MemberContainers.Kill(leader, "TERM");
        await MemberContainers.UntilLeader(replica, ports: 2);

        const string Parameters = "grep -E '^(app.region|statement_timeout|tcp_keepalives_idle) ' /var/lib/postgresql/data/postgresql.conf";
        Assert.Equal(
            "app.region = 'north'\nstatement_timeout = '7min'\ntcp_keepalives_idle = '45'",
            await MemberContainers.Ask(replica, Parameters)
        );
        Assert.Equal(before, await MemberContainers.Ask(replica, Postmaster));
    }
}
