using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>Who leads, who follows, and who could take over.</summary>
internal static class PatroniAlerts
{
    public static IEnumerable<Alert> Of(ClusterTopology topology) =>
        [
            .. Leadership(topology),
            .. topology.Patroni.Members.Count > 1 ? [NoFailoverPossible(topology)] : Array.Empty<Alert>(),
            .. topology.Patroni.SynchronousModeStrict ? WithoutReplica() : [],
            .. Replication(topology),
            new(
                "UpgradeUnfinished",
                Warning,
                default,
                $"time() - min by (cluster, kept) ({UpgradeTime}) > 86400",
                "A major upgrade has kept {{ $labels.kept }} out of service for over a day",
                "The cluster has one replica fewer, and that member's alerts are suppressed.",
                "Run `hapg deploy --finish`, which deletes the old data. See \"Finish or roll back\" in docs/upgrading.md."
            ),
        ];

    private static IEnumerable<Alert> Leadership(ClusterTopology topology)
    {
        Duration failover = RecoveryEstimate.Of(topology).ToleratedDowntime;
        return
        [
            new(
                "LeaderNotKnown",
                Critical,
                Minute,
                "group by (cluster) (up{$}) unless on (cluster) patroni_primary{$}",
                "No Patroni member is reporting metrics",
                "It is unknown whether the cluster has a leader.",
                "Run `hapg status`, which queries the members from inside the cluster network."
            ),
            new(
                "NoLeader",
                Critical,
                failover,
                // Patroni goes on telling the role of a PostgreSQL that has stopped.
                "max by (cluster) ((patroni_primary{$} + patroni_standby_leader{$}) * patroni_postgres_running{$}) == 0",
                "The cluster has no leader",
                $"Writes have been unavailable for longer than the maximum failover time ({failover}).",
                "See \"There is no leader\" in docs/troubleshooting.md."
            ),
            new(
                "TwoLeaders",
                Critical,
                Minute,
                "sum by (cluster) (patroni_primary{$} * patroni_postgres_running{$}) > 1",
                "More than one member reports that it is the leader",
                "This indicates split-brain. Writes to one of these members may be lost.",
                "Run `hapg status` to identify the members. Stop the member that does not hold the leader lock in etcd."
            ),
            new(
                "UnplannedFailover",
                Critical,
                // The members and the hosts are scraped at different times.
                Duration.FromSeconds(30),
                "max by (cluster, leader) (hapostgres_leader_requested{$}) == 0 and on (leader) "
                    + "label_replace(patroni_primary{$} + patroni_standby_leader{$} == 1, \"leader\", \"$1\", \"instance\", \"(.+)\") "
                    + "and on () count(max_over_time(patroni_primary{$}[10m]) + max_over_time(patroni_standby_leader{$}[10m]) > 0) > 1",
                "{{ $labels.leader }} became the leader without a switchover",
                "The previous leader failed or was stopped. The alert ends after ten minutes.",
                "Run `hapg doctor`, and check `hapg logs MEMBER` of the previous leader for the cause."
            ),
            new(
                "LeaderChangesOften",
                Warning,
                default,
                // Only an increase counts, because a major upgrade resets the timeline.
                "max by (cluster) (patroni_postgres_timeline{$}) "
                    + "- min by (cluster) (min_over_time((patroni_postgres_timeline{$} > 0)[1h:])) > 2 "
                    + "unless on (cluster) min by (cluster) (hapostgres_leader_requested{$}) == 1",
                "The leader changed more than twice in the last hour",
                "Each leader change terminates client sessions. The alert does not fire if the last change was a switchover.",
                "Run `hapg history` to list the changes, and check `hapg logs MEMBER` for the causes. Common causes are slow disks, "
                    + "overloaded hosts and network problems."
            ),
            new(
                "MaintenanceMode",
                Warning,
                Hour,
                "max by (cluster) (patroni_is_paused{$}) == 1",
                "The cluster has been in maintenance mode for an hour",
                "Automatic failover is disabled.",
                "Run `hapg resume` when the maintenance is complete."
            ),
            new(
                "PostgresNotRunning",
                Critical,
                FiveMinutes,
                "patroni_postgres_running{$} == 0" + UnlessKept,
                $"Patroni is running on {Instance}, but PostgreSQL is not",
                "The member cannot serve clients or be promoted.",
                "See \"A member does not start\" in docs/troubleshooting.md."
            ),
            new(
                "RestartPending",
                Warning,
                Hour,
                "patroni_pending_restart{$} == 1",
                $"{Instance} has a pending restart",
                "Some parameter changes do not take effect until PostgreSQL restarts.",
                "Run `hapg restart --pending` to perform a rolling restart."
            ),
        ];
    }

