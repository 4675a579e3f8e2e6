namespace HAPostgres.Qualification.Scenarios;

/// <summary>One replica lags, the other one confirms a commit and is stopped, and the leader's host then loses power.</summary>
internal class LaggingReplicaNotPromoted : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        int timeline = cluster.Writer.Timeline;
        await LoseLeader(cluster);

        await Resolve(cluster);

        await cluster.WaitForRecovery(after: timeline);
        await cluster.Psql("shop", "DROP TABLE acknowledged, bulk");
    }

    protected virtual async Task Resolve(LiveCluster cluster)
    {
        await cluster.Bash(
            """
            read -r slow fast < <(others $leader)
            docker --host $(engine $slow) service scale --detach orders_patroni-$fast=1
            await 'member $slow patronictl list | grep -E "$fast.*Leader +\| running"'
            tests/lab/lab.sh start-engine $leader
            """
        );
        Assert.Equal("1", await cluster.Psql("shop", "SELECT count(*) FROM acknowledged"));
    }

    private static async Task LoseLeader(LiveCluster cluster)
    {
        await cluster.Psql("shop", "CREATE TABLE acknowledged (id int); CREATE TABLE bulk (filler text)");
        await cluster.Bash(
            """
            read -r slow fast < <(others $leader)
            address=$(member $leader psql -XAtc "SELECT client_addr FROM pg_stat_replication WHERE application_name = 'patroni-$slow'")
            on $leader nsenter --net --target $(on $leader docker inspect --format {{.State.Pid}} $(container $leader)) \
              iptables --append OUTPUT --protocol tcp --destination $address --source-port 5432 \
              --match hashlimit --hashlimit-above 300kb/s --hashlimit-name slow --jump DROP
            member $leader psql shop -c "INSERT INTO bulk SELECT repeat('x', 1000) FROM generate_series(1, 60000)"
            member $leader psql shop -c 'INSERT INTO acknowledged VALUES (1)'
            docker service scale --detach orders_patroni-$fast=0
            await 'sql $leader "SHOW synchronous_standby_names" | grep -F "(\"patroni-$slow\")"'
            await '[[ -z $(container $fast) ]]'
            tests/lab/lab.sh kill-engine $leader

            await 'on $slow docker logs --since 10s $(container $slow) |& grep -E "not the healthiest|promoted self"'
            [[ $(member $slow psql -XAtc 'SELECT pg_is_in_recovery()') == t ]] || { echo "$slow leads without the row"; exit 1; }
            export DOCKER_HOST=$(engine $slow)
            fails hapg doctor |& tee $work/doctor
            grep "It waits for patroni-$fast or the former leader patroni-$leader" $work/doctor
            """
        );
    }
}

/// <summary>The operator promotes the lagging replica, and accepts commits without a replica.</summary>
internal sealed class AcknowledgedCommitsGivenUp : LaggingReplicaNotPromoted
{
    protected override async Task Resolve(LiveCluster cluster)
    {
        int timeline = cluster.Writer.Timeline;
        await cluster.Bash(
            """
            read -r slow fast < <(others $leader)
            export DOCKER_HOST=$(engine $slow)
            fails hapg failover --yes
            hapg failover --confirm patroni-$slow |& tee $work/failover
            grep 'resume --unreplicated' $work/failover
            fails hapg doctor |& tee $work/doctor
            grep 'resume --unreplicated' $work/doctor

            fails hapg resume --unreplicated --yes
            hapg resume --unreplicated --confirm orders
            member $slow timeout 20 psql shop -c 'INSERT INTO acknowledged VALUES (2)'
            fails hapg doctor --json | grep commits-unreplicated

            docker service scale --detach orders_patroni-$fast=1
            tests/lab/lab.sh start-engine $leader
            for host in $leader $fast; do
              await 'on $host docker logs $(container $host) |& grep "this member has diverged"'
            done
            """
        );
        cluster.Writer.Ledger.Revise(a => a.Timeline == timeline ? Outcome.Unknown : a.Outcome);
        await cluster.View.WaitUntilHostsAreBack(LiveCluster.Bound);
        await cluster.Bash(
            """
            read -r slow fast < <(others $leader)
            for host in $leader $fast; do
              fails hapg doctor --json | grep "reinit patroni-$host"
              hapg reinit patroni-$host --yes --confirm patroni-$host
            done
            fails grep unreplicated <(member $slow patronictl show-config)
            """
        );
        Assert.Equal("2", await cluster.Psql("shop", "TABLE acknowledged"));
    }
}
