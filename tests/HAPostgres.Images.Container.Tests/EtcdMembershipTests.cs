namespace HAPostgres.Images.Tests;

/// <summary>
/// The entrypoint of etcd's image with real members. Only etcd1 to etcd3 are members at first.
/// </summary>
public class EtcdMembershipTests
{
    private static readonly ClusterTopology s_three = Example.Topology;

    private static readonly ClusterTopology s_five = s_three with
    {
        Etcd = s_three.Etcd with { Members = EquatableArray.Of([.. s_three.Etcd.Members, Member(4), Member(5)]) },
    };

    private static EtcdMember Member(int number) =>
        new()
        {
            Name = $"etcd{number}",
            Host = $"node{number}",
            Volume = $"etcd{number}-data",
        };

    private static Task Members(string script) =>
        Run("start etcd1 etcd2 etcd3\nhealthy etcd1 etcd2 etcd3\nctl etcd1 put key kept >/dev/null || die put\n" + script);

    private static Task Run(string script) => EtcdMembers.Run(s_three, s_five.Etcd.Members, script);

    [LongFact]
    public Task Members_that_start_apart_form_one_new_cluster() =>
        Run(
            """
            start etcd1
            says etcd1 'waiting for: '
            start etcd2 etcd3
            healthy etcd1 etcd2 etcd3
            [[ $(voters) == 3 ]] || die "$(ctl etcd1 member list)"
            """
        );

    // What stood there before founded after three seconds of silence: with the volumes of two members lost, those two were a new cluster.
    [LongFact]
    public Task Members_that_lost_their_volumes_do_not_found_again_while_one_with_data_is_away() =>
        Members(
            """
            kill -KILL "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            wait
            rm -rf /tmp/etcd1 /tmp/etcd2
            start etcd1 etcd2
            says etcd1 'waiting for: etcd3$'
            says etcd2 'waiting for: etcd3$'
            sleep 4
            kill -0 "$(pid etcd1)" "$(pid etcd2)" || die "one of them ended"
            [[ ! -e /tmp/etcd1/member && ! -e /tmp/etcd2/member ]] || die "they founded a second cluster"
            start etcd3
            ends_with_78 etcd1 "volume is empty"
            ends_with_78 etcd2 "volume is empty"
            """
        );

    /// <summary>A peer with data that has just started: etcd listens for its peers before it has read its log.</summary>
    [LongTheory]
    [InlineData("")]
    [InlineData("""{"id":1,"peerURLs":["%s"],"name":"etcd1"}""")]
    [InlineData("""{"id":1,"peerURLs":["%s"],"name":""}""")]
    public Task A_list_that_a_peer_gives_before_it_has_read_its_log_settles_nothing(string mine) =>
        Run(
            $$$"""
            . /env/etcd1
            export ETCD_DATA_DIR=/tmp/etcd1
            mkdir -m 0700 "$ETCD_DATA_DIR"
            source /usr/local/bin/etcd-membership
            members_of() { # PEER-URL: etcd2 waits; etcd3 has read its log when it is asked for the fourth time
              [[ $1 == *etcd3* ]] || { echo '[{"id":2,"name":".waiting"}]'; return; }
              echo asked >>/tmp/asked
              if (($(wc -l </tmp/asked) < 4)); then
                printf '[{{{mine}}}]\n' "$ETCD_INITIAL_ADVERTISE_PEER_URLS"
              else
                printf '[{"id":1,"peerURLs":["%s"],"name":"etcd1","clientURLs":["https://etcd1:2379"]}]\n' "$ETCD_INITIAL_ADVERTISE_PEER_URLS"
              fi
            }
            (settle_membership) 2>/tmp/etcd1.log
            [[ $? == 78 ]] || die "etcd1 starts: $(cat /tmp/asked | wc -l) answers"
            grep -q 'volume is empty' /tmp/etcd1.log || die "another reason"
            """
        );

