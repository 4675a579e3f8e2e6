using Xunit;

namespace HAPostgres;

/// <summary>The worst case of each fault, as the settings make it.</summary>
public class RecoveryEstimateTests
{
    private const string On = "\"patroni\": { \"synchronousMode\": \"on\" }";
    private const string Sender = ", \"postgres\": { \"parameters\": { \"wal_sender_timeout\": ";
    private const string Lease = "\"patroni\": { \"leaderSilenceTimeout\": \"0s\" }";
    private const string NewLeader = " + wal_retrieve_retry_interval 500ms + promotion 2s + checkInterval 2s + serverLoginRetry 300ms";
    private const string WithEtcd = "leaderSilenceTimeout 2s + loopWait 5s + etcd election 2s + retryTimeout 5s" + NewLeader;

    [Theory]
    [InlineData("the leader's host fails", "12s", "leaderSilenceTimeout 2s + loopWait 5s" + NewLeader)]
    [InlineData("the leader's host fails while it also runs the etcd leader", "19s", WithEtcd)]
    [InlineData("a network partition isolates the leader's host", "19s", WithEtcd)]
    [InlineData(
        "the leader's PostgreSQL crashes",
        "10s",
        "loopWait 5s + wal_retrieve_retry_interval 500ms + promotion 2s + checkInterval 2s + serverLoginRetry 300ms"
    )]
    [InlineData(
        "the leader's PostgreSQL hangs and accepts no connections",
        "30s",
        "hang detection 20s + loopWait 5s + wal_retrieve_retry_interval 500ms + promotion 2s + checkInterval 2s + serverLoginRetry 300ms"
    )]
    [InlineData("the leader's disk hangs", "31s", "hang detection 19s + leaderSilenceTimeout 2s + loopWait 5s" + NewLeader)]
    [InlineData("the leader's container is killed", "12s", "leaderSilenceTimeout 2s + loopWait 5s" + NewLeader)]
    [InlineData("the leader's container is frozen", "14s", "2 x leaderSilenceTimeout 2s + loopWait 5s" + NewLeader)]
    [InlineData("a synchronous replica's host fails", "no downtime", "another replica in the quorum acknowledges commits")]
    [InlineData(
        "a switchover is requested",
        "25s",
        "loopWait 5s + primaryStopTimeout 15s + wal_retrieve_retry_interval 500ms + promotion 2s + checkInterval 2s + serverLoginRetry "
            + "300ms"
    )]
    public void Three_hosts_by_default(string fault, string time, string because) =>
        Assert.Equal((time, because, "nothing"), Of("", fault) is var f ? (f.WritesStopText, f.Because, f.Lost) : default);

    [Theory]
    [InlineData("the leader's host fails", "30s", "ttl 20s + loopWait 5s")]
    [InlineData("the leader's host fails while it also runs the etcd leader", "50s", "2 x ttl 20s + loopWait 5s")]
    [InlineData("a network partition isolates the leader's host", "50s", "2 x ttl 20s + loopWait 5s")]
    [InlineData("the leader's disk hangs", "49s", "hang detection 19s + ttl 20s + loopWait 5s")]
    [InlineData("the leader's container is killed", "30s", "ttl 20s + loopWait 5s")]
    [InlineData("the leader's container is frozen", "30s", "ttl 20s + loopWait 5s")]
    public void Without_the_early_release_the_lock_must_expire(string fault, string time, string because) =>
        Assert.Equal(
            (time, because + NewLeader, "leaderSilenceTimeout is 0s"),
            Of(Lease, fault) is var f ? (f.WritesStopText, f.Because, f.LeaseReason) : default
        );

    [Fact]
    public void The_limits_for_clients_and_alerts_assume_that_the_lock_expires()
    {
        var estimate = RecoveryEstimate.Of(Compile("\"objectives\": { \"recoveryTime\": \"30s\" }").Topology!);

        Assert.Equal("50s 50s 30s", $"{estimate.HostLost} {estimate.ToleratedDowntime} {estimate.ContainerLost}");
    }

    [Theory]
    [InlineData(""" "leaderSilenceTimeout": "18s" """, "leaderSilenceTimeout", "leaderSilenceTimeout")]
    [InlineData(""" "ttl": "3min" """, "ttl", "leaderSilenceTimeout")]
    [InlineData(""" "ttl": "50s", "retryTimeout": "20s", "leaderSilenceTimeout": "2s" """, "retryTimeout", "retryTimeout")]
    public void The_advice_lowers_the_timeout_that_delays_the_early_release(string settings, string cause, string lowered)
    {
        CompilationResult result = Compile($$""" "patroni": { {{settings}} }, "objectives": { "recoveryTime": "30s" } """);

        ManifestDiagnostic found = Assert.Single(result.Diagnostics, static d => d.Rule.Id == "HAPG9001");
        Assert.Equal(($"patroni.{cause}", $"patroni.{lowered}"), (found.Place, Assert.Single(found.Advice[0]).Path));
    }

