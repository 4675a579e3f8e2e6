using HAPostgres.Runtime;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>Critical alerts reach Alertmanager for their real causes, and no others do.</summary>
[Collection(MonitoredSwarm.Name)]
public sealed class AlertTests(MonitoredSwarm swarm)
{
    private const string StopPostgres = "pg_ctl stop --mode=fast";

    private static readonly string[] s_hosts = MonitoredSwarm.Hosts;

    /// <summary>All at the end: each cause takes minutes.</summary>
    private readonly List<string> _wrong = [];

    [LongFact]
    public async Task Each_cause_has_its_alerts_and_no_others()
    {
        await swarm.Ready(damages: true);

        // Beside the other causes, since it takes five minutes too.
        using ArtifactsVariant artifacts = new(new ManifestFile("cluster.hapg.json", MonitoredSwarm.Manifest));
        await using PrometheusServer blind = new(swarm.Swarm.Lab, artifacts, scrapes: false);

        await swarm.Docker("node", "update", "--label-rm", "orders.pgbouncer", "node1");
        await Scale(0, "etcd-node1", "etcd-node2");
        await Expect(
            "a pooler and two members of etcd end",
            "PoolerNotSeen pgbouncer-node1",
            "EtcdWithoutLeader etcd-node3",
            "FailsafeMode"
        );
        await swarm.Docker("node", "update", "--label-add", "orders.pgbouncer=true", "node1");
        // Until now the last one has answered reads.
        await Scale(0, "etcd-node3");
        await Expect("the third member of etcd ends", ["FailsafeMode", .. Each("EtcdNotReached patroni")]);
        await Heal(Scale(1, "etcd-node1", "etcd-node2", "etcd-node3"));

        string leader = await LeaderAsync();
        await swarm.Run("pause", "--yes");
        await Member(leader, StopPostgres);
        await Expect(
            "the leader stops in maintenance mode",
            ["NoLeader", $"PostgresNotSeen patroni-{leader}", .. Each("ProxySeesNoLeader haproxy")]
        );
        await Heal(swarm.Run("resume"));

        leader = await LeaderAsync();
        await swarm.Run("pause", "--yes");
        await Sql(s_hosts.First(h => h != leader), "SELECT pg_promote()");
        await Expect("a replica is promoted by hand", "TwoLeaders");
        await Heal(swarm.Run("resume"));

        // Swarm replaces its tasks some time after it is back, which the next cause does not mind.
        string lost = await LeaderAsync() == "node1" ? "node2" : "node1";
        await swarm.Swarm.Lab.Cut(lost);
        await Expect("a host is cut off", $"ProxyNotSeen haproxy-{lost}");
        await Heal(swarm.Swarm.Lab.Heal(lost));

        string[] members = [.. s_hosts.Select(static h => $"patroni-{h}")];
        await Scale(0, members);
        await Expect("all members end", ["LeaderNotKnown", .. Each("PostgresNotSeen patroni"), .. Each("ProxySeesNoLeader haproxy")]);
        await Heal(Scale(1, members));

        leader = await LeaderAsync();
        await SlowCausesAsync(leader);
        await WraparoundAsync(leader);
        Assert.True(_wrong is [], string.Join('\n', _wrong));
        Assert.Matches("\"ClusterNotScraped\".*\"firing\"", Assert.Single(await blind.AskAsync("ALERTS")));
    }