    [LongFact]
    public Task A_member_that_lost_its_volume_and_starts_first_after_a_power_cut_does_not_found_again() =>
        Members(
            """
            kill -KILL "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            wait
            rm -rf /tmp/etcd3
            start etcd3
            says etcd3 'waiting for: '
            kill -0 "$(pid etcd3)" || die "etcd3 ended"
            [[ ! -e /tmp/etcd3/member ]] || die "it founded a cluster"
            start etcd1 etcd2
            healthy etcd1 etcd2
            ends_with_78 etcd3 "volume is empty"
            [[ $(ctl etcd1 get key --print-value-only) == kept ]] || die "the data is gone"
            """
        );

    [LongFact]
    public Task A_member_that_waits_serves_no_client_is_healthy_and_ends_when_it_is_told() =>
        Run(
            """
            start etcd1
            for try in {1..300}; do curl -s --max-time 1 http://127.0.0.1:2381/livez >/dev/null && break; sleep 0.2; done
            /usr/local/bin/healthcheck || die "it is not healthy, so nobody could find it by name"
            ! (exec 3<>/dev/tcp/127.0.0.1/2379) 2>/dev/null || die "clients can connect"
            stop etcd1
            [[ $? == 143 ]] || die "it does not end when it is told"
            [[ ! -e /tmp/etcd1/waiting ]] || die "it left data"
            """
        );

    [LongFact]
    public Task A_member_that_was_added_joins_as_a_learner_and_can_be_promoted() =>
        Members(
            """
            add etcd4
            start etcd4
            for try in {1..100}; do [[ $(started) == 4 ]] && break; sleep 0.2; done
            [[ $(voters) == 3 ]] || die "etcd4 votes before it is promoted"
            change promote "$(id_of etcd4)"
            [[ $(voters) == 4 ]] || die "$(ctl etcd1 member list)"
            [[ $(ctl etcd4 get key --print-value-only) == kept ]] || die "etcd4 has no data"
            """
        );

    /// <summary>Members listen at their hosts' addresses alone, as after a cut the overlay network knows no way.</summary>
    [LongFact]
    public Task Members_find_each_other_by_their_hosts_addresses() =>
        Members(
            """
            add_hosts etcd1 etcd2 etcd3
            kill "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            wait
            peers=127.0.1
            start etcd1 etcd2 etcd3
            healthy etcd1 etcd2 etcd3
            [[ $(ctl etcd1 get key --print-value-only) == kept ]] || die "the data is gone"
            """
        );

    [LongFact]
    public Task A_member_joins_others_that_have_a_second_address() =>
        Members(
            """
            add_hosts etcd1 etcd2 etcd3
            add etcd4
            start etcd4
            for try in {1..100}; do [[ $(started) == 4 ]] && break; sleep 0.2; done
            change promote "$(id_of etcd4)"
            [[ $(ctl etcd4 get key --print-value-only) == kept ]] || die "etcd4 has no data"
            stop etcd2
            start etcd2
            healthy etcd2
            """
        );

    [Fact]
    public Task A_member_that_was_not_added_founds_no_second_cluster() =>
        Members(
            """
            start etcd4
            ends_with_78 etcd4 "not a member"
            [[ ! -e /tmp/etcd4/member ]] || die "it left data"
            """
        );

    [LongFact]
    public Task A_member_that_lost_its_volume_waits_to_be_added_again() =>
        Members(
            """
            stop etcd3
            rm -rf /tmp/etcd3
            start etcd3
            ends_with_78 etcd3 "volume is empty"
            old=$(id_of etcd3)
            change remove "$old"
            add etcd3
            start etcd3
            for try in {1..100}; do [[ $(started) == 3 ]] && break; sleep 0.2; done
            change promote "$(id_of etcd3)"
            healthy etcd3
            [[ $(id_of etcd3) != "$old" && $(voters) == 3 ]] || die "$(ctl etcd1 member list)"
            [[ $(ctl etcd3 get key --print-value-only) == kept ]] || die "etcd3 has no data"
            stop etcd3
            start etcd3
            healthy etcd3
            """
        );

