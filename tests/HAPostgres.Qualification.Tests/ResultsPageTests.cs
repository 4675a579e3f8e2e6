namespace HAPostgres.Qualification;

public sealed class ResultsPageTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    [Fact]
    public void A_rerun_replaces_only_its_own_result()
    {
        ResultsPage page = Page("First", "Runtime.Swarm Bucket*", "Third");
        page.Record("First", passed: false, "aaa", 5, "");
        page.Record("Runtime.Swarm Bucket*", passed: false, "aaa", 6, "a | b\nc");

        page.Record("First", passed: true, "bbb", 7, "");

        string text = File.ReadAllText(_path);
        Assert.Contains("1 passed, 1 failed, 1 not run", text, StringComparison.Ordinal);
        Assert.Matches(@"`First` \| Passed \| bbb \| \d{4}-\d\d-\d\d \| 7 \|", text);
        Assert.Matches(@"Bucket\*` \| Failed \| aaa \| \S+ \| 6 \| a \\\| b c \|\n", text);
    }

    [Fact]
    public void A_renamed_test_has_no_result()
    {
        Page("Old").Record("Old", passed: true, "aaa", 5, "");

        Assert.Contains("0 passed, 0 failed, 1 not run", Page("New").Render(), StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => Page("New").Record("Old", passed: true, "aaa", 5, ""));
    }

    [Fact]
    public void Concurrent_parts_lose_no_result()
    {
        string[] tests = [.. Enumerable.Range(0, 40).Select(static i => $"Test{i}")];

        Parallel.ForEach(tests, test => Page(tests).Record(test, passed: true, "aaa", 1, ""));

        Assert.Contains("40 passed, 0 failed, 0 not run", File.ReadAllText(_path), StringComparison.Ordinal);
    }

    /// <summary>Set HAPOSTGRES_UPDATE_SNAPSHOTS=1 to add and remove rows.</summary>
    [Fact]
    public void The_published_page_lists_exactly_the_long_tests()
    {
        ResultsPage page = ResultsPage.Published;
        if (Environment.GetEnvironmentVariable("HAPOSTGRES_UPDATE_SNAPSHOTS") == "1")
            File.WriteAllText(page.Location, page.Render());

        Assert.Equal(page.Render(), File.ReadAllText(page.Location));
    }

    public void Dispose() => File.Delete(_path);

    private ResultsPage Page(params string[] tests) => new(_path, [.. tests.Select(static t => ("part", t))]);
}
