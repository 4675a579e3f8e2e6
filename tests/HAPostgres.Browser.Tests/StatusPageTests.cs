using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace HAPostgres.Browser;

/// <summary>What a person sees and can do on the status page.</summary>
public class StatusPageTests
{
    [Fact]
    public void A_failover_appears_without_a_reload() =>
        StatusPage.Open(static async status =>
        {
            IPage page = await status.VisitAsync();
            await Expect(page.Locator("#summary")).ToContainTextAsync("patroni-a is the leader");
            string? before = await page.Locator("#drawing").GetAttributeAsync("src");
            await page.EvaluateAsync("window.loaded = 'once'");
            status.Cluster.Swarm.SetState("a", "down");
            await Expect(page.Locator("#summary")).ToContainTextAsync("patroni-b is the leader");
            await Expect(page.Locator("#events")).ToContainTextAsync("leader on timeline 2");
            await Expect(page.Locator("#drawing")).Not.ToHaveAttributeAsync("src", before!);
            Assert.Equal("once", await page.EvaluateAsync<string>("window.loaded"));
            await ShootAsync(page, "failover", whole: false);
        });

    [Fact]
    public void Members_that_cannot_be_seen_keep_their_rows_with_a_mark() =>
        StatusPage.Open(static async status =>
        {
            IPage page = await status.VisitAsync();
            status.Cluster.Patroni.Silent.UnionWith(["patroni-a", "patroni-b", "patroni-c"]);
            await Expect(page.Locator("#summary")).ToContainTextAsync("leader is unknown");
            ILocator members = page.Locator("details", new() { Has = page.GetByRole(AriaRole.Heading, new() { Name = "PostgreSQL" }) });
            await Expect(members.Locator(".mark")).ToContainTextAsync("Not updated since");
            await Expect(members.Locator("tbody tr")).ToHaveCountAsync(3);
        });

    [Fact]
    public void The_loss_of_the_program_is_shown_and_its_return_found() =>
        StatusPage.Open(static async status =>
        {
            // A second program: the first one's end would end the test.
            int port = TestPorts.Reserve();
            StatusPage other = status.At(port);
            IPage? page = null;
            await other.ServeAsync(async () => page = await other.VisitAsync());
            await Expect(page!.Locator("#lost")).ToContainTextAsync("Reconnecting");
            await other.ServeAsync(async () => await Expect(page.Locator("#lost")).ToBeEmptyAsync());
        });

    [Fact]
    public void Every_part_opens_by_keyboard_in_the_order_of_the_page() =>
        StatusPage.Open(static async status =>
        {
            IPage page = await status.VisitAsync();
            string[] parts = [.. (await page.Locator("details:not([hidden]) h2").AllInnerTextsAsync())];
            Assert.True(parts.Length > 8);
            foreach (string part in parts)
            {
                await page.Keyboard.PressAsync("Tab");
                Assert.StartsWith(part, await page.EvaluateAsync<string>("document.activeElement.innerText"), StringComparison.Ordinal);
                bool open = await page.EvaluateAsync<bool>("document.activeElement.parentElement.open");
                await page.Keyboard.PressAsync("Enter");
                Assert.NotEqual(open, await page.EvaluateAsync<bool>("document.activeElement.parentElement.open"));
            }
        });

    [Theory]
    [InlineData(360, ColorScheme.Light)]
    [InlineData(768, ColorScheme.Dark)]
    [InlineData(1280, ColorScheme.Light)]
    [InlineData(1280, ColorScheme.Dark)]
    public void Every_width_and_scheme_is_readable_for_all(int width, ColorScheme scheme) =>
        StatusPage.Open(async status =>
        {
            IPage page = await status.VisitAsync(width, scheme);
            await ShootAsync(page, $"status-{width}-{scheme}");
            await page.EvaluateAsync("for (const part of document.querySelectorAll('details')) part.open = true");
            await ShootAsync(page, $"status-{width}-{scheme}-open");
            Assert.InRange(await page.EvaluateAsync<int>("document.documentElement.scrollWidth"), 0, width);
            var found = await page.RunAxe();
            Assert.True(
                found.Violations.Length == 0,
                string.Join('\n', found.Violations.Select(static v => $"{v.Id}: {v.Help}: {v.Nodes[0].Html}"))
            );
        });

    [Fact]
    public void What_an_engine_says_is_shown_as_text() =>
        StatusPage.Open(static async status =>
        {
            const string Markup = "<img src=x onerror=alert(1)>";
            IPage page = await status.VisitAsync();
            status.Cluster.Swarm.FailureOf = static (spec, _) => spec.Name == "orders_patroni-c" ? Markup : null;
            status.Cluster.Swarm.SetState("c", "down");
            status.Cluster.Swarm.SetState("c", "ready");
            await Expect(page.Locator("#events")).ToContainTextAsync(Markup);
            await Expect(page.Locator("img")).ToHaveCountAsync(1);
        });

    /// <summary>Names of hosts as long as the manifest takes them, in the fonts that a reader may have.</summary>
    [Fact]
    public Task No_text_of_the_drawing_leaves_its_box() =>
        StatusPage.BrowseAsync(static async browser =>
        {
            string manifest =
                $$"""{ "name": "orders", "hosts": ["{{new string('w', 63)}}", "db-server-of-the-second-room.example.internal", "c"] }""";
            ClusterTopology topology = ManifestCompiler.Compile(new ManifestFile("cluster.hapg.json", manifest)).Topology!;
            IPage page = await browser.NewPageAsync();
            foreach (string font in (string[])["DejaVu Sans", "DejaVu Sans Mono", "Liberation Serif"])
            foreach (bool stacked in (bool[])[false, true])
            {
                string drawing = TopologyDrawing.Render(topology, DrawnState.Planned(topology), stacked);
                await page.SetContentAsync(drawing.Replace("system-ui", font, StringComparison.Ordinal));
                await ShootAsync(page, $"drawing-{font}-{stacked}");
                string outside = await page.EvaluateAsync<string>(
                    """
                    [...document.querySelectorAll('g')].filter(g => g.querySelector('rect')).flatMap(g => {
                      const box = g.querySelector('rect').getBBox();
                      return [...g.querySelectorAll('text')].filter(t => {
                        const text = t.getBBox();
                        return text.x < box.x || text.x + text.width > box.x + box.width || text.y + text.height > box.y + box.height;
                      }).map(t => t.textContent);
                    }).join('\n')
                    """
                );
                Assert.Equal("", outside);
            }
        });

    private static async Task ShootAsync(IPage page, string name, bool whole = true) =>
        await page.ScreenshotAsync(new() { Path = Path.Combine(AppContext.BaseDirectory, "screenshots", $"{name}.png"), FullPage = whole });
}
