namespace HAPostgres.Images.Tests;

/// <summary>Real etcd members hold the same data after a forced quorum, and the jobs find and repair a difference.</summary>
public class EtcdDataTests
{
    private const string Prelude = """
        all='etcd1 etcd2 etcd3'
        settings=/tmp/settings
        configure() { # NAME [VARIABLE=VALUE...]
          install -D -m 0600 "/env/$1" "$settings/$1"
          (($# < 2)) || echo "export ${*:2}" >>"$settings/$1"
        }
        # etcd writes its database within 0.1 s, but a commit index only with the next entry.
        lose_power() { # SURVIVOR
          local name
          ctl "$1" put "/last-$((++losses))" kept >/dev/null || die put
          sleep 1
          for name in $all; do kill -KILL "$(pid $name)"; done
          wait
          for name in ${all/$1}; do rm -r "/tmp/$name"; done
        }
        force() { # SURVIVOR [VARIABLE=VALUE...]
          configure "$@" ETCD_FORCE_NEW_CLUSTER=true
          start "$1"
          healthy "$1"
          restart "$1"
        }
        restart() { stop "$1"; configure "$1"; start "$1"; healthy "$1"; }
        rejoin() { # SURVIVOR
          local name try url
          for name in ${all/$1}; do
            url=$(. "/env/$name" && echo "$ETCD_INITIAL_ADVERTISE_PEER_URLS")
            agent etcd.membership.change '"patience": 60, "change": {"action": "add-learner", "id": null, "urls": ["'"$url"'"]}' || die add
            configure "$name"
            start "$name"
            id=$(ctl "$1" member list | grep "$url" | cut -d, -f1)
            agent etcd.membership.change '"patience": 60, "change": {"action": "promote", "id": "'"$id"'", "urls": []}' || die promote
            healthy "$name"
          done
        }
        hashes() { for name in $all; do ctl "$name" get / >/dev/null && ctl "$name" endpoint hashkv | cut -d, -f2; done | sort -u | wc -l; }
        compare() { agent etcd.health.read '"awaited": [], "patience": 0' || die "no comparison"; }
        same() { [[ $(hashes) == 1 ]] || die "the members differ"; compare; reported 3 '"copy": 0'; }
        losses=0
        for name in $all; do configure "$name"; done
        start $all
        healthy $all

        """;

    private static Task Run(string script) => EtcdMembers.Run(Example.Topology, Example.Topology.Etcd.Members, Prelude + script);

    [LongFact]
    public Task New_members_have_the_data_of_the_survivor_after_each_forced_quorum() =>
        Run(
            """
            for survivor in etcd1 etcd3; do
              lose_power $survivor
              force $survivor
              rejoin $survivor
              same
            done
            [[ $(ctl etcd2 get --prefix /last- --print-value-only | grep -c kept) == 2 ]] || die "a write is missing"
            """
        );

    /// <summary>The service no longer has the variable, and the interrupted start had not forced the quorum yet.</summary>
    [LongFact]
    public Task The_next_start_completes_an_interrupted_forced_quorum() =>
        Run(
            """
            lose_power etcd1
            touch /tmp/etcd1/member/forced
            start etcd1
            healthy etcd1
            rejoin etcd1
            same
            """
        );

    /// <summary>Without HAPG_LEADER_KEY, the entrypoint leaves the forced quorum to etcd, which reproduces the difference.</summary>
    [LongFact]
    public Task Members_that_differ_are_found_and_replaced_with_copies_of_one() =>
        Run(
            """
            ctl etcd1 put /service/orders/sync stale >/dev/null || die put
            lose_power etcd1
            force etcd1 HAPG_LEADER_KEY=
            rejoin etcd1
            [[ $(hashes) == 2 ]] || die "etcd has kept the entry"
            # At first, only the last revision differs. Afterward, the hashes differ, and finally the compactions too.
            for change in 'get key' 'put key value' "compaction $(ctl etcd1 get / -w fields | awk '/"Revision"/ { print $3 + 1 }')"; do
              ctl etcd1 $change >/dev/null || die "$change"
              compare
              reported 1 '"copy": 0'
              reported 2 '"copy": 1'
            done

            for name in $all; do stop $name; configure $name ETCD_SNAPSHOT_COUNT=1 port=2377; done
            start $all
            agent etcd.membership.reduce '"port": 2377, "patience": 60' || die reduce
            survivor=$(grep -o '"result": "etcd[23]' /tmp/agent.log | cut -d '"' -f 4)
            [[ $survivor ]] || die "the data of the minority was kept"
            job patroni.election.discard '{"member": "'$survivor'", "port": 2377, "prefix": "/service/orders"}' || die discard
            for name in ${all/$survivor}; do wait "$(pid $name)"; done
            restart $survivor
            rejoin $survivor
            same
            [[ -z $(ctl etcd1 get /service/orders/sync) && $(ctl etcd1 get key --print-value-only) == value ]] || die "wrong keys"
            """
        );

    [LongFact]
    public Task Writes_compactions_and_a_stopped_member_are_no_difference() =>
        Run(
            """
            for name in $all; do while [[ ! -e /tmp/done ]]; do ctl $name put "key$((RANDOM % 5))" $RANDOM; done &>/dev/null & done
            while [[ ! -e /tmp/done ]]; do
              ctl etcd1 compaction "$(ctl etcd1 del "key$((RANDOM % 5))" -w fields | awk '/"Revision"/ { print $3 }')" && sleep 0.3
            done &>/dev/null &
            compared=0
            for round in {1..20}; do
              compare
              reported 0 '"copy": 1'
              ! grep -q '"copy": 0' /tmp/agent.log || ((++compared))
            done
            touch /tmp/done
            ((compared > 10)) || die "only $compared comparisons had a result"
            stop etcd3
            healthy etcd1 etcd2
            ctl etcd1 put key last >/dev/null && ctl etcd1 put key last >/dev/null || die put
            compare
            reported 2 '"copy": 0'
            """
        );
}
