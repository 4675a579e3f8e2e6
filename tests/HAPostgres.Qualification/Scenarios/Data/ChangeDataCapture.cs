using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>
/// The consumer of docs/change-data-capture.md misses no acknowledged row when the leader's host fails. It does receive a commit that no
/// replica has, and that the failover discards.
/// </summary>
internal sealed class ChangeDataCapture : Scenario
{
    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        await cluster.Psql("app", "CREATE TABLE doomed (text text, filler text); CREATE PUBLICATION changes FOR TABLE ledger, doomed");
        await cluster.Edit(static m =>
        {
            m["patroni"]!["slots"] = JsonNode.Parse("""[{ "name": "changes", "database": "app" }]""");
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
            await cluster.Bash(
                """
                on $leader pkill -STOP --full '^postgres: .*walsender replicator'
                on $leader docker exec --detach $(container $leader) psql app --command \
                  "INSERT INTO doomed SELECT 'discarded', repeat('x', 1000) FROM generate_series(1, 500)"
                """
            );
            await LabCluster.Until(() => Task.FromResult(seen.Contains("discarded")), "the consumer waits for the replicas");
            await cluster.Lab.KillEngine(cluster.Leader);
            await cluster.Writer.WaitForRows(100);

            string[] acknowledged = [.. cluster.Writer.Ledger.Acknowledged.Where(a => a.Id > first).Select(static a => $"{a.Id}")];
            await LabCluster.Until(() => Task.FromResult(seen.Contains(acknowledged[^1])), "the consumer has not caught up");
            Assert.Empty(acknowledged.Except(seen));
            cluster.Log($"{acknowledged.Length} rows were acknowledged, and {seen.Count(acknowledged.Contains)} were received");
        }
        finally
        {
            await stop.CancelAsync();
            await consumer;
        }
        await cluster.Lab.StartEngine(cluster.Leader);
        await cluster.WaitForRecovery();
        Assert.Equal("0", await cluster.Psql("app", "SELECT count(*) FROM doomed; DROP PUBLICATION changes; DROP TABLE doomed"));
        await cluster.Edit(static m => m["patroni"]!.AsObject().Remove("slots"));
        await cluster.Hapg("deploy", "--yes");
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