    [LongFact]
    public Task Data_of_a_membership_that_was_ended_is_set_aside() =>
        Members(
            """
            change remove "$(id_of etcd3)"
            wait "$(pid etcd3)"
            add etcd3
            start etcd3
            for try in {1..100}; do [[ $(started) == 3 ]] && break; sleep 0.2; done
            change promote "$(id_of etcd3)"
            healthy etcd3
            [[ -d /tmp/etcd3/removed-member ]] || die "nothing was set aside"
            [[ $(ctl etcd3 get key --print-value-only) == kept ]] || die "etcd3 has no data"
            """
        );

    [LongFact]
    public Task A_member_with_data_starts_alone_and_the_cluster_comes_back_from_a_power_cut() =>
        Members(
            """
            kill -KILL "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            wait
            start etcd2
            says etcd2 'starting local member'
            kill -0 "$(pid etcd2)" || die "etcd2 ended"
            start etcd1 etcd3
            healthy etcd1 etcd2 etcd3
            [[ $(ctl etcd3 get key --print-value-only) == kept ]] || die "the data is gone"
            """
        );

    [LongFact]
    public Task A_copied_volume_joins_a_quorum_but_does_not_form_one() =>
        Members(
            """
            kill -KILL "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            wait
            mv /tmp/etcd1 /tmp/original && cp --archive /tmp/original /tmp/etcd1
            start etcd1 etcd2
            ends_with_78 etcd1 "volume is a copy"
            start etcd3
            healthy etcd2 etcd3
            start etcd1
            healthy etcd1
            [[ $(ctl etcd1 get key --print-value-only) == kept ]] || die "the data is gone"
            """
        );

    /// <summary>
    /// etcd2 is overwritten in place, as by rsync. The files of etcd3 only get new attributes at first, as by a relabeling.
    /// </summary>
    [LongFact]
    public Task Copies_of_all_volumes_are_replaced_by_a_new_cluster() =>
        Members(
            """
            kill -KILL "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            wait
            cp --archive /tmp/etcd2/member/wal /tmp/wal
            sleep 4
            cp --archive /tmp/wal/. /tmp/etcd2/member/wal
            chmod -R u+r /tmp/etcd3
            (source /usr/local/bin/etcd-restored; ! is_copy /tmp/etcd3/member) || die "new attributes count as a copy"
            for name in etcd1 etcd3; do mv /tmp/$name /tmp/$name.original && cp -r /tmp/$name.original /tmp/$name; done
            start etcd1 etcd2 etcd3
            healthy etcd1 etcd2 etcd3
            [[ -z $(ctl etcd1 get key --print-value-only) && -d /tmp/etcd2/removed-member ]] || die "a copy was used"
            """
        );

    /// <summary>hapg takes this exit code for a lost volume.</summary>
    [LongFact]
    public Task A_member_whose_log_went_back_exits_with_code_2() =>
        Members(
            """
            stop etcd3
            cp --archive /tmp/etcd3 /tmp/earlier
            start etcd3
            healthy etcd3
            ctl etcd3 put key later >/dev/null || die put
            stop etcd3
            rm -r /tmp/etcd3 && mv /tmp/earlier /tmp/etcd3
            start etcd3
            wait "$(pid etcd3)"
            [[ $? == 2 ]] || die "etcd3 has another exit code"
            says etcd3 'is out of range'
            """
        );

    [LongFact]
    public Task A_peer_that_hangs_is_waited_for() =>
        Members(
            """
            kill -STOP "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            start etcd4
            says etcd4 'waiting for: '
            kill -0 "$(pid etcd4)" || die "etcd4 ended"
            [[ ! -e /tmp/etcd4/member ]] || die "it founded a cluster"
            kill -CONT "$(pid etcd1)" "$(pid etcd2)" "$(pid etcd3)"
            ends_with_78 etcd4 "not a member"
            """
        );

