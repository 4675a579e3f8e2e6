using System.Text.Json;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Expired certificates and wrong clocks.</summary>
public sealed class TimeOutageTests(OutageLab lab) : OutageTest(lab)
{
    [LongFact, Outage("The certificates have expired")]
    public async Task Expired_certificates()
    {
        await Begin();
        await Lab.Expire(withCa: false);
        await Lab.Bash("for host in $hosts; do member $host healthcheck; done");
        await Repair("certificates: etcd.crt.* expired on");
    }

    [LongFact, Outage("The CA has expired")]
    public async Task Expired_ca()
    {
        await Begin();
        await Lab.Expire(withCa: true);
        await Repair("certificates: ca.crt expired on");
    }

    [LongFact, Outage("The one-year certificates of an earlier release have expired")]
    public async Task Expired_certificates_of_the_previous_release()
    {
        await UpdateTests.SkipUnlessInHistory("aade93c3");
        await Lab.Boot();
        await Lab.Bash(
            """
            mkdir $work/release
            git archive aade93c3 | tar --extract --directory $work/release
            images=$(eval "$(build/engine.sh up)"; $work/release/templates/images/build.sh etcd patroni pgbouncer haproxy | cut -d ' ' -f 1)
            tests/lab/lab.sh load $images
            cd $work/release
            dotnet build src/Deploy --disable-build-servers -p:HAPostgresEnvironment=lab -p:RunAnalyzers=false
            dotnet run --no-build --project src/Deploy -- up --yes
            """
        );
        await Lab.Bash($"for host in $hosts; do on $host docker image rm {Lab.Swarm.Topology.Patroni.Image}; done");
        Lab.Reusable = true;
        await Begin();
        await Lab.Expire(withCa: false);
        await Lab.Bash("await '[[ $(docker stack services $cluster | grep --count _patroni-.*0/1) == 3 ]]'");
        await Repair("certificates: etcd.crt.* expired on", options: await Lab.EnableSsh(), shell: HostOutageTests.WithBuildEngine);
    }

    [LongFact, Outage("A host's clock is a day ahead", "hapg restart --poolers", Person = "Correct the clock.")]
    public async Task Clock_a_day_ahead()
    {
        await Break(
            """
            clock node2 +1d
            on node2 sh -c 'docker stop $(docker ps --quiet)'
            await 'hapg switchover --to patroni-node2 --yes || member node1 patronictl list | grep node2.*Leader.*running'
            """
        );
        await Repair("node2: the clock is .* ahead", "clock node2 +0");
    }

    /// <summary>etcd, HAProxy and this process keep the real time, so the certificates are also made five years older.</summary>
    [LongFact]
    public async Task Five_years_later_the_cluster_accepts_writes_fails_over_and_takes_a_backup()
    {
        await Break("for host in $hosts; do clock $host +1827d; done; docker stack ps --quiet $cluster >$work/tasks");
        await Lab.SetExpiration(withCa: true, static end => end.AddDays(-1827));
        await Lab.Bash("await '! docker stack ps --quiet --filter desired-state=running $cluster | grep --file $work/tasks'");
        await Lab.Cluster.WaitUntilHostsAreBack(OutageLab.Bound);
        JsonElement members = await Lab.Cluster.WaitUntilHealthy(OutageLab.Bound);
        string leader = await Lab.Cluster.LeaderHost(),
            year = $"{DateTime.UtcNow.AddDays(1827).Year}";
        Assert.Contains(year, await Lab.Bash($"sql {leader} 'SELECT current_date'"), StringComparison.Ordinal);

        await Lab.Bash($"on {leader} docker pause $(container {leader})");
        await Lab.Bash($"await 'member $(tr 123 231 <<<{leader}) patronictl list | grep Leader.*running | grep --invert-match {leader}'");
        await Lab.Bash($"on {leader} docker kill $(container {leader})");
        await Lab.Cluster.WaitUntilHealthy(OutageLab.Bound, after: members[0].GetProperty("timeline").GetInt32());

        Assert.Matches($@"{year}\d{{4}}-\d{{6}}F", await Lab.Bash("hapg backup --full"));
        await Verify();
        Lab.Reusable = false;
    }
}
