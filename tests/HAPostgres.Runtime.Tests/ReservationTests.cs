using System.Globalization;
using System.Text.RegularExpressions;
using HAPostgres.InMemory;
using Xunit;

namespace HAPostgres.Runtime.Tests;

/// <summary>Two clusters on hosts with 4 GB of memory.</summary>
public class ReservationTests
{
    [Fact]
    public void A_deployment_that_does_not_fit_changes_nothing_and_the_advised_reservation_fits() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest("orders", 1536));

            await cluster.Use(Manifest("billing", 2500)).RunAsync("setup");
            await cluster.RefusesAsync("deploy", "do not fit on a, which has 4096MB");
            await cluster.RefusesAsync("deploy", "orders_patroni-a 1536MB");

            string excess = Regex.Match(await cluster.PlanTextAsync(cluster.Manifest), @"by (\d+)MB in total").Groups[1].Value;
            int advised = 2500 - int.Parse(excess, CultureInfo.InvariantCulture);
            Assert.Contains("by 1MB in total", await cluster.PlanTextAsync(Manifest("billing", advised + 1)), StringComparison.Ordinal);
            await cluster.Use(Manifest("billing", advised)).RunAsync("deploy");
        });

    [Fact]
    public void Only_a_deployment_that_reserves_more_is_stopped_on_an_overbooked_node() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await CommandRun.UpAsync(clock, Manifest("orders", 1536));
            cluster.Swarm.Nodes[0].Description!.Resources!.MemoryBytes = 1L << 30;

            Assert.Contains("do not fit on a", await cluster.PlanTextAsync(Manifest("orders", 1600)), StringComparison.Ordinal);
            Assert.DoesNotContain("do not fit", await cluster.PlanTextAsync(Manifest("orders", 1500)), StringComparison.Ordinal);
        });

    private static string Manifest(string name, int megabytes)
    {
        int offset = name == "orders" ? 0 : 10;
        return $$"""
            { "name": "{{name}}", "hosts": ["a", "b", "c"], "pgbouncer": { "port": {{6432 + offset}} },
              "haproxy": { "primaryPort": {{5000 + offset}}, "replicasPort": {{5001 + offset}}, "statsPort": {{7000 + offset}} },
              "patroni": { "dataDirectory": "/var/lib/{{name}}",
                "resources": { "reservations": { "memory": "{{megabytes}}MB", "cpus": 0.1 } } } }
            """;
    }
}
