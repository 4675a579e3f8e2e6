using System.Diagnostics;
using HAPostgres.Cluster;
using Microsoft.Playwright;
using Npgsql;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace HAPostgres.Browser;

/// <summary>A benchmark of the stack's status page in ten browsers. <c>build/load.sh browsers</c> runs it.</summary>
[Trait("Category", "Swarm")]
[Collection(MonitoredSwarm.Name)]
public sealed class StackPageTests(MonitoredSwarm swarm)
{
    private static readonly string[] s_hosts = MonitoredSwarm.Hosts;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static ITestOutputHelper Output => TestContext.Current.TestOutputHelper!;

    private LabCluster Cluster => new(swarm.Swarm.Lab, MonitoredSwarm.Topology);

    [Fact(Explicit = true)]
    public async Task Half_an_hour_of_writes_and_a_deployment_fire_no_alert_and_the_loss_of_a_host_is_shown()
    {
        await swarm.Ready();
        await StatusPage.BrowseAsync(async browser =>
        {
            List<string> complaints = [];
            List<(string Host, IPage Page)> visits = [];
            foreach (string host in Enumerable.Range(0, 10).Select(static n => s_hosts[n % s_hosts.Length]))
                visits.Add((host, await VisitAsync(browser, host, complaints)));
            await using MeasuringWriter writer = await MeasuringWriter.Start(swarm.Swarm.ConnectionString(6432, s_hosts));

            await Task.Delay(TimeSpan.FromMinutes(30), Cancel);
            int[] losses = await Task.WhenAll(visits.Select(static v => v.Page.EvaluateAsync<int>("window.losses")));
            Output.WriteLine($"30 min, {writer.AcknowledgedIds.Count} rows: ten browsers lost their connection {losses.Sum()} times");

            swarm.Deployed = MonitoredSwarm.Manifest.Replace("\"memory\": \"1GB\"", "\"memory\": \"1100MB\"", StringComparison.Ordinal);
            await swarm.Run("deploy", "--yes");
            await Task.Delay(TimeSpan.FromSeconds(30), Cancel);
            string[] fired = [.. await swarm.FiredAsync()];
            Output.WriteLine($"alerts of that time and of a deployment that restarts every member: [{string.Join(", ", fired)}]");

            await LoseLeadersHostAsync(visits);

            Assert.Empty(fired);
            Assert.All(losses, static n => Assert.Equal(0, n));
            Assert.Empty(complaints);
            // Still the page that was loaded.
            foreach ((_, IPage page) in visits)
                Assert.True(await page.EvaluateAsync<bool>("'losses' in window"));
        });
    }

    /// <summary>Pages of the other hosts show the next leader; those of the lost one say so, until it is back.</summary>
    private async Task LoseLeadersHostAsync(List<(string Host, IPage Page)> visits)
    {
        string lost = await Cluster.LeaderHost();
        string[] left = [.. s_hosts.Where(h => h != lost)];
        foreach ((_, IPage page) in visits)
        {
            await Expect(page.Locator("#lost")).ToBeEmptyAsync();
            await Expect(page.Locator("#summary")).ToContainTextAsync($"patroni-{lost} is the leader");
        }

        await swarm.Swarm.Lab.Cut(lost);
        var clock = Stopwatch.StartNew();
        string leads = $"/patroni-({string.Join('|', left)}) is the leader/.test(document.getElementById('summary').textContent)";
        Task<double[]> shown = SecondsAsync(visits.Where(v => v.Host != lost), leads);
        Task<double[]> noticed = SecondsAsync(visits.Where(v => v.Host == lost), "document.getElementById('lost').textContent");
        await LabCluster.Until(() => TakesClientsAsync(left[0]), "no other member takes clients");
        double serves = clock.Elapsed.TotalSeconds;
        Output.WriteLine(
            $"the leader's host is cut off: the next one takes clients after {serves:0.0} s, and is shown after {Range(await shown)}; "
                + $"pages of the lost host say so after {Range(await noticed)}"
        );

        await swarm.Swarm.Lab.Heal(lost);
        clock.Restart();
        double[] back = await SecondsAsync(visits.Where(v => v.Host == lost), $"!document.getElementById('lost').textContent && {leads}");
        Output.WriteLine($"they show the leader {Range(back)} after their host is back");

        Task<double[]> SecondsAsync(IEnumerable<(string Host, IPage Page)> pages, string condition) =>
            Task.WhenAll(
                pages.Select(async visit =>
                {
                    await UntilAsync(visit.Page, condition);
                    return clock.Elapsed.TotalSeconds;
                })
            );

        static string Range(double[] seconds) => $"{seconds.Min():0.0} to {seconds.Max():0.0} s";
    }

    /// <summary>Playwright's own way needs eval, which the page forbids.</summary>
    private static async Task UntilAsync(IPage page, string condition) =>
        await page.EvaluateAsync($"async () => {{ while (!({condition})) await new Promise(next => setTimeout(next, 100)); }}")
            .WaitAsync(TimeSpan.FromMinutes(4), Cancel);

    private async Task<bool> TakesClientsAsync(string host)
    {
        await using NpgsqlConnection connection = new(swarm.Swarm.ConnectionString(5000, host) + ";Timeout=1");
        try
        {
            await connection.OpenAsync(Cancel);
            return true;
        }
        catch (Exception e) when (e is NpgsqlException or TimeoutException)
        {
            return false;
        }
    }

    private async Task<IPage> VisitAsync(IBrowser browser, string host, List<string> complaints)
    {
        HAProxyTopology proxy = MonitoredSwarm.Topology.HAProxy;
        IPage page = await browser.NewPageAsync(
            new()
            {
                // The cluster's own authority.
                IgnoreHTTPSErrors = true,
                HttpCredentials = new() { Username = proxy.StatsUser, Password = LabCluster.Variable("HAPROXY_STATS_PASSWORD") },
            }
        );
        page.PageError += (_, error) => complaints.Add(error);
        await page.GotoAsync($"https://{swarm.Swarm.Lab.AddressOf(host)}:{proxy.StatsPort}/status/");
        await Expect(page.Locator("#findings summary")).ToContainTextAsync("as of");
        await UntilAsync(page, "document.getElementById('drawing').naturalWidth > 0");
        await page.EvaluateAsync(
            """
            () => {
              window.losses = 0;
              const lost = document.getElementById('lost');
              new MutationObserver(() => { if (lost.textContent) window.losses++; }).observe(lost, { childList: true });
            }
            """
        );
        return page;
    }
}
