using System.Text.Json;

namespace HAPostgres.Qualification;

public sealed class RunnerTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hapostgres-results-");
    private readonly RecordingBed _bed = new();
    private readonly StringWriter _output = new();

    private JsonElement File => JsonElement.Parse(System.IO.File.ReadAllText(Path.Combine(_directory.FullName, "part.json")));

    private string LogOfFirst => System.IO.File.ReadAllText(Path.Combine(_directory.FullName, "part", "First.log"));

    private ResultsPage Page => new(Path.Combine(_directory.FullName, "results.md"), [("part", "First"), ("part", "Second")]);

    private IEnumerable<string?> Verdicts =>
        File.GetProperty("scenarios").EnumerateArray().Select(static s => s.GetProperty("result").GetString());

    [Fact]
    public async Task Scenarios_share_one_cluster_and_each_is_followed_by_the_checks()
    {
        await Run(new First(), new Second());

        Assert.Equal(["deploy checkout 17", "First", "check", "Second", "check"], _bed.Calls);
        Assert.Equal(["passed", "passed"], Verdicts);
        Assert.Equal("abc123", File.GetProperty("commit").GetString());
        Assert.Equal("26.1.5", File.GetProperty("engine").GetString());
        Assert.InRange(File.GetProperty("date").GetDateTimeOffset(), DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow);
        Assert.All(File.GetProperty("scenarios").EnumerateArray(), static s => Assert.True(s.TryGetProperty("seconds", out _)));
    }

    [Theory]
    [InlineData("deploy checkout 17")]
    [InlineData("First")]
    [InlineData("check")]
    public async Task After_a_failure_the_next_scenario_gets_a_new_cluster(string failing)
    {
        _bed.FailsOnce = failing;

        Results results = await Run(new First(), new Second());

        Assert.Equal([failing, "diagnose", "deploy checkout 17", "Second", "check"], _bed.Calls[^5..]);
        Assert.Equal(["failed", "passed"], Verdicts);
        Assert.Matches(@"`First` \| Failed \| abc123 .*\n.*`Second` \| Passed \| abc123 ", Page.Render());
        Assert.Equal("broken", results.Scenarios[0].Error);
        string log = Path.Combine(_directory.FullName, "part", "First.log");
        Assert.Contains($"  broken\n  The log is in {log}", _output.ToString(), StringComparison.Ordinal);
        Assert.Contains("details", System.IO.File.ReadAllText(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_declared_interruption_passes_and_is_logged()
    {
        _bed.Interruptions = [new(Clients.Report, DateTime.UnixEpoch, "canceled")];

        await Run(new First { Declared = Clients.Unpooled });

        Assert.Equal(["passed"], Verdicts);
        Assert.Contains("Report at 00:00:00: canceled", LogOfFirst, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_undeclared_interruption_fails_the_scenario_and_keeps_the_cluster()
    {
        _bed.Interruptions = [new(Clients.Report, DateTime.UnixEpoch, "canceled"), new(Clients.Export, DateTime.UnixEpoch, "reset")];

        Results results = await Run(new First { Declared = Clients.Report }, new Second { Declared = Clients.All });

        Assert.Equal(["failed", "passed"], Verdicts);
        Assert.Equal(["deploy checkout 17", "First", "check", "diagnose", "Second", "check"], _bed.Calls);
        Assert.EndsWith(" of Export at 00:00:00: reset", results.Scenarios[0].Error, StringComparison.Ordinal);
        Assert.Contains("Report at 00:00:00: canceled", LogOfFirst, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_diagnosis_does_not_end_the_run()
    {
        (_bed.FailsOnce, _bed.DiagnosisFails) = ("First", true);

        await Run(new First(), new Second());

        Assert.Equal(["failed", "passed"], Verdicts);
    }

    [Fact]
    public async Task A_cluster_is_replaced_only_if_a_scenario_needs_another_release_or_version()
    {
        await Run(new First(new("old", 15)), new Second(new("old", 15)), new First(), new Second(new(Version: 15)));

        Assert.Equal(
            ["deploy old 15", "deploy checkout 15"],
            _bed.Calls.Where(static c => c.StartsWith("deploy", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task The_results_file_is_current_during_the_run()
    {
        await Run(new First(), new Second());
        List<string> seen = [];
        _bed.OnRun = () => seen.Add(string.Join(' ', Verdicts));

        await Run(new First(), new Second());

        Assert.Equal(["not-run not-run", "passed not-run"], seen);
    }

    public void Dispose()
    {
        _output.Dispose();
        _directory.Delete(recursive: true);
    }

    private Task<Results> Run(params Scenario[] scenarios) =>
        new Runner(_bed, _directory.FullName, Page, _output).Run(new("part", scenarios), "abc123");

    private class First(Origin? needs = null) : Scenario
    {
        public override Origin? Needs => needs;

        public Clients Declared { get; init; }

        public override Clients MayInterrupt => Declared;

        public override Task Run(LiveCluster cluster) => throw new NotSupportedException("the test bed only records the name");
    }

    private sealed class Second(Origin? needs = null) : First(needs);

    private sealed class RecordingBed : ITestBed
    {
        public List<string> Calls { get; } = [];

        public string? FailsOnce { get; set; }

        public bool DiagnosisFails { get; set; }

        public Interruption[] Interruptions { get; set; } = [];

        public Action? OnRun { get; set; }

        public TextWriter Log { get; set; } = TextWriter.Null;

        public Origin? Deployed { get; private set; }

        public async Task<string> Deploy(Origin origin)
        {
            Assert.Null(Deployed);
            Deployed = origin;
            await Record($"deploy {origin.Commit ?? "checkout"} {origin.Version}");
            return "26.1.5";
        }

        public Task Run(Scenario scenario)
        {
            OnRun?.Invoke();
            return Record(scenario.Name);
        }

        public async Task<Interruption[]> Check()
        {
            await Record("check");
            return Interruptions;
        }

        public Task Diagnose() => DiagnosisFails ? throw new TimeoutException() : Record("diagnose");

        public Task Discard()
        {
            Deployed = null;
            return Task.CompletedTask;
        }

        private Task Record(string call)
        {
            Calls.Add(call);
            if (call != FailsOnce)
                return Task.CompletedTask;
            FailsOnce = null;
            throw new InvalidOperationException("broken\ndetails");
        }
    }
}
