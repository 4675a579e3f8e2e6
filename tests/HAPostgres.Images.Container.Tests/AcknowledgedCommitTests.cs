using static HAPostgres.Images.Tests.ElectionCluster;
using static HAPostgres.Images.Tests.MemberContainers;

namespace HAPostgres.Images.Tests;

/// <summary>Real members, and the orders of events in which unpatched Patroni loses an acknowledged commit.</summary>
public class AcknowledgedCommitTests
{
    private const string Quorum = """{ "synchronousMode": "quorum", "synchronousModeStrict": true, "loopWait": "2s" }""";
    private const string NotStrict = """{ "synchronousMode": "quorum", "synchronousModeStrict": false, "loopWait": "2s" }""";
    private const string On = """{ "synchronousMode": "on", "synchronousModeStrict": true, "loopWait": "2s" }""";

    /// <summary>Member 1 leads. Of two replicas with the same WAL, member 2 is preferred.</summary>
    private const string Start = $$"""
        mkdir -p /tmp/m2/conf
        echo 'tags: { failover_priority: 2, sync_priority: 2 }' >/tmp/m2/conf/30.yml
        {{PromotionTests.StartMembers}}
        configure() { curl -s -X PATCH -d "$2" http://127.0.0.$1:8008/config >/dev/null; }
        voters() { etcd range sync | grep -E "\"sync_standby\": ?$1"; }
        awaits() { [[ $(sql 1 -c 'show synchronous_standby_names' | tr -d '"') == "$1" ]]; }
        commits() { timeout 3 psql -h /tmp/m$1 -U postgres -Xqc "insert into kept values ($2)"; }
        stop() { local pid=pid_$1; kill ${!pid}; wait ${!pid}; }
        lose() { local pid=pid_$1; kill -KILL ${!pid}; crash $1; etcd deleterange members/m$1; }
        loops() { # NUMBER: waits for two more loops of the member
          local enough=$(($(grep -c 'I am (\|not the healthiest' /tmp/m$1/log) + 2))
          counted() { (($(grep -c 'I am (\|not the healthiest' /tmp/m$1/log) >= enough)); }
          within 30 counted $1 || die "member $1 does not loop"
        }
        elected() { for n in "$@"; do leads /tmp/m$n && return; done; }
        sql 1 -qc 'create table kept (id int)' -c 'alter system set wal_sender_timeout = 0' -c 'select pg_reload_conf()' || die "no table"
        within 30 sql 2 -c 'table kept' && within 30 sql 3 -c 'table kept' || die "a replica lacks the table"
        """;

    /// <summary>Only member 3 confirms a commit. Member 2 then becomes the only replica for which commits wait, or is requested.</summary>
    [Theory]
    [InlineData("stop 3; within 30 awaits 'ANY 1 (m2)'")]
    [LongData("""configure 1 '{"synchronous_mode": true}'; within 30 awaits '1 (m2)'; stop 3""")]
    [LongData("""stop 3; kill -STOP $pid_1; etcd put failover '{"leader": "m1", "member": "m2"}'; true""")]
    public Task A_lagging_replica_is_not_promoted(string change) =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            within 30 voters '"m2,m3"' || die "a replica is no voter"
            kill -STOP $(sql 1 -c "select pid from pg_stat_replication where application_name = 'm2'")
            sql 1 -qc 'insert into kept values (1)' || die "the insert failed"
            {{change}} || die "the change had no effect"
            sleep 3 # The leader has a loop in which to drop member 3 from the voters.
            lose 1
            etcd deleterange leader
            decided() { leads /tmp/m2 || grep 'not the healthiest' /tmp/m2/log; }
            within 30 decided && ! leads /tmp/m2 || die "member 2 leads without the acknowledged row"

