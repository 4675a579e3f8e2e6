using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>
/// The consumer of docs/change-data-capture.md misses no acknowledged row when the leader's host fails, and receives no commit that the
/// failover discards. A frozen replica stalls it for less than a failover takes. After a restore, it gets an error.
/// </summary>
internal sealed class ChangeDataCapture : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("app", "CREATE TABLE doomed (text text, filler text); CREATE PUBLICATION changes FOR TABLE ledger, doomed");
        await cluster.Edit(static m =>
        {
            Declare(m);
            m["postgres"]!["roles"]!.AsArray().Add(JsonNode.Parse("""{ "name": "capture", "replication": true }"""));
            m["postgres"]!["databases"]![0]!["grants"] = new JsonArray("capture");
        });
        await cluster.Hapg("deploy", "--yes");
        await cluster.WaitForRecovery();
        long first = cluster.Writer.Ledger.Attempts[^1].Id;
        ConcurrentBag<string> seen = [];
        using CancellationTokenSource stop = new();
        Task consumer = ConsumeAsync(cluster, seen, stop.Token);
        try
        {
            await cluster.Writer.WaitForRows(150);
            await cluster.Hapg("switchover", "--yes");
            await cluster.FindLeader();
            // Patroni advances the replicas' slots in the meantime.
            await cluster.Writer.WaitForRows(150);
            await FreezeReplica(cluster, seen);
            await cluster.Bash(
                """
                on $leader pkill -STOP --full '^postgres: .*walsender replicator'
                on $leader docker exec --detach $(container $leader) psql app --command \
                  "INSERT INTO doomed SELECT 'discarded', repeat('x', 1000) FROM generate_series(1, 500)"
                """
            );
            const string Waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query ~ 'discarded'";
            await LabCluster.Until(async () => await cluster.Psql("app", Waiting, cluster.Leader) == "1", "the commit does not wait");
            // Patroni's loop runs during this time.
            await Task.Delay(cluster.Topology.Patroni.LoopWait.TimeSpan);
            await cluster.Lab.KillEngine(cluster.Leader);
            await cluster.Writer.WaitForRows(100);

            string[] acknowledged = [.. cluster.Writer.Ledger.Acknowledged.Where(a => a.Id > first).Select(static a => $"{a.Id}")];
            await LabCluster.Until(() => Task.FromResult(seen.Contains(acknowledged[^1])), "the consumer has not caught up");
            Assert.Empty(acknowledged.Except(seen));
            Assert.DoesNotContain("discarded", seen);
            cluster.Log($"{acknowledged.Length} rows were acknowledged, and {seen.Count(acknowledged.Contains)} were received");
        }
        finally
        {
            await stop.CancelAsync();
            await consumer;
        }
        await cluster.Lab.StartEngine(cluster.Leader);
        await cluster.WaitForRecovery();
        Assert.Equal("0", await cluster.Psql("app", "SELECT count(*) FROM doomed"));
        await LoseSlot(cluster);
        await Remove(cluster);
        await cluster.Psql("app", "DROP PUBLICATION changes; DROP TABLE doomed");
    }

    private static void Declare(JsonNode manifest) =>
        manifest["patroni"]!["slots"] = JsonNode.Parse("""[{ "name": "changes", "database": "app" }]""");

    private static async Task Remove(LiveCluster cluster)
    {
        await cluster.Edit(static m => m["patroni"]!.AsObject().Remove("slots"));
        await cluster.Hapg("deploy", "--yes");
    }

    private static async Task FreezeReplica(LiveCluster cluster, ConcurrentBag<string> seen)
    {
        await cluster.Bash("on $(other $leader) pkill -STOP --full '^postgres: .*walreceiver'");
        Stopwatch stall = Stopwatch.StartNew();
        await cluster.Writer.WaitForRows(5);
        string row = $"{cluster.Writer.Ledger.Acknowledged.Last().Id}";
        await LabCluster.Until(() => Task.FromResult(seen.Contains(row)), "the frozen replica stalls the consumer");
        cluster.Log($"the frozen replica stalled the consumer for {stall.Elapsed.TotalSeconds:0} s");
        PatroniTopology patroni = cluster.Topology.Patroni;
        Assert.InRange(stall.Elapsed, TimeSpan.Zero, patroni.Ttl.TimeSpan + (2 * patroni.LoopWait.TimeSpan));
        await cluster.Bash("on $(other $leader) pkill -CONT --full '^postgres: .*walreceiver'");
        await cluster.WaitForRecovery();
    }

    /// <summary>Restores the cluster, and follows the advice of doctor.</summary>
    private static async Task LoseSlot(LiveCluster cluster)
    {
        const string Read =
            "SELECT count(*) >= 0 FROM pg_logical_slot_peek_binary_changes("
            + "'changes', NULL, 1, 'proto_version', '1', 'publication_names', 'changes')";
        await cluster.Hapg("backup");
        RecoveryTarget target = await RecoveryTarget.Now(cluster);
        int timeline = cluster.Writer.Timeline;
        await cluster.Hapg("restore", "--time", target.Time, "--confirm", "orders");
        target.ExpectRestored(cluster.Writer.Ledger, timeline);
        await cluster.Hapg("restore", "--discard", "--confirm", "orders");

        Assert.Contains("slot changes: the logical slot is", await cluster.Hapg("deploy", "--yes"), StringComparison.Ordinal);
        Assert.Equal("0", await cluster.Psql("app", "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'changes'"));
        Assert.Contains("slot-lost", await cluster.Bash("fails hapg doctor --json"), StringComparison.Ordinal);

        await Remove(cluster);
        await cluster.Edit(Declare);
        await cluster.Hapg("deploy", "--yes");
        Assert.Equal("t", await cluster.Psql("app", Read));
        Assert.DoesNotContain("slot-lost", await cluster.Hapg("doctor", "--json"), StringComparison.Ordinal);
    }

    private static async Task ConsumeAsync(LiveCluster cluster, ConcurrentBag<string> seen, CancellationToken cancel)
    {
        NpgsqlConnectionStringBuilder login = new(cluster.Login("capture", cluster.Topology.HAProxy.PrimaryPort)) { Database = "app" };
        string[] hosts = login.Host!.Split(',');
        for (int attempt = 0; !cancel.IsCancellationRequested; attempt++)
        {
            try
            {
                login.Host = hosts[attempt % hosts.Length];
                await using LogicalReplicationConnection connection = new(login.ConnectionString)
                {
                    WalReceiverTimeout = TimeSpan.FromSeconds(15),
                };
                await connection.Open(cancel);
                await foreach (
                    var message in connection.StartReplication(
                        new PgOutputReplicationSlot("changes"),
                        new("changes", PgOutputProtocolVersion.V1),
                        cancel
                    )
                )
                {
                    if (message is InsertMessage insert)
                    {
                        await foreach (ReplicationValue value in insert.NewRow)
                            seen.Add(await value.Get<string>(cancel));
                    }
                    else if (message is CommitMessage)
                    {
                        connection.SetReplicationStatus(message.WalEnd);
                        await connection.SendStatusUpdate(cancel);
                    }
                }
            }
            catch (Exception e) when (e is NpgsqlException or OperationCanceledException or IOException)
            {
                await Task.Delay(500, CancellationToken.None);
            }
        }
    }
}
