using HAPostgres.Runtime.Cluster;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>A replica is away until the leader has dropped its slot and removed its WAL. It catches up from the repository.</summary>
internal sealed class ReplicaAwayRejoins : Scenario
{
    public override Clients MayInterrupt => Clients.Report;

    public override async Task Run(LiveCluster cluster)
    {
        string replica = LiveCluster.Hosts.First(h => h != cluster.Leader);
        string fileIdentity = $"on {replica} stat --format '%i %w' /var/lib/patroni/{replica}/data/PG_VERSION";
        string before = await cluster.Bash(fileIdentity);
        await cluster.Bash(
            $$"""
            ttl=$(member $leader patronictl show-config | awk '/^member_slots_ttl:/ { print $2 }')
            member $leader patronictl edit-config --force --quiet --set member_slots_ttl=0
            docker service scale --detach orders_patroni-{{replica}}=0
            await '[[ -z $(container {{replica}}) ]]'
            await 'slots=$(sql $leader "TABLE pg_replication_slots") && [[ $slots != *patroni_{{replica}}* ]]'
            member $leader patronictl edit-config --force --quiet --set member_slots_ttl=${ttl:-null}
            """
        );

        // The replica cannot have received this segment completely.
        string needed = await cluster.Psql("postgres", "SELECT pg_walfile_name(pg_current_wal_lsn())");
        await LabCluster.Until(
            async () =>
            {
                await cluster.Psql("postgres", "SELECT pg_switch_wal(); CHECKPOINT");
                return await cluster.Psql("postgres", $"SELECT count(*) FROM pg_ls_waldir() WHERE name = '{needed}'") == "0";
            },
            $"the leader still has the segment {needed}"
        );

        await cluster.Bash($"docker service scale --detach orders_patroni-{replica}=1");
        await cluster.WaitForRecovery();
        // The replica streams before it has replayed everything, and Patroni publishes its position only once per loop.
        await LabCluster.Until(
            async () =>
                (await cluster.View.Members()).EnumerateArray().Any(m => HasCaughtUp(MemberView.From(m, isStandby: false), replica)),
            $"the replica on {replica} still lags by a segment or more"
        );
        await cluster.Bash($"on {replica} docker logs $(container {replica}) |& grep 'rejoin: fetching WAL'");
        Assert.Equal(before, await cluster.Bash(fileIdentity));
    }

    private static bool HasCaughtUp(MemberView member, string host) => member.Name == $"patroni-{host}" && member.Lag < 16 << 20;
}
