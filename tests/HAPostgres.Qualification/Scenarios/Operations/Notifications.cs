using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace HAPostgres.Qualification.Scenarios;

/// <summary>
/// A local receiver gets the alert for a failover but none for a switchover, and notices a lost Prometheus. The heartbeat continues with a
/// custom Alertmanager configuration.
/// </summary>
internal sealed class Notifications : Scenario
{
    private const string Token = "secret-path";
    private const string CustomSecret = "orders-alertmanager-1";

    public override Clients MayInterrupt => Clients.All;

    public override async Task Run(LiveCluster cluster)
    {
        string address = $"http://{cluster.Lab.ThisMachine}:19093/{Token}/";
        using NotificationReceiver receiver = new(address);
        ConcurrentQueue<string> received = receiver.Requests;

        Assert.Contains("no receiver", (await cluster.TryHapg("doctor")).Output, StringComparison.Ordinal);
        await Deploy($"{address}alert", $"{address}heartbeat");
        await cluster.Hapg("doctor", "--notify");
        Assert.NotEqual(0, Count("TestNotification"));
        Assert.NotEqual(0, Count("\"alertname\":\"Heartbeat\",\"test\""));
        Assert.DoesNotContain(
            Token,
            await cluster.Bash("hapg doctor; docker inspect $(docker service ls -q) $(docker secret ls -q)"),
            StringComparison.Ordinal
        );

        // Prometheus on node3 must survive the failure of the leader's host. On PostgreSQL 15, only one replica is eligible at a time.
        string leader;
        do
        {
            await cluster.Hapg("switchover", "--yes");
            await cluster.WaitForRecovery();
            leader = await cluster.FindLeader();
        } while (leader == "node3");
        using StackPrometheus prometheus = new(cluster.Lab.AddressOf("node3"), cluster.Topology.HAProxy);
        string planned =
            $"count_over_time(hapostgres_leader_requested{{leader='patroni-{leader}'}}[2m]) > 4 and hapostgres_leader_requested == 1";
        await LabCluster.Until(async () => (await prometheus.AskAsync(planned)).Count == 3, "the switchover is not reported as planned");
        Assert.DoesNotContain("UnplannedFailover", string.Concat(await prometheus.ActiveAsync()), StringComparison.Ordinal);

        received.Clear();
        cluster.Log("the leader's host fails");
        await cluster.Lab.KillEngine(leader);
        await cluster.Writer.WaitForRows(20);
        await cluster.Lab.StartEngine(leader);
        await Until("\"status\":\"firing\",\"labels\":{\"alertname\":\"UnplannedFailover\"");
        cluster.Log("the alert has arrived");
        await cluster.WaitForRecovery();

        await Until("/heartbeat");
        await cluster.Lab.Cut("node3");
        await Task.Delay(TimeSpan.FromSeconds(1));
        received.Clear();
        // A heartbeat is due every minute.
        await Task.Delay(TimeSpan.FromSeconds(70));
        Assert.Empty(received);
        await cluster.Lab.Heal("node3");
        await cluster.WaitForRecovery();
        await Until("/heartbeat");

        cluster.Log("a custom configuration routes every alert to one receiver");
        await cluster.Bash(
            $$"""
            docker secret create {{CustomSecret}} - <<END
            route: { receiver: all, group_by: [alertname] }
            receivers: [{ name: all, webhook_configs: [{ url: "{{address}}custom" }] }]
            END
            """
        );
        await cluster.Edit(static m =>
            m["secrets"] = new JsonObject { ["names"] = new JsonObject { ["alertmanager.yml"] = CustomSecret } }
        );
        await Deploy("off", $"{address}second-heartbeat");
        await cluster.Hapg("doctor", "--notify");
        await Until("/second-heartbeat");
        string custom = string.Concat(received.Where(static r => r.Contains("/custom ", StringComparison.Ordinal)));
        Assert.Contains("TestNotification", custom, StringComparison.Ordinal);
        Assert.DoesNotContain("\"alertname\":\"Heartbeat\"", custom, StringComparison.Ordinal);

        await cluster.Edit(static m => m.AsObject().Remove("secrets"));
        await Deploy("off", "off");
        await cluster.Bash($"docker secret rm {CustomSecret}");

        int Count(string text) => received.Count(r => r.Contains(text, StringComparison.Ordinal));

        Task Until(string text) => LabCluster.Until(() => Task.FromResult(Count(text) > 0), $"{text} was not received");

        Task Deploy(string alert, string heartbeat) =>
            cluster.Bash(
                $"""
                sed --in-place /_URL=/d {ExampleSwarm.Secrets}/.env
                printf '%s\n' HAPOSTGRES_ALERT_URL={alert} HAPOSTGRES_HEARTBEAT_URL={heartbeat} >>{ExampleSwarm.Secrets}/.env
                hapg deploy --yes
                """
            );
    }
}
