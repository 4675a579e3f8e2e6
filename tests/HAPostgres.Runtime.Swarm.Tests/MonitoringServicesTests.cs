using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The status page, Grafana's place and the exporters of a cluster that is well.</summary>
[Collection(MonitoredSwarm.Name)]
public sealed class MonitoringServicesTests(MonitoredSwarm swarm)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Each_managers_proxy_shows_the_status_page_with_every_part_seen()
    {
        await swarm.Ready();
        foreach (string host in MonitoredSwarm.Hosts)
        {
            using StackPrometheus proxy = new(swarm.Swarm.Lab.AddressOf(host), MonitoredSwarm.Topology.HAProxy);
            Assert.Contains("new EventSource('events')", await proxy.Client.GetStringAsync("/status/", Cancel), StringComparison.Ordinal);
            Assert.Contains("<svg", await proxy.Client.GetStringAsync("/status/topology.svg?stacked=1", Cancel), StringComparison.Ordinal);
        }

        using StreamReader events = new(await swarm.Prometheus.Client.GetStreamAsync("/status/events", Cancel));
        JsonObject state = [];
        await LabCluster.Until(
            async () =>
            {
                string line = await events.ReadLineAsync(Cancel) ?? throw new IOException("the events have ended");
                Assert.DoesNotContain(LabCluster.Variable("HAPROXY_STATS_PASSWORD"), line, StringComparison.Ordinal);
                if (line.Length > 0)
                    state = JsonNode.Parse(line["data: ".Length..])!["state"]!.AsObject();
                return state["findings"]?["rows"] is not null;
            },
            "the page has no findings"
        );

        TestContext.Current.TestOutputHelper!.WriteLine(state["findings"]!.ToJsonString());
        Assert.Empty(state.Where(static p => p.Value is JsonObject part && part["unseen"] is not null).Select(static p => $"{p}"));
        Assert.DoesNotContain(state["findings"]!["rows"]!.AsArray(), static f => (string)f!["severity"]! == "problem");
        Assert.Equal(3, state["members"]!["rows"]!.AsArray().Count);
    }

    [LongFact]
    public async Task The_collector_listens_on_nothing_and_the_server_cannot_replace_its_files()
    {
        await swarm.Ready();
        // 0B00007F is the engine's resolver, which every container has. The flag 00010000 marks a listening unix socket.
        const string Listening = """
            awk '$4 == "0A" && $2 !~ /^0B00007F:/' /proc/net/tcp*
            awk '$4 == "00010000"' /proc/net/unix
            """;

        Assert.Equal("", await swarm.In("node1", "status-collector", Listening));
        Assert.NotEqual("", await swarm.In("node1", "status", Listening));
        Assert.Equal("/run/hapg-status/viewed\n", await swarm.In("node1", "status", "find /run/hapg-status -writable"));
    }

    [LongFact]
    public async Task A_service_that_was_changed_by_hand_is_drift()
    {
        await swarm.Ready();
        await swarm.UntilSeries("hapostgres_deployment_done == 1", 3);
        await swarm.UntilSeries("hapostgres_drifted_services == 0", 6);

        await swarm.Docker("service", "update", "--detach", "--label-add", "by=hand", "orders_pgbouncer");
        await swarm.UntilSeries("ALERTS{alertname=\"ServiceDrift\"}", 1);

        await swarm.Run("deploy", "--yes");
    }

    /// <summary>With tests/lab/grafana-stand-in.</summary>
    [LongFact]
    public async Task Grafanas_files_lead_to_the_dashboards_and_to_prometheus()
    {
        await swarm.Ready();

        string dashboards = await swarm.Prometheus.Client.GetStringAsync("/grafana/", Cancel);
        using HttpResponseMessage answer = await swarm.Prometheus.Client.PostAsync("/grafana/api/ds/query", null, Cancel);

        Assert.Equal(5, JsonNode.Parse(dashboards)!.AsArray().Count);
        Assert.Equal(19, JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancel))!["data"]!["result"]!.AsArray().Count);
    }
}