    /// <summary>Members of a standby cluster are asynchronous until it is promoted.</summary>
    private static Alert NoFailoverPossible(ClusterTopology topology) =>
        new(
            "NoFailoverPossible",
            Critical,
            FiveMinutes,
            topology.Patroni.SynchronousMode == SynchronousMode.Off || topology.StandbyOf is not null
                ? "max by (cluster) (patroni_replica{$} * patroni_postgres_streaming{$}) == 0"
                : "max by (cluster) ((patroni_sync_standby{$} + patroni_quorum_standby{$}) * patroni_postgres_streaming{$}) == 0",
            "No replica is known to be eligible for failover",
            "If the leader fails, the cluster is unavailable until the leader recovers.",
            "Check the replicas with `hapg status`. If a replica cannot catch up, rebuild it with `hapg reinit MEMBER`."
        );

    private static Alert[] WithoutReplica() =>
        [
            new(
                "CommitsWait",
                Critical,
                Minute,
                "hapostgres_commits_waiting{$} == 1",
                $"Commits on {Instance} wait, because no replica is streaming",
                "Writes are unavailable until a replica streams.",
                "Run `hapg doctor` to repair a replica. To accept commits that only the leader has, run `hapg resume --unreplicated`."
            ),
            new(
                "CommitsUnreplicated",
                Critical,
                default,
                "hapostgres_commits_unreplicated{$} == 1",
                $"{Instance} acknowledges commits that no replica has",
                "An operator has run `hapg resume --unreplicated`. The commits are lost if the leader's disk fails.",
                "Run `hapg doctor` to repair a replica. The exception ends when a replica streams."
            ),
        ];

    private static IEnumerable<Alert> Replication(ClusterTopology topology)
    {
        ByteSize lag = topology.HAProxy.ReplicasMaximumLag;
        yield return new(
            "ReplicaLags",
            Warning,
            FiveMinutes,
            "max by (cluster) (patroni_xlog_location{$}) - on (cluster) group_right () (patroni_xlog_replayed_location{$} > 0) "
                + $"> {lag.Bytes}"
                + UnlessKept,
            $"Replication lag on {Instance} exceeds {lag}",
            "HAProxy does not route clients to this replica (haproxy.replicasMaximumLag). A failover to it takes longer.",
            "Check for long-running queries on the replica, a full disk, or insufficient network bandwidth."
        );
        yield return new(
            "ReplicationStopped",
            Critical,
            FiveMinutes,
            "patroni_postgres_streaming{$} == 0 and patroni_replica{$} == 1" + UnlessKept,
            $"{Instance} is not streaming WAL from the leader",
            "The replica is falling behind and cannot be promoted without data loss.",
            "Check `hapg logs MEMBER`. If the leader has removed required WAL, the replica rejoins automatically, or logs why it does not."
        );
        yield return new(
            "SlotKeepsWal",
            Warning,
            FiveMinutes,
            "pg_replication_slots_pg_wal_lsn_diff{$} "
                + "> on (cluster, instance) group_left () 0.5 * (pg_settings_max_slot_wal_keep_size_bytes{$} > 0)",
            $"Slot {{{{ $labels.slot_name }}}} on {Instance} retains more than half of its WAL limit",
            "At max_slot_wal_keep_size, the slot is invalidated. Its consumer must then be reinitialized, unless it is a member.",
            "Reconnect the consumer, or drop the slot if it is unused. See \"Replication slots\" in docs/roles-and-databases.md."
        );
        yield return new(
            "SlotLost",
            Critical,
            default,
            "pg_replication_slot_wal_status{$,wal_status=~\"unreserved|lost\"} == 1",
            $"Slot {{{{ $labels.slot_name }}}} on {Instance} has lost or is about to lose required WAL",
            "The slot's consumer cannot continue without that WAL.",
            "A member rejoins automatically. For a logical subscriber, copy its tables again."
        );
    }
}