    /// <summary>Those of alerts that wait for five minutes or ten, all at once. They are not healed.</summary>
    private async Task SlowCausesAsync(string leader)
    {
        string[] replicas = [.. s_hosts.Where(h => h != leader)];
        string repository = MonitoredSwarm.Topology.Backup!.Repositories[0].Name;
        await swarm.On("node3", $"find {MonitoredSwarm.Repository}/backup -type f -size +100k -not -name 'backup.*' | xargs truncate -s 9");
        Assert.Equal(1, (await swarm.Swarm.Run(swarm.Deployed, "restore", "--verify")).ExitCode);
        await swarm.On(
            "node3",
            $"""
            cd {MonitoredSwarm.Repository}
            find archive -type d | xargs chmod a-w
            fallocate --length $(($(df --output=avail . | tail -n 1) - 100000))K filler
            """
        );
        await swarm.In(
            "node1",
            "etcd-node1",
            """
            until (($(entrypoint etcdctl endpoint status --write-out=json | grep -Po 'dbSize":\K\d+' | head -n 1) > 56000000)); do
              printf %900000s | entrypoint etcdctl put /filler/$((++key))
            done
            """
        );
        await Sql(leader, $"ALTER ROLE {MonitoredSwarm.Topology.Postgres.ReplicationUser} NOLOGIN");
        await Sql(leader, "SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
        await Member(replicas[0], $"{StopPostgres} --no-wait; rm -r $PGDATA/pg_notify");
        using CancellationTokenSource end = new();
        Task crowd = CrowdPoolAsync(end.Token);

        await Expect(
            "a damaged backup, a full repository that takes no WAL, a full etcd, no replication, a broken replica and a full pool",
            [
                $"VerificationFailed {repository}",
                // The replicas' own: a WAL file is closed every ten seconds.
                $"SlotLost patroni-{leader}",
                $"ReplicaLags patroni-{replicas[1]}",
                "ArchiveFails",
                $"DiskNearlyFull {repository}",
                "EtcdNearlyFull",
                .. Each("ProxySeesNoReplica haproxy"),
                "NoFailoverPossible",
                $"ReplicationStopped patroni-{replicas[1]}",
                $"PostgresNotRunning patroni-{replicas[0]}",
                $"PostgresNotSeen patroni-{replicas[0]}",
                "PoolFull pgbouncer-node1",
                "ClientsWaitLong pgbouncer-node1",
            ],
            TimeSpan.FromMinutes(12)
        );
        await end.CancelAsync();
        await crowd;
    }

    /// <summary>Vacuum cannot freeze a damaged table. pg_resetwal stands for the 1.6 billion transactions since, which take days.</summary>
    private async Task WraparoundAsync(string leader)
    {
        // Replicas archive too, and begin to fail later than the leader.
        string[] before = [.. await swarm.Prometheus.ToldAsync(), .. Each("ArchiveFails patroni")];
        await swarm.Run("pause", "--yes");
        await Member(
            leader,
            $"""
            file=$(psql -U postgres -qAt -c 'CREATE TABLE damaged AS SELECT 1' -c "SELECT pg_relation_filepath('damaged')")
            {StopPostgres}
            printf %8192s >$PGDATA/$file
            pg_resetwal --next-transaction-id=$((1526 << 20)) $PGDATA
            # Patroni would start it as a standby, which cannot begin with the WAL of pg_resetwal.
            pg_ctl start --log=/dev/null
            """
        );
        await Expect(
            "1.6 billion transactions beside a table that cannot be vacuumed",
            [$"WraparoundNear patroni-{leader}"],
            TimeSpan.FromMinutes(3),
            before
        );
    }

    /// <summary>One more client of the first host's pool every ten seconds, none of which ends by itself.</summary>
    private async Task CrowdPoolAsync(CancellationToken end)
    {
        await using var pool = NpgsqlDataSource.Create(swarm.Swarm.ConnectionString(6432, "node1") + ";Command Timeout=0");
        List<Task> clients = [];
        while (!end.IsCancellationRequested)
        {
            clients.Add(pool.CreateCommand("SELECT pg_sleep(1000)").ExecuteNonQueryAsync(end));
            await Task.Delay(TimeSpan.FromSeconds(10), CancellationToken.None);
        }
        // Each has waited too long, or is cancelled.
        await Task.WhenAll(clients)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private Task Expect(string cause, params string[] alerts) => Expect(cause, alerts, TimeSpan.FromMinutes(3));

    /// <param name="earlier">Alerts of causes that were not healed.</param>
    private async Task Expect(string cause, string[] alerts, TimeSpan bound, string[]? earlier = null)
    {
        string[] told = [];
        bool same = await Wait.UntilAsync(
            TimeProvider.System,
            bound,
            async () =>
            {
                // The causes before are theirs, for an hour.
                told =
                [
                    .. (await swarm.Prometheus.ToldAsync())
                        .Except(earlier ?? [])
                        .Where(static a => !a.Contains("ChangesOften", StringComparison.Ordinal)),
                ];
                return Named(told).SetEquals(alerts);
            },
            TestContext.Current.CancellationToken
        );
        if (!same)
            _wrong.Add(
                $"{cause}: missing [{string.Join(", ", alerts.Except(Named(told)))}], "
                    + $"beside them [{string.Join(", ", Named(told).Except(alerts))}]"
            );

        // One that is awaited without an instance may have any.
        HashSet<string> Named(string[] all) => [.. all.Select(a => alerts.Contains(a.Split(' ')[0]) ? a.Split(' ')[0] : a)];
    }

    private async Task Heal(Task healing)
    {
        await healing;
        await swarm.UntilHealthy();
        await Expect("healed");
    }

    private static IEnumerable<string> Each(string alert) => s_hosts.Select(h => $"{alert}-{h}");

    private Task<string> LeaderAsync() => new LabCluster(swarm.Swarm.Lab, MonitoredSwarm.Topology).LeaderHost();

    private Task Scale(int tasks, params string[] services) =>
        swarm.Docker(["service", "scale", "--detach", .. services.Select(s => $"orders_{s}={tasks}")]);

    private Task<string> Member(string host, string script) =>
        swarm.In(host, $"patroni-{host}", $"export PATH=/usr/lib/postgresql/17/bin:$PATH PGDATA=/var/lib/postgresql/data; {script}");

    private Task<string> Sql(string host, string statement) => Member(host, $"psql -U postgres -qc '{statement}'");
}
