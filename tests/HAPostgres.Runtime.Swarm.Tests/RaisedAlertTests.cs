using HAPostgres.Runtime;
using Npgsql;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>
/// Real causes meet the conditions of the critical alerts. A pending alert is enough, because the tests with promtool cover the delays.
/// </summary>
/// <remarks>The test ruins the cluster, so its name sorts after the other classes of the collection.</remarks>
[Collection(MonitoredSwarm.Name)]
public sealed class RaisedAlertTests(MonitoredSwarm swarm)
{
    private const string StopPostgres = "pg_ctl stop --mode=fast";

    private static readonly string[] s_hosts = MonitoredSwarm.Hosts;

    /// <summary>Reported at the end, so that one run shows every wrong alert.</summary>
    private readonly List<string> _wrong = [];

    /// <summary>The alerts of the causes that are not repaired yet.</summary>
    private readonly HashSet<string> _raised = [];

    [LongFact]
    public async Task Each_cause_raises_its_alerts_and_its_repair_clears_them()
    {
        await swarm.Ready(damages: true);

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
        await LastingCausesAsync(leader);
        await WraparoundAsync(leader);
        await LabCluster.Until(
            async () => (await swarm.Prometheus.ToldAsync()).Contains($"WraparoundNear patroni-{leader}"),
            "Alertmanager did not receive the alert"
        );
        Assert.True(_wrong is [], string.Join('\n', _wrong));
        Assert.Matches("\"ClusterNotScraped\"", Assert.Single(await blind.AskAsync("ALERTS")));
    }

    /// <summary>Applies several causes at once, and does not repair them.</summary>
    private async Task LastingCausesAsync(string leader)
    {
        using CancellationTokenSource end = new();
        Task crowd = CrowdPoolAsync(end.Token);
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
        // Patroni recreates its own lost slots, possibly between two scrapes. This slot stays lost after 32 WAL files.
        await Sql(leader, "SELECT pg_create_physical_replication_slot($$forgotten$$, true)");
        await Member(
            leader,
            """
            for _ in {1..36}; do echo "SELECT pg_logical_emit_message(false, 'test', ''), pg_switch_wal();"; done | psql -U postgres
            """
        );

        await Expect(
            "a damaged backup, a full repository that takes no WAL, a full etcd, no replication, a broken replica and a full pool",
            [
                $"VerificationFailed {repository}",
                $"SlotLost patroni-{leader}",
                $"ReplicaLags patroni-{replicas[1]}",
                "ArchiveFails",
                $"DiskNearlyFull {repository}",
                "EtcdNearlyFull",
                .. Each("ProxySeesNoReplica haproxy"),
                "NoFailoverPossible",
                $"CommitsWait patroni-{leader}",
                $"ReplicationStopped patroni-{replicas[1]}",
                $"PostgresNotRunning patroni-{replicas[0]}",
                $"PostgresNotSeen patroni-{replicas[0]}",
                "PoolFull pgbouncer-node1",
                "ClientsWaitLong pgbouncer-node1",
            ]
        );
        await end.CancelAsync();
        await crowd;
    }

    /// <summary>Vacuum cannot freeze a damaged table. pg_resetwal stands for the 1.6 billion transactions since, which take days.</summary>
    private async Task WraparoundAsync(string leader)
    {
        await swarm.Run("pause", "--yes");
        await Member(
            leader,
            $"""
            export PGOPTIONS='-c synchronous_commit=local' # No replica streams.
            file=$(psql -U postgres -qAt -c 'CREATE TABLE damaged AS SELECT 1' -c "SELECT pg_relation_filepath('damaged')")
            {StopPostgres}
            printf %8192s >$PGDATA/$file
            pg_resetwal --next-transaction-id=$((1526 << 20)) $PGDATA
            # Patroni would start it as a standby, which cannot begin with the WAL of pg_resetwal.
            pg_ctl start --log=/dev/null
            """
        );
        await Expect("1.6 billion transactions beside a table that cannot be vacuumed", $"WraparoundNear patroni-{leader}");
    }

    /// <summary>Adds a client with a long query to the first host's pool every five seconds.</summary>
    private async Task CrowdPoolAsync(CancellationToken end)
    {
        await using var pool = NpgsqlDataSource.Create(swarm.Swarm.ConnectionString(6432, "node1") + ";Command Timeout=0");
        List<Task> clients = [];
        while (!end.IsCancellationRequested)
        {
            clients.Add(pool.CreateCommand("SELECT pg_sleep(1000)").ExecuteNonQueryAsync(end));
            await Task.Delay(TimeSpan.FromSeconds(5), CancellationToken.None);
        }
        // Each has waited too long, or is cancelled.
        await Task.WhenAll(clients)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private async Task Expect(string cause, params string[] alerts)
    {
        _raised.UnionWith(alerts);
        await UntilNone($"missing after {cause}", alerts.Except);
    }

    private async Task Heal(Task healing)
    {
        await healing;
        await swarm.UntilHealthy();
        await UntilNone("active after the repair", _raised.Intersect);
        _raised.Clear();
    }

    /// <param name="select">Receives the active alerts, with and without their instances, and returns the wrong ones.</param>
    private async Task UntilNone(string problem, Func<IEnumerable<string>, IEnumerable<string>> select)
    {
        string[] wrong = [];
        bool none = await Wait.UntilAsync(
            TimeProvider.System,
            TimeSpan.FromMinutes(3),
            async () =>
            {
                string[] active = await swarm.Prometheus.ActiveAsync();
                wrong = [.. select([.. active, .. active.Select(static a => a.Split(' ')[0])])];
                return wrong is [];
            },
            TestContext.Current.CancellationToken
        );
        if (!none)
            _wrong.Add($"{problem}: {string.Join(", ", wrong)}");
    }

    private static IEnumerable<string> Each(string alert) => s_hosts.Select(h => $"{alert}-{h}");

    private Task<string> LeaderAsync() => new LabCluster(swarm.Swarm.Lab, MonitoredSwarm.Topology).LeaderHost();

    private Task Scale(int tasks, params string[] services) =>
        swarm.Docker(["service", "scale", "--detach", .. services.Select(s => $"orders_{s}={tasks}")]);

    private Task<string> Member(string host, string script) =>
        swarm.In(host, $"patroni-{host}", $"export PATH=/usr/lib/postgresql/17/bin:$PATH PGDATA=/var/lib/postgresql/data; {script}");

    private Task<string> Sql(string host, string statement) => Member(host, $"psql -U postgres -qc '{statement}'");
}
