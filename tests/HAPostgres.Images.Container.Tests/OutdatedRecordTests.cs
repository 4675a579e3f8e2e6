using static HAPostgres.Images.Tests.ElectionCluster;
using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>Real members whose etcd or data directory goes back to an earlier state.</summary>
public class OutdatedRecordTests
{
    private const string Insert = "INSERT INTO kept VALUES (1)";
    private const string Rows = "SELECT count(*) FROM kept";

    [LongFact]
    public async Task An_outdated_member_does_not_lead_on_a_restored_disk_image_of_etcd()
    {
        (ElectionCluster cluster, int old, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await Task.WhenAll(cluster.UntilWitnessed(first), cluster.UntilWitnessed(second));
        // The former leader has a commit that no replica received. The failover is ordinary, so that commit is rewound automatically.
        await Ask(cluster[old], "pkill -STOP -f '^postgres: .*walsender'");
        await cluster.Sql(old, "SET synchronous_commit = local; INSERT INTO kept VALUES (2), (2)");
        await Crash(cluster[old]);
        await cluster.Snapshot("etcd", cluster.Etcd);
        await cluster.Etcdctl("del /service/orders/leader");
        int successor = await cluster.UntilHealthy(replicas: 1);
        await cluster.Sql(successor, Insert);
        await Task.WhenAll(cluster.UntilWitnessed(first), cluster.UntilWitnessed(second));
        await Crash(cluster[first], cluster[second], cluster.Etcd);

        await cluster.Restore("etcd");
        await cluster.StartEtcd();
        await cluster.Start(old);
        await UntilLogged(cluster[old], "waiting for another member, because etcd has restarted");
        await cluster.Start(first);
        await UntilLogged(cluster[old], $"patroni-node{second} has not been examined");
        await cluster.Start(second);

        await cluster.UntilHealthy();
        await cluster.UntilTrue(old, "SELECT array_agg(id) = '{1}' FROM kept");
    }

    [LongFact]
    public async Task Two_of_three_members_continue_after_a_power_loss()
    {
        (ElectionCluster cluster, int leader, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await Task.WhenAll(cluster.UntilWitnessed(first), cluster.UntilWitnessed(second));
        await cluster.Sql(leader, Insert);
        await Crash(cluster[1], cluster[2], cluster[3], cluster.Etcd);

        await cluster.StartEtcd();
        await cluster.Start(first, second);

        Assert.Equal("1", await cluster.Sql(await cluster.UntilHealthy(replicas: 1), Rows));
    }

    [LongFact]
    public async Task A_leader_whose_data_was_restored_does_not_resume()
    {
        (ElectionCluster cluster, int leader, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await cluster.Snapshot($"{leader}", cluster[leader]);
        await cluster.Sql(leader, Insert);
        await cluster.UntilWitnessed(leader);
        await Crash(cluster[1], cluster[2], cluster[3]);

        await cluster.Restore($"{leader}");
        await cluster.Start(leader);
        await UntilLogged(cluster[leader], "the data of this member is older than when it last ran");
        await cluster.Start(first, second);

        await cluster.UntilHealthy();
        await cluster.UntilTrue(leader, $"SELECT ({Rows}) = 1");
    }

    [LongFact]
    public async Task Members_compare_their_data_if_all_of_it_was_restored()
    {
        (ElectionCluster cluster, int leader, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await cluster.Snapshot($"{leader}", cluster[leader]);
        await cluster.Snapshot($"{first}", cluster[first]);
        await cluster.Sql(leader, Insert);
        await cluster.UntilTrue(second, $"SELECT ({Rows}) = 1");
        await cluster.Snapshot($"{second}", cluster[second]);
        await Task.WhenAll(cluster.UntilWitnessed(1), cluster.UntilWitnessed(2), cluster.UntilWitnessed(3));
        await Crash(cluster[1], cluster[2], cluster[3]);

        await Task.WhenAll(cluster.Restore("1"), cluster.Restore("2"), cluster.Restore("3"));
        await cluster.Start(1, 2, 3);

        Assert.Equal((second, "1"), (await cluster.UntilHealthy(), await cluster.Sql(second, Rows)));
    }

    /// <summary>
    /// Both outdated members agree with the restored record, so nothing shows that it is outdated until the third returns.
    /// </summary>
    [Fact]
    public async Task A_member_with_commits_that_the_leader_lacks_keeps_them_until_it_is_released()
    {
        (ElectionCluster cluster, int old, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        // The leader must not record that its replicas are gone before the snapshot is taken.
        await ToolImage.Docker("pause", cluster[old]);
        await Crash(cluster[first], cluster[second]);
        await cluster.Snapshot("etcd", cluster.Etcd);
        await ToolImage.Docker("unpause", cluster[old]);
        await cluster.Sql(old, $"SET synchronous_commit = local; {Insert}");
        await cluster.UntilWitnessed(old);
        await Crash(cluster[old], cluster.Etcd);
        await cluster.Restore("etcd");
        await cluster.StartEtcd();
        await cluster.Etcdctl("del /service/orders/leader");
        await cluster.Start(first, second);
        await cluster.UntilHealthy(replicas: 1);

        await cluster.Start(old);
        await UntilLogged(cluster[old], "this member has diverged from");
        await Until(cluster.Etcd, "etcd has the reason", "entrypoint etcdctl get --prefix /service/orders/witness | grep 'commit.* after'");
        Assert.DoesNotContain("postgres", await Programs(cluster[old]));
        // Patroni's process only waits for the election, so it does not listen.
        Assert.Equal("7", await Ask(cluster[old], "curl --silent --insecure https://127.0.0.1:8008/liveness || echo $?"));

        await Ask(cluster[old], "mkfifo data/hapostgres.rewinding");
        await cluster.UntilHealthy();
        Assert.Equal("0", await cluster.Sql(old, Rows));
    }

    /// <summary>
    /// The member's Patroni is already running when it meets the new leader, so only the check before pg_rewind protects it.
    /// </summary>
    [LongFact]
    public async Task A_running_member_is_not_rewound_after_etcd_has_forgotten_it()
    {
        (ElectionCluster cluster, int old, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await cluster.UntilWitnessed(old);
        await Ask(cluster[old], "pkill -STOP -f '^postgres: .*walsender|^python3 -m hapg_agent.election .*watch'");
        await cluster.Sql(old, $"SET synchronous_commit = local; {Insert}");
        await ToolImage.Docker("pause", cluster[old]);
        await cluster.Etcdctl($"del /service/orders/witness/patroni-node{old}");
        await cluster.UntilHealthy(replicas: 1);

        await ToolImage.Docker("unpause", cluster[old]);
        await UntilLogged(cluster[old], "Restarting to compare the data of this member");
        await Ended(cluster[old]);
        await cluster.Start(old);

        await UntilLogged(cluster[old], "this member has diverged from");
        Assert.Equal("00", await cluster.Sql(first, Rows) + await cluster.Sql(second, Rows));
    }

    [LongFact]
    public async Task A_promotion_needs_no_watcher_but_needs_the_record()
    {
        (ElectionCluster cluster, int leader, int first, _) = await Up();
        await using ElectionCluster disposed = cluster;
        const string Hook = "bash -c 'bash /usr/local/bin/pre-promote; exit' 2>/dev/null; echo $?";
        const string Watcher = "'^python3 -m hapg_agent.election .*watch'";
        await cluster.UntilWitnessed(first);
        await Until(
            cluster[first],
            "the watcher answers",
            "PATH=/tmp; /bin/ln -sf /usr/bin/curl /tmp; /bin/bash /usr/local/bin/pre-promote"
        );

        await Ask(cluster[first], $"pkill -STOP -f {Watcher}");
        Assert.Equal("0", await Ask(cluster[first], Hook));
        await Ask(cluster[first], $"pkill -KILL -f {Watcher}");
        await cluster.UntilWitnessed(first);

        await ToolImage.Docker("pause", cluster[leader]);
        await cluster.Etcdctl("del /service/orders/status");
        // The hook ends its parent with SIGUSR1.
        Assert.Contains("138", (await Ask(cluster[first], Hook)).Split('\n'));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Etcd_serves_no_record_from_a_copied_volume_or_a_forced_quorum(bool forced)
    {
        await using ElectionCluster cluster = await ElectionCluster.Open();
        const string Record = "get --print-value-only /service/orders/status";
        await cluster.Etcdctl("put /service/orders/status recorded");
        await cluster.Snapshot("etcd", cluster.Etcd);
        await Crash(cluster.Etcd);
        await cluster.StartEtcd();
        Assert.Equal("recorded", await cluster.Etcdctl(Record));
        await Crash(cluster.Etcd);

        if (!forced)
            await cluster.Restore("etcd", asDiskImage: false);
        await cluster.StartEtcd($"--env=ETCD_FORCE_NEW_CLUSTER={forced}");

        Assert.Equal("", await cluster.Etcdctl(Record));
    }
}