    [LongFact]
    public Task A_full_etcd_takes_writes_again_once_room_was_made() =>
        Run(
            """
            settings=/tmp/settings
            cp -r /env "$settings"
            chmod -R u+w "$settings"
            for name in etcd1 etcd2 etcd3; do echo 'export ETCD_QUOTA_BACKEND_BYTES=8000000' >>"$settings/$name"; done
            start etcd1 etcd2 etcd3
            healthy etcd1 etcd2 etcd3
            head -c 1000000 /dev/zero | tr '\0' x >/tmp/value
            for try in {1..40}; do ctl etcd1 put key </tmp/value >/dev/null 2>/tmp/error || break; done
            grep -q 'space exceeded' /tmp/error || die "it is not full: $(cat /tmp/error)"
            agent etcd.health.read '"awaited": [], "patience": 0'
            reported 3 '"healthy": true'
            reported 3 '"alarms": ["NOSPACE"]'
            agent etcd.membership.read '"stored": true, "patience": 30'
            reported 1 '"database_read": true, "full": true'

            agent etcd.health.free_space || die "no room was made"
            agent etcd.keys.write '"key": "key", "value": "kept", "patience": 0' || die "it takes no writes"
            agent etcd.keys.read '"key": "key", "patience": 30'
            reported 1 '"result": "kept"'
            agent etcd.health.read '"awaited": [], "patience": 0'
            reported 3 '"alarms": []'
            """
        );

    private const string Jobs = """
        look() { agent etcd.membership.read '"stored": true, "patience": 30'; reported 1 '"database_read": true'; }
        apply() { # ACTION ID [URLS]
          agent etcd.membership.change '"patience": 60, "change": {"action": "'"$1"'", "id": "'"$2"'", "urls": ['"${3-}"']}' || die "$*"
        }
        url=\"$(. /env/etcd3 && echo "$ETCD_INITIAL_ADVERTISE_PEER_URLS")\"

        """;

    [LongFact]
    public Task A_job_moves_the_leadership_and_adds_a_second_address() =>
        Members(
            Jobs
                + """
                for name in etcd2 etcd3 etcd3; do
                  apply move-leader "$(id_of $name)"
                  grep -q '"name": "'$name'"[^}]*"leader": true' /tmp/agent.log || die "$name is not the leader"
                done
                apply update "$(id_of etcd3)" "$url, ${url/etcd3/etcd3_host}"
                reported 1 '"peer_url": '"$url"', "host_url": '"${url/etcd3/etcd3_host}"
                """
        );

    // Where this etcd writes a promotion down (3.5.20 and later), the test says so, and what the product does about it may go.
    [LongFact]
    public Task A_promotion_that_etcd_does_not_write_down_is_seen_and_a_member_added_with_its_vote_has_none() =>
        Members(
            Jobs
                + """
                removed=$(id_of etcd3)
                apply remove "$removed"
                wait "$(pid etcd3)"
                # Again, as when the first answer is lost: the removed member is asked last, and says nothing.
                apply remove "$removed"
                look
                apply add-learner '' "$url"
                apply add-learner '' "$url"
                reported 1 '"learner": true, "healthy": false'
                start etcd3
                for try in {1..100}; do [[ $(started) == 3 ]] && break; sleep 0.2; done
                look
                reported 1 '"learner": true, "healthy": true'
                apply promote "$(id_of etcd3)"
                apply promote "$(id_of etcd3)"
                healthy etcd3
                look
                grep -q '"etcd3"[^}]*"stored_as_learner": true' /tmp/agent.log || die "$(etcd --version | head -n 1) stores a promotion"
                reported 1 '"forgets_promotions": true'
                reported 3 '"learner": false'

                apply remove "$(id_of etcd3)"
                wait "$(pid etcd3)"
                apply add '' "$url"
                start etcd3
                healthy etcd3
                look
                reported 3 '"stored_as_learner": false'
                [[ $(voters) == 3 ]] || die "$(ctl etcd1 member list)"
                [[ $(ctl etcd3 get key --print-value-only) == kept ]] || die "etcd3 has no data"
                """
        );
}