    [Theory]
    [InlineData("\"patroni\": { \"primaryStartTimeout\": \"30s\" }", "the leader's PostgreSQL crashes", "45s")]
    [InlineData("\"patroni\": { \"primaryStartTimeout\": \"30s\" }", "the leader's container is killed", "12s")]
    [InlineData(
        "\"patroni\": { \"primaryStartTimeout\": \"30s\", \"leaderSilenceTimeout\": \"0s\" }",
        "the leader's container is killed",
        "65s"
    )]
    [InlineData("\"patroni\": { \"leaderSilenceTimeout\": \"15s\" }", "the leader's container is frozen", "30s")]
    [InlineData(On, "a synchronous replica's host fails", "20s")]
    [InlineData("\"postgres\": { \"version\": 15 }", "a synchronous replica's host fails", "no downtime")]
    [InlineData(On + Sender + "0 } }", "a synchronous replica's host fails", "25s")]
    [InlineData(On + Sender + "\"1min\" } }", "a synchronous replica's host fails", "25s")]
    [InlineData("\"patroni\": { \"failsafeMode\": false }", "2 of 3 etcd members fail", "until repaired")]
    [InlineData("", "2 of 3 etcd members fail", "no downtime")]
    [InlineData("\"etcd\": { \"members\": [\"a\"] }", "the leader's host fails", "until repaired")]
    [InlineData("\"patroni\": { \"members\": [\"a\"] }", "the leader's host fails or its PostgreSQL crashes", "until repaired")]
    [InlineData("\"pgbouncer\": { \"hosts\": [\"a\"] }", "the only PgBouncer or HAProxy instance fails", "until repaired")]
    [InlineData("\"patroni\": { \"primaryStopTimeout\": \"0s\" }", "a switchover is requested", "until repaired")]
    public void A_setting_changes_what_follows_from_it(string section, string fault, string time) =>
        Assert.Equal(time, Of(section, fault).WritesStopText);

    [Theory]
    [InlineData("\"patroni\": { \"synchronousMode\": \"off\", \"maximumLagOnFailover\": \"2MB\" }", "up to 2MB of WAL")]
    [InlineData("\"patroni\": { \"synchronousMode\": \"off\" }", "up to 1MB of WAL")]
    [InlineData("\"postgres\": { \"parameters\": { \"synchronous_commit\": \"off\" } }", "synchronous_commit")]
    public void Without_a_wait_for_a_replica_a_failover_loses_what_it_has_not(string section, string lost) =>
        Assert.Contains(lost, Of(section, "the leader's host fails").Lost, StringComparison.Ordinal);

    [Fact]
    public void Etcd_on_hosts_of_its_own_is_not_lost_with_the_leader() =>
        Assert.DoesNotContain(
            RecoveryEstimate
                .Of(
                    Samples
                        .Compile(
                            $$"""
                            { "name": "orders", "hosts": ["a", "b", "c", "d", "e", "f"], "patroni": { "members": ["a", "b", "c"] }, "etcd": { "members": ["d", "e", "f"] },
                              {{Samples.NoBackup}} }
                            """
                        )
                        .Topology!
                )
                .Faults,
            static f => f.Fault.Contains("etcd leader", StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("\"patroni\": { \"primaryStartTimeout\": \"35s\" }", "69s", "the leader's PostgreSQL hangs")]
    [InlineData(Lease, "49s", "wait for the leader lock to expire, because leaderSilenceTimeout is 0s")]
    [InlineData("\"patroni\": { \"members\": [\"a\"] }", "1h", "crashes, writes stop until")]
    [InlineData("\"pgbouncer\": { \"hosts\": [\"a\"] }", "1h", "the only PgBouncer or HAProxy instance fails")]
    public void A_promise_is_refused_with_the_fault_that_breaks_it(string section, string promised, string named)
    {
        CompilationResult result = Compile($"{section}, \"objectives\": {{ \"recoveryTime\": \"{promised}\" }}");

        Assert.Contains(named, Assert.Single(result.Diagnostics, static d => d.Rule.Id == "HAPG9001").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_fault_that_breaks_a_promise_is_named() =>
        Assert.Matches(
            @": [^;]*partition[^;]*\(50s\);[^;]*host fails \(30s\);[^;]*hangs[^;]*\(30s\);[^;]*killed \(30s\);[^;]*frozen \(30s\)\. ",
            Assert.Single(Compile(Lease + ", \"objectives\": { \"recoveryTime\": \"25s\" }").Diagnostics).Message
        );

    private static FaultEstimate Of(string section, string fault) =>
        Assert.Single(RecoveryEstimate.Of(Compile(section).Topology!).Faults, f => f.Fault == fault);

    private static CompilationResult Compile(string section) =>
        Samples.Compile(
            $$"""{ "name": "orders", "hosts": ["a", "b", "c"]{{(section.Length > 0 ? ", " : "")}}{{section}}, {{Samples.NoBackup}} }"""
        );
}
