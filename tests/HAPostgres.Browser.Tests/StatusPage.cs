using HAPostgres.InMemory;
using HAPostgres.Runtime.Cluster;
using HAPostgres.Runtime.Commands;
using HAPostgres.Runtime.Tests;
using Microsoft.Playwright;
using Xunit;

namespace HAPostgres.Browser;

/// <summary>The status page of a swarm in memory, served as the command does it, in the Chromium of this machine.</summary>
internal sealed class StatusPage(InMemoryCluster cluster, IBrowser browser, CommandContext context, int port)
{
    public InMemoryCluster Cluster { get; } = cluster;

    public string Address { get; } = $"http://localhost:{port}/";

    /// <summary>What the browser complained of, on any page.</summary>
    public List<string> Complaints { get; } = [];

    public static void Open(Func<StatusPage, Task> look) =>
        VirtualTime.Run(async clock =>
        {
            using InMemoryCluster cluster = await InMemoryRun.UpAsync(clock, InMemoryRun.Manifest, "a", "b", "c");
            using CommandContext context = cluster.Open(InMemoryRun.Manifest);
            clock.KeepPace();
            await BrowseAsync(async browser =>
            {
                StatusPage page = new(cluster, browser, context, TestPorts.Reserve());
                await page.ServeAsync(() => look(page));
                Assert.Empty(page.Complaints);
            });
        });

    /// <summary>Starts the Chromium of this machine; without one the test is skipped.</summary>
    public static async Task BrowseAsync(Func<IBrowser, Task> look)
    {
        string? chromium = Find("chromium") ?? Find("chromium-browser") ?? Find("google-chrome");
        Assert.SkipUnless(chromium is not null, "no chromium on the PATH; Debian's package has that name");
        Assertions.SetDefaultExpectTimeout(120_000); // No verdict on the machine: a busy one takes its time.
        using IPlaywright playwright = await Playwright.CreateAsync();
        await using IBrowser browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium, Timeout = 120_000 });
        await look(browser);
    }

    /// <summary>The same cluster's page, served by another program.</summary>
    public StatusPage At(int another) => new(Cluster, browser, context, another);

    /// <summary>Serves the page while something is done; then the program ends.</summary>
    public async Task ServeAsync(Func<Task> work)
    {
        using CancellationTokenSource ctrlC = new();
        Task serving = ServeCommand.RunAsync(context, port, ctrlC.Token);
        try
        {
            await work();
        }
        finally
        {
            await ctrlC.CancelAsync();
            await serving;
        }
    }

    /// <summary>Opens the page, and waits until every part was read.</summary>
    public async Task<IPage> VisitAsync(int width = 1280, ColorScheme scheme = ColorScheme.Light)
    {
        IPage page = await browser.NewPageAsync(
            new()
            {
                ViewportSize = new() { Width = width, Height = 900 },
                ColorScheme = scheme,
                ReducedMotion = ReducedMotion.Reduce,
            }
        );
        page.PageError += (_, error) => Complaints.Add(error);
        page.Console += (_, line) =>
        {
            // What a lost connection looks like is a test of its own.
            if (line.Type == "error" && !line.Text.Contains("net::ERR_", StringComparison.Ordinal))
                Complaints.Add(line.Text);
        };
        await page.GotoAsync(Address);
        await Assertions.Expect(page.Locator("#findings summary")).ToContainTextAsync("as of");
        return page;
    }

    private static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(d => Path.Combine(d, program))
            .FirstOrDefault(File.Exists);
}
