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
            .. Replication(topology),
        ];

    private static IEnumerable<Alert> Leadership(ClusterTopology topology)
    {
        Duration failover = topology.Objectives.RecoveryTime ?? RecoveryEstimate.Of(topology).HostLost;
        return
        [
            new(
                "LeaderNotKnown",
                Critical,
                Minute,
                "group by (cluster) (up{$}) unless on (cluster) patroni_primary{$}",
                "No member of Patroni is seen",
                "Whether there is a leader is not known.",
                "`status` asks the members from inside the cluster's network."
            ),
            new(
                "NoLeader",
                Critical,
                failover,
                // Patroni goes on telling the role of a PostgreSQL that has stopped.
                "max by (cluster) ((patroni_primary{$} + patroni_standby_leader{$}) * patroni_postgres_running{$}) == 0",
                "The cluster has no leader",
                $"Nothing can be written, for longer than a failover may last ({failover}).",
                "docs/troubleshooting.md, \"There is no leader\"."
            ),
            new(
                "TwoLeaders",
                Critical,
                Minute,
                "sum by (cluster) (patroni_primary{$} * patroni_postgres_running{$}) > 1",
                "Several members say that they lead",
                "What clients write to one of them may be lost.",
                "`status` shows both. Stop the one that does not hold the lock in etcd."
            ),
            new(
                "LeaderChangesOften",
                Warning,
                default,
                "max by (cluster) (max_over_time(patroni_postgres_timeline{$}[1h])) "
                    + "- min by (cluster) (min_over_time((patroni_postgres_timeline{$} > 0)[1h:])) > 2",
                "The leader has changed more than twice within an hour",
                "Each change ends the sessions of clients.",
                "`history` names the changes, `logs` of the members the reasons: often a slow disk, a busy host or a bad network."
            ),
            new(
                "MaintenanceMode",
                Warning,
                Hour,
                "max by (cluster) (patroni_is_paused{$}) == 1",
                "The cluster has been in maintenance mode for an hour",
                "Patroni does not fail over.",
                "`resume` ends it."
            ),
            new(
                "PostgresNotRunning",
                Critical,
                FiveMinutes,
                "patroni_postgres_running{$} == 0",
                $"Patroni of {Instance} runs without PostgreSQL",
                "The member serves nobody, and cannot take over.",
                "docs/troubleshooting.md, \"A member does not come back\"."
            ),
            new(
                "RestartPending",
                Warning,
                Hour,
                "patroni_pending_restart{$} == 1",
                $"Settings of {Instance} wait for a restart",
                "PostgreSQL runs with other settings than the manifest has.",
                "`restart --pending` restarts the members one after the other."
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
                : "max by (cluster) (patroni_sync_standby{$} + patroni_quorum_standby{$}) == 0",
            "No replica is seen that can take over",
            "The loss of the leader is an outage until it is back.",
            "`status` shows the replicas; `reinit` builds one anew that cannot catch up."
        );

    private static IEnumerable<Alert> Replication(ClusterTopology topology)
    {
        ByteSize lag = topology.HAProxy.ReplicasMaximumLag;
        yield return new(
            "ReplicaLags",
            Warning,
            FiveMinutes,
            "max by (cluster) (patroni_xlog_location{$}) - on (cluster) group_right () (patroni_xlog_replayed_location{$} > 0) "
                + $"> {lag.Bytes}",
            $"{Instance} is more than {lag} of WAL behind",
            "The proxies send it no clients (haproxy.replicasMaximumLag), and a failover to it takes longer.",
            "Look for long queries on the replica, a full disk, or a network that is too slow for what is written."
        );
        yield return new(
            "ReplicationStopped",
            Critical,
            FiveMinutes,
            "patroni_postgres_streaming{$} == 0 and patroni_replica{$} == 1",
            $"{Instance} gets no WAL from the leader",
            "It falls behind, and cannot take over without loss.",
            "`logs` with the member's name shows why. Where WAL is missing, `reinit` builds the member anew."
        );
        yield return new(
            "SlotKeepsWal",
            Warning,
            FiveMinutes,
            "pg_replication_slots_pg_wal_lsn_diff{$} "
                + "> on (cluster, instance) group_left () 0.5 * (pg_settings_max_slot_wal_keep_size_bytes{$} > 0)",
            $"The slot {{{{ $labels.slot_name }}}} on {Instance} keeps half of the WAL that it may",
            "At max_slot_wal_keep_size its reader loses the slot and has to begin anew.",
            "Bring the reader back, or drop a slot that nobody needs: docs/operations.md, \"Replication slots\"."
        );
        yield return new(
            "SlotLost",
            Critical,
            default,
            "pg_replication_slot_wal_status{$,wal_status=~\"unreserved|lost\"} == 1",
            $"The slot {{{{ $labels.slot_name }}}} on {Instance} has lost WAL that its reader needs, or is about to",
            "The reader cannot go on.",
            "`reinit` a replica; a logical subscriber needs a new copy of its tables."
        );
    }
}
