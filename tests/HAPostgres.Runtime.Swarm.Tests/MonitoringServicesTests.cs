using System.Text.Json.Nodes;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>The status page, Grafana's place and the exporters of a cluster that is well.</summary>
[Collection(MonitoredSwarm.Name)]
public sealed class MonitoringServicesTests(MonitoredSwarm swarm)
{
    private static readonly TimeSpan s_load = TimeSpan.FromMinutes(2);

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

    [LongFact]
    public async Task Writes_fire_no_alert_while_nobody_looks_at_the_page()
    {
        await swarm.Ready();
        await using MeasuringWriter writer = await MeasuringWriter.Start(swarm.Swarm.ConnectionString(6432, MonitoredSwarm.Hosts));
        string[] services = ["metrics", "prometheus", "status", "status-collector"];
        (double Seconds, double Megabytes)[] before = await Task.WhenAll(services.Select(UseAsync));
        await Task.Delay(s_load, Cancel);
        foreach ((string service, (double seconds, _)) in services.Zip(before))
        {
            (double after, double megabytes) = await UseAsync(service);
            Measured.Note($"{service} of one host: {(after - seconds) / s_load.TotalSeconds:0.0%} of a processor, {megabytes:0} MB");
        }

        Assert.Empty(await swarm.FiredAsync());
    }

    /// <summary>Of the container on the third host, with its health checks: processor time so far, and memory without files.</summary>
    private async Task<(double Seconds, double Megabytes)> UseAsync(string service)
    {
        string container = await swarm.Swarm.Lab.Container("node3", $"orders_{service}");
        string[] curl = ["curl", "-sS", "--unix-socket", "/run/docker.sock", $"http://docker/containers/{container}/stats?stream=false"];
        JsonNode use = JsonNode.Parse((await swarm.Swarm.Lab.Exec("node3", curl)).Succeeded().Output)!;
        // Control groups of version 2, or of version 1.
        JsonNode memory = use["memory_stats"]!["stats"]!["anon"] ?? use["memory_stats"]!["stats"]!["total_rss"]!;
        return ((double)use["cpu_stats"]!["cpu_usage"]!["total_usage"]! / 1e9, (double)memory / 1e6);
    }
}
