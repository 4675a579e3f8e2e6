using HAPostgres.InMemory;
using Xunit;
using static HAPostgres.Runtime.Tests.ImportRun;

namespace HAPostgres.Runtime.Tests;

/// <summary>An import needs the acceptance of each difference from the source.</summary>
public class ImportDifferenceTests
{
    private const string Locale = "The locale of shop changes.";
    private const string Access = "In shop, the role report gains SELECT on public.people.";

    [Fact]
    public void The_import_starts_only_after_each_difference_is_accepted() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock);
            (cluster.Import.Differences["locale:shop"], cluster.Import.Differences["access:shop:report"]) = (Locale, Access);

            Assert.Contains("add \"locale:shop\" to importFrom", await cluster.PlanTextAsync(cluster.Manifest), StringComparison.Ordinal);
            await cluster.RefusesAsync("deploy --confirm orders", Access);
            await cluster.RefusesAsync("deploy --confirm access:shop:report", Locale);
            Assert.Empty(cluster.Import.Done);

            cluster.Use(
                ImportManifest(Source.Replace("\"host\"", "\"acceptedDifferences\": [\"locale:shop\"], \"host\"", StringComparison.Ordinal))
            );
            await cluster.RefusesAsync("deploy", Access);
            await cluster.RunAsync("deploy --confirm access:shop:report");
            await cluster.SaysAsync("promote", "orders accepts writes");
        });

    [Fact]
    public void A_difference_that_appears_during_the_import_stops_the_cutover() =>
        VirtualTime.Run(static async clock =>
        {
            using InMemoryCluster cluster = await AfterAsync(clock, "deploy");
            cluster.Import.Differences["access:shop:report"] = Access;
            await cluster.FailsAsync("promote", Access);
            cluster.Import.Notices = ["Generated columns in shop differ between the servers: events."];
            await cluster.FailsAsync("promote --confirm access:shop:report", "\"generated:shop\"");
            Assert.DoesNotContain("promote", cluster.Import.Done);

            await cluster.SaysAsync("promote --confirm access:shop:report --confirm generated:shop", "orders accepts writes");
        });
}
