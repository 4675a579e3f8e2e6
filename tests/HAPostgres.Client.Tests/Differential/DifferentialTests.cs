using System.Text.RegularExpressions;

namespace HAPostgres.Client.Differential;

/// <summary>The client is never worse than plain Npgsql and EF Core.</summary>
public sealed partial class DifferentialTests(Bench bench) : ScenarioTests, IClassFixture<Bench>
{
    /// <summary>All scenarios in the long tests, otherwise a sample.</summary>
    public static TheoryData<string> Sample =>
        [.. LongTests.Sample(Enumerable.Range(0, Scenarios.Count), 10).Select(Scenarios.Keys.ElementAt)];

    [Theory, MemberData(nameof(Names))]
    public async Task Without_a_fault(string name)
    {
        Scenario scenario = Scenarios[name];
        Execution plain = await bench.ReferenceAsync(scenario);
        Assert.True(plain.Outcome.Error == scenario.Throws, $"The scenario is wrong. Plain: {plain}");

        Execution client = await bench.ClientAsync(scenario, new());

        bool same = client.Outcome == plain.Outcome && client.Runs == plain.Runs;
        Assert.True(
            scenario.Instead is null ? same : IsRejected(scenario, client) && client.Runs <= 1,
            $"Plain: {plain}\nClient: {client}"
        );
    }

    /// <summary>A new data source tries the first host first.</summary>
    [Theory, MemberData(nameof(Sample))]
    public Task With_one_host_down(string name) => CompareAsync(Scenarios[name], new(Down: 0));

    [Theory, MemberData(nameof(Sample))]
    public Task With_a_lost_commit_response(string name) => CompareAsync(Scenarios[name], new(LosesResponse: Committed().IsMatch));

    [LongTheory, MemberData(nameof(Names))]
    public Task With_broken_connections_in_the_pool(string name) => CompareAsync(Scenarios[name], new(BreaksPool: true));

    public static TheoryData<string> Retries => [.. RetryScenarios.All.Select(static s => s.Name)];

    [Theory, MemberData(nameof(Retries))]
    public async Task With_a_lost_insert_the_work_is_retried_or_the_error_says_why_not(string name)
    {
        Scenario scenario = Scenarios[name];
        Fault fault = new(LosesResponse: static sent => sent.Contains("INSERT 0", StringComparison.Ordinal));

        Execution client = await bench.ClientAsync(scenario, fault);

        AssertNotWorse(scenario, (await bench.ReferenceAsync(scenario)).Outcome, [await bench.PlainAsync(scenario, fault)], client);
        if (scenario.Refusal is { } reason)
            Assert.Contains($"{reason}. Use IDbContextFactory<TContext>.RunAsync", client.Exception?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task Migrate_creates_the_database_while_a_host_is_down() => With_one_host_down("Migrate after EnsureDeleted");

    private async Task CompareAsync(Scenario scenario, Fault fault) =>
        AssertNotWorse(
            scenario,
            (await bench.ReferenceAsync(scenario)).Outcome,
            [await bench.PlainAsync(scenario, fault)],
            await bench.ClientAsync(scenario, fault)
        );

    /// <summary>The response that confirms a write: the response to its COMMIT, or to the statement if there is no transaction.</summary>
    [GeneratedRegex(@"(INSERT 0|UPDATE|DELETE|COPY) \d+\x00(.*COMMIT\x00)?" + Relay.Idle + @"\z", RegexOptions.Singleline)]
    private static partial Regex Committed();
}