            member 3
            within 60 elected 2 3 || die "no member was promoted"
            [[ $(sql $n -c 'table kept') == 1 ]] || die "member $n leads without the acknowledged row"
            echo done
            """,
            Quorum
        );

    /// <summary>Member 3 already follows member 2 when that compares the positions. The first comparison must decide.</summary>
    [Theory]
    [InlineData("", 2)]
    [LongData("""kill -STOP $(sql 1 -c "select pid from pg_stat_replication where application_name = 'm2'")""", 3)]
    public Task The_holder_of_the_lock_does_not_wait_for_a_voter_that_has_answered(string lag, int successor) =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            within 30 voters '"m2,m3"' || die "a replica is no voter"
            {{lag}}
            sql 1 -qc 'insert into kept values (1)' || die "the insert failed"
            kill -STOP $pid_2
            lose 1
            kv() { curl -s http://127.0.0.1:2379/v3/kv/$1 -d "{\"key\": \"$(printf /service/orders/$2 | base64)\"${3-} }"; }
            kv put leader ", \"value\": \"$(printf m2 | base64)\", $(kv range members/m2 | grep -Po '"lease":"\d+"')"
            follows() { sql 3 -c 'show primary_conninfo' | grep 127.0.0.2; }
            within 30 follows || die "member 3 does not follow member 2"
            kill -CONT $pid_2
            within 60 elected 2 3 && ((n == {{successor}})) || die "member {{successor}} was not promoted"
            ! grep 'Releasing the lock' /tmp/m$n/log || die "member $n needed a second attempt"
            ((n == 2)) || grep 'm3 has later WAL' /tmp/m2/log || die "member 2 waited for member 3"
            echo done
            """,
            Quorum
        );

    /// <summary>
    /// The leader's Patroni is frozen, and its server runs. Member 3 applies no new primary_conninfo, as during a recovery conflict. When
    /// the former leader resumes, its successor has failed before it wrote the history.
    /// </summary>
    [Fact]
    public Task A_former_leader_neither_commits_nor_leads_after_a_promotion() =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            within 30 voters '"m2,m3"' || die "a replica is no voter"
            startup=$(pgrep -P $(postmaster 3) -f startup)
            kill -STOP $pid_1 $startup
            etcd deleterange leader
            within 60 leads /tmp/m2 || die "member 2 was not promoted"
            ! commits 1 1 || die "the former leader acknowledged a commit"

            kill -CONT $startup
            sql 2 -qc 'insert into kept values (2)' || die "the insert failed"
            kill -STOP $pid_3
            lose 2
            etcd deleterange history
            etcd deleterange leader
            kill -CONT $pid_1
            # Patroni logs the demotion before it stops PostgreSQL.
            within 30 grep 'received immediate shutdown' /tmp/m1/log || die "the former leader still leads"
            kill -CONT $pid_3
            within 60 elected 3 1 || die "no member was promoted"
            [[ $(sql $n -c 'table kept') == 2 ]] || die "member $n leads without the acknowledged row"
            echo done
            """,
            Quorum
        );

    [Theory]
    [InlineData(Quorum)]
    [LongData(On)]
    public Task Commits_wait_for_a_member_unless_an_operator_accepts_them(string patroni) =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            metric() { curl -s http://127.0.0.1:8008/metrics | grep "^hapostgres_commits_$1{} $2"; }
            stop 2
            stop 3
            mkdir /tmp/wal
            PGPASSWORD=replication pg_receivewal -h /tmp/m1 -U replicator --synchronous --directory /tmp/wal &
            within 30 metric waiting 1 || die "the metric does not report that commits wait"
            streams() { [[ $(sql 1 -c "select application_name from pg_stat_replication where flush_lsn is not null") == pg_receivewal ]]; }
            within 30 streams || die "the client does not stream"
            ! commits 1 1 || die "a commit was acknowledged without a member"

            configure 1 '{"hapostgres_unreplicated": true}'
            within 30 commits 1 2 && metric unreplicated 1 && metric waiting 0 || die "commits still wait"
            voters null || die "a voter lacks the commit"

            member 2
            within 60 voters '"m2"' || die "member 2 is no voter"
            ! etcd range config | grep unreplicated && metric unreplicated 0 || die "the exception has not ended"
            stop 2
            loops 1
            ! commits 1 3 || die "a commit was acknowledged without a member"
            echo done
            """,
            patroni
        );

    /// <summary>Commits do not wait until the checkpointer has processed the reload.</summary>
    [LongFact]
    public Task A_replica_is_no_voter_before_commits_wait_for_it() =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            stop 2
            stop 3
            within 30 commits 1 1 || die "commits wait outside strict mode"
            checkpointer=$(pgrep -P $(postmaster 1) -f checkpointer)
            kill -STOP $checkpointer
            member 2
            within 60 awaits 'ANY 1 (m2)' || die "member 2 was not selected"
            loops 1
            voters null || die "member 2 is a voter, although commits do not wait"
            kill -CONT $checkpointer
            within 30 voters '"m2"' || die "member 2 is no voter"
            echo done
            """,
            NotStrict
        );

    [LongFact]
    public Task A_promotion_in_mode_on_keeps_commits_waiting() =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            within 30 voters '"m2"' || die "member 2 is no voter"
            lose 1
            etcd deleterange leader
            within 60 leads /tmp/m2 || die "member 2 was not promoted"
            sed '/selected new timeline/q' /tmp/m2/log | grep 'parameter "synchronous_standby_names" changed to .*m3' ||
              die "commits did not wait from the start"
            within 30 voters '"m3"' || die "member 3 is no voter"
            echo done
            """,
            On.Replace("true", "false", StringComparison.Ordinal)
        );

    /// <summary>Only member 3 confirms a commit. Its server restarts after a crash, and an apply delay stalls its replay.</summary>
    [LongFact]
    public Task A_replica_does_not_vote_after_a_restart_that_Patroni_has_missed() =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            within 30 voters '"m2,m3"' || die "a replica is no voter"
            kill -STOP $pid_3 $(sql 1 -c "select pid from pg_stat_replication where application_name = 'm2'")
            sql 3 -qc "alter system set recovery_min_apply_delay = '1h'" -c 'select pg_reload_conf()'
            sql 1 -qc 'insert into kept values (1)' || die "the insert failed"
            lose 1
            pkill -KILL -P $(postmaster 3) -f checkpointer
            restarted() { [[ $(sql 3 -c 'select pg_last_wal_receive_lsn() is null') == t ]]; }
            within 30 restarted || die "member 3 has not restarted"
            kill -CONT $pid_3
            etcd deleterange leader
            decided() { leads /tmp/m2 || grep -E 'Releasing the lock|not the healthiest' /tmp/m2/log; }
            within 30 decided && ! leads /tmp/m2 || die "member 2 leads without the acknowledged row"

            sql 3 -qc 'alter system reset recovery_min_apply_delay' -c 'select pg_reload_conf()'
            within 60 elected 2 3 || die "no member was promoted"
            [[ $(sql $n -c 'table kept') == 1 ]] || die "member $n leads without the acknowledged row"
            echo done
            """,
            Quorum
        );

    /// <summary>The leader's Patroni is frozen, so it cannot remove the voter.</summary>
    [LongFact]
    public Task A_voter_withdraws_before_its_data_is_replaced() =>
        PatroniContainer.Run(
            $$"""
            {{Start}}
            within 30 voters '"m2,m3"' || die "a replica is no voter"
            kill -STOP $pid_1
            curl -s -X POST -d '{}' http://127.0.0.3:8008/reinitialize
            within 3 voters null || die "member 3 is still a voter"
            kill -CONT $pid_1
            within 60 voters '"m2,m3"' || die "member 3 is no voter"
            echo done
            """,
            Quorum
        );

    [Fact]
    public async Task Members_keep_the_commits_that_an_operator_gave_up()
    {
        (ElectionCluster cluster, int leader, int behind, int ahead) = await Up();
        await using ElectionCluster _ = cluster;
        await cluster.UntilTrue(behind, "SELECT count(*) = 0 FROM kept");
        await Ask(cluster[leader], $"kill -STOP $({Psql($"SELECT pid FROM pg_stat_replication WHERE application_name ~ '{behind}'")})");
        await cluster.Sql(leader, "INSERT INTO kept VALUES (1)");
        await Crash(cluster[leader], cluster[ahead]);
        await cluster.Etcdctl("del /service/orders/leader");

        await cluster.Etcdctl($$"""put /service/orders/failover '{"member": "patroni-node{{behind}}"}'""");
        await cluster.UntilTrue(behind, "SELECT NOT pg_is_in_recovery()");
        await cluster.Start(leader, ahead);

        await UntilLogged(cluster[leader], $"this member has diverged from patroni-node{behind}: it has ");
        await UntilLogged(cluster[ahead], $"this member has diverged from patroni-node{behind}: it has ");
    }

    /// <summary>These keys remain if two promotions have failed before they created timeline 2, for example on full disks.</summary>
    [LongFact]
    public async Task Failed_promotions_do_not_prevent_the_next_one()
    {
        (ElectionCluster cluster, int leader, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await cluster.Sql(leader, "INSERT INTO kept VALUES (1)");
        await Crash(cluster[leader]);
        await cluster.Etcdctl("put /service/orders/promotion 00000002");
        foreach (int replica in (int[])[first, second])
            await cluster.Etcdctl($"put /service/orders/unverified/patroni-node{replica} 2");
        await cluster.Etcdctl($"del /service/orders/members/patroni-node{leader}");
        await cluster.Etcdctl("del /service/orders/leader");

        await cluster.UntilTrue(await cluster.UntilHealthy(replicas: 1), "SELECT count(*) = 1 FROM kept");
        await cluster.Start(leader);

        await cluster.UntilHealthy();
        await Until(cluster.Etcd, "the keys are deleted", "! entrypoint etcdctl get --prefix /service/orders/unverified | grep .");
    }

    /// <summary>Patroni compares only timeline numbers, so it would take that member for a replica of the new leader.</summary>
    [LongFact]
    public async Task A_leader_whose_timeline_no_member_received_does_not_rejoin_on_another_one_with_that_number()
    {
        (ElectionCluster cluster, int leader, int first, int second) = await Up();
        await using ElectionCluster _ = cluster;
        await cluster.UntilTrue(first, "SELECT count(*) = 0 FROM kept");
        await Ask(cluster[second], "pkill -STOP -f '^postgres: .*startup'");
        await Crash(cluster[leader]);
        await cluster.Etcdctl(
            $$"""put /service/orders/failover '{"leader": "patroni-node{{leader}}", "member": "patroni-node{{first}}"}'"""
        );
        await cluster.Etcdctl("del /service/orders/leader");
        await cluster.UntilTrue(first, "SELECT NOT pg_is_in_recovery()");
        await Crash(cluster[first], cluster[second]);
        await cluster.Etcdctl("del /service/orders/leader");

        await cluster.Start(leader, second);
        await cluster.Sql(await cluster.UntilHealthy(replicas: 1), "INSERT INTO kept VALUES (1)");
        await cluster.Start(first);

        await UntilLogged(cluster[first], "this member has diverged");
    }
}
