using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace HAPostgres.Cluster;

/// <summary>What Prometheus gets of a cluster, asked as its rendered configuration says.</summary>
[Collection(MonitoredSwarm.Name)]
public sealed partial class MetricsTests(MonitoredSwarm swarm)
{
    /// <summary>These metrics need overdue work, an unfinished operation, an expiring password or <c>doctor --updates</c>.</summary>
    private static readonly string[] s_conditional =
    [
        "hapostgres_due_time_seconds",
        "hapostgres_upgrade_time_seconds",
        "hapostgres_operation_start_time_seconds",
        "hapostgres_password_expiration_time_seconds",
        "hapostgres_image_security_updates",
    ];

    [LongFact]
    public async Task Prometheus_gets_every_metric_that_an_alert_or_a_panel_asks_for_and_no_alert_fires()
    {
        await swarm.Ready();
        await swarm.Run("restore", "--verify");
        using ArtifactsVariant monitored = new(new ManifestFile("cluster.hapg.json", MonitoredSwarm.Manifest));

        await using PrometheusServer prometheus = new(swarm.Swarm.Lab, monitored);
        // Proxy and host on three hosts, pooler, PostgreSQL, Patroni and etcd, and a repository.
        await LabCluster.Until(
            async () => (await prometheus.AskAsync("up == 1")).Count == 19 && (await prometheus.AskAsync("pg_up == 1")).Count == 3,
            "not every target answers"
        );
        string folder = Path.Combine(monitored.Path, "monitoring");
        string[] asked =
        [
            .. Metric().Matches(File.ReadAllText(Path.Combine(folder, "rules.yml"))).Select(static m => m.Groups[1].Value).Distinct(),
            .. Directory.EnumerateFiles(folder, "dashboard*.json").SelectMany(Expressions),
        ];
        foreach (string expression in asked.Except(s_conditional))
            await LabCluster.Until(async () => (await prometheus.AskAsync(expression)).Count > 0, $"{expression} has no result");
        Assert.Empty(await prometheus.AskAsync("ALERTS{alertstate=\"firing\"}"));

        await using PrometheusServer discovering = new(swarm.Swarm.Lab, monitored, discovers: true);
        await LabCluster.Until(async () => (await discovering.AskAsync("up == 1")).Count == 19, "not every target is discovered");
        Assert.Equal(await TargetsAsync(prometheus), await TargetsAsync(discovering));

        ShellResult errors = await swarm.Swarm.Run(MonitoredSwarm.Manifest, "logs", "--since", "1h", "--level", "warning");
        Assert.DoesNotContain(" INFO: ", errors.Succeeded().Output, StringComparison.Ordinal);
        Assert.DoesNotContain(" LOG:  ", errors.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("\"level\":\"info\"", errors.Output, StringComparison.Ordinal);
    }

    private static async Task<IEnumerable<string>> TargetsAsync(PrometheusServer server) =>
        (await server.AskAsync("group without (job) (up)")).Select(static s => JsonNode.Parse(s)!["metric"]!.ToJsonString()).Order();

    private static IEnumerable<string> Expressions(string file) =>
        JsonNode.Parse(File.ReadAllText(file))!["panels"]!
            .AsArray()
            .SelectMany(static p => p!["targets"]!.AsArray())
            .Select(t =>
                ((string)t!["expr"]!)
                    .Replace("$cluster", MonitoredSwarm.Topology.Name, StringComparison.Ordinal)
                    .Replace("$__rate_interval", "1m", StringComparison.Ordinal)
            );

    [GeneratedRegex(@"([a-z_]+)\{cluster=")]
    private static partial Regex Metric();
}
