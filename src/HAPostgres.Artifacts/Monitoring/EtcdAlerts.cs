using static HAPostgres.Artifacts.Monitoring.Alerts;
using static HAPostgres.Artifacts.Monitoring.Severity;

namespace HAPostgres.Artifacts.Monitoring;

/// <summary>Whether etcd can keep the lock of the leader.</summary>
internal static class EtcdAlerts
{
    public static IEnumerable<Alert> Of(EtcdTopology etcd, PatroniTopology patroni) =>
        [.. Members(etcd, patroni), .. etcd.Members.Count > etcd.Quorum ? [WithoutSpare(etcd)] : Array.Empty<Alert>()];

    private static IEnumerable<Alert> Members(EtcdTopology etcd, PatroniTopology patroni) =>
        [
            new(
                "EtcdWithoutLeader",
                Critical,
                Minute,
                "etcd_server_has_leader{$} == 0",
                $"etcd member {Instance} has no leader",
                "Without etcd quorum, failover is not possible. The Patroni leader keeps its role only while it can reach all other "
                    + "members.",
                "Run `hapg status` to check the etcd members, then recover the missing hosts."
            ),
            new(
                "EtcdLeaderChangesOften",
                Warning,
                default,
                "max by (cluster) (increase(etcd_server_leader_changes_seen_total{$}[1h])) > 5",
                "The etcd leader changed more than five times in the last hour",
                "Each election delays Patroni. A long election can demote the Patroni leader.",
                "Check disk latency and CPU load on the etcd hosts, and the network between them."
            ),
            new(
                "EtcdDiskSlow",
                Warning,
                FiveMinutes,
                "histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{$}[5m])) "
                    + $"> {Number(etcd.HeartbeatInterval.Milliseconds / 1000.0)}",
                $"Disk write latency on {Instance} exceeds the etcd heartbeat interval ({etcd.HeartbeatInterval})",
                "Slow writes can cause etcd elections, which can cause failovers.",
                "Move other workloads off the disk, or increase etcd.heartbeatInterval and etcd.electionTimeout."
            ),
            new(
                "EtcdNearlyFull",
                Critical,
                default,
                $"etcd_mvcc_db_total_size_in_bytes{{$}} > {etcd.QuotaBackend.Bytes / 5 * 4}",
                $"The etcd database on {Instance} exceeds 80% of its quota ({etcd.QuotaBackend})",
                "If the database reaches the quota, etcd rejects writes and the Patroni leader is demoted.",
                "Run `hapg doctor` for instructions on freeing space."
            ),
            new(
                "EtcdNotReached",
                Critical,
                default,
                $"timestamp(patroni_dcs_last_seen{{$}}) - patroni_dcs_last_seen{{$}} > {patroni.Ttl.Seconds}",
                $"Patroni on {Instance} has not reached etcd for longer than patroni.ttl ({patroni.Ttl})",
                "Without etcd, the leader keeps its role only while it can reach all other members.",
                "Check etcd with `hapg status`, and Patroni's connection errors with `hapg logs MEMBER`."
            ),
            new(
                "FailsafeMode",
                Critical,
                Minute,
                "max by (cluster) (patroni_failsafe_mode_is_active{$}) == 1",
                "The leader is running in failsafe mode without etcd",
                "If the leader cannot reach every other member, it demotes itself.",
                "Run `hapg status` to check the etcd members, then restore etcd quorum."
            ),
        ];

    private static Alert WithoutSpare(EtcdTopology etcd) =>
        new(
            "EtcdWithoutSpare",
            Warning,
            FiveMinutes,
            $"count by (cluster) (etcd_server_has_leader{{$}} == 1) <= {etcd.Quorum}",
            $"Only {{{{ $value }}}} of {etcd.Members.Count} etcd members are known to be healthy",
            "If another member fails, etcd loses quorum.",
            "Run `hapg status` to identify the missing members."
        );
}
