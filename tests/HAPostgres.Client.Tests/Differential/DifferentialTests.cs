using System.Text.RegularExpressions;
using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>The client is never worse than plain Npgsql and EF Core.</summary>
[Trait("Category", "LocalServer")]
public sealed partial class DifferentialTests(Bench bench) : IClassFixture<Bench>
{
    private static readonly Dictionary<string, Scenario> s_scenarios = new[]
    {
        ConnectionScenarios.All,
        UnitScenarios.All,
        ContextScenarios.All,
        ContextTransactionScenarios.All,
    }
        .SelectMany(static all => all)
        .ToDictionary(static s => s.Name);

    public static TheoryData<string> Names => [.. s_scenarios.Keys];

    /// <summary>All scenarios in the long tests, otherwise a sample.</summary>
    public static TheoryData<string> Sample =>
        [.. LongTests.Sample(Enumerable.Range(0, s_scenarios.Count), 10).Select(s_scenarios.Keys.ElementAt)];

    [Theory, MemberData(nameof(Names))]
    public async Task Without_a_fault(string name)
    {
        Scenario scenario = s_scenarios[name];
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
    public Task With_one_host_down(string name) => CompareAsync(s_scenarios[name], new(Down: 0));

    [Theory, MemberData(nameof(Sample))]
    public Task With_a_lost_commit_response(string name) => CompareAsync(s_scenarios[name], new(LosesResponse: Committed().IsMatch));

    [LongTheory, MemberData(nameof(Names))]
    public Task With_broken_connections_in_the_pool(string name) => CompareAsync(s_scenarios[name], new(BreaksPool: true));

    /// <summary>The two sides exchange different messages, so each client outcome is compared with all outcomes of plain Npgsql.</summary>
    [LongTheory, MemberData(nameof(Names))]
    public async Task With_each_response_lost_in_turn(string name)
    {
        Scenario scenario = s_scenarios[name];
        Outcome reference = (await bench.ReferenceAsync(scenario)).Outcome;
        List<Execution> plain = await LoseEachAsync(fault => bench.PlainAsync(scenario, fault));

        List<Execution> client = await LoseEachAsync(fault => bench.ClientAsync(scenario, fault));

        Assert.All(client, execution => AssertNotWorse(scenario, reference, plain, execution));
    }

    [Fact]
    public Task Session_state_is_not_lost_silently() => With_each_response_lost_in_turn("Session state after OpenConnection");

    [Fact]
    public Task Migrate_creates_the_database_while_a_host_is_down() => With_one_host_down("Migrate after EnsureDeleted");

    private static async Task<List<Execution>> LoseEachAsync(Func<Fault, Task<Execution>> execute)
    {
        List<Execution> executions = [];
        for (int remaining = 0; remaining <= 0; )
        {
            remaining = executions.Count + 1;
            string previous = "";
            // One packet can contain several responses, so the responses are counted instead of the calls.
            bool Loses(string sent)
            {
                string before = Interlocked.Exchange(ref previous, sent);
                bool continues =
                    !before.EndsWith(Relay.Idle, StringComparison.Ordinal) && sent.StartsWith(before, StringComparison.Ordinal);
                return Interlocked.Add(ref remaining, -Ready().Count(continues ? sent[before.Length..] : sent)) <= 0;
            }
            executions.Add(await execute(new(LosesResponse: Loses)));
        }
        return executions;
    }

    private async Task CompareAsync(Scenario scenario, Fault fault) =>
        AssertNotWorse(
            scenario,
            (await bench.ReferenceAsync(scenario)).Outcome,
            [await bench.PlainAsync(scenario, fault)],
            await bench.ClientAsync(scenario, fault)
        );

    private static void AssertNotWorse(Scenario scenario, Outcome reference, List<Execution> plain, Execution client)
    {
        Outcome outcome = client.Outcome;
        if (outcome == reference || IsRejected(scenario, client))
            return;
        string outcomes = string.Join("\n  ", plain.Select(static p => p.Outcome).Distinct());
        string all = $"\nWithout a fault: {reference}\nPlain: {outcomes}\nClient: {client}";
        Assert.False(scenario.Survives, $"The client did not survive the fault.{all}");
        Assert.False(plain.TrueForAll(p => p.Outcome == reference), $"Only plain Npgsql survived the fault.{all}");
        if (outcome.Error is null)
            Assert.True(plain.Exists(p => p.Outcome == outcome), $"The client reported success with a wrong result or wrong rows.{all}");
        else if (outcome.Rows != Bench.InitialRows)
            Assert.True(plain.Exists(p => p.Outcome.Error is not null && p.Outcome.Rows == outcome.Rows), $"The failure left rows.{all}");
    }

    private static bool IsRejected(Scenario scenario, Execution client) =>
        scenario.Instead is not null
        && client is { Exception: InvalidOperationException or PostgresException { SqlState: "25P02" }, Outcome.Rows: Bench.InitialRows }
        && client.Exception.Message.Contains(scenario.Instead, StringComparison.Ordinal);

    /// <summary>The response that confirms a write: the response to its COMMIT, or to the statement if there is no transaction.</summary>
    [GeneratedRegex(@"(INSERT 0|UPDATE|DELETE|COPY) \d+\x00(.*COMMIT\x00)?" + Relay.Idle + @"\z", RegexOptions.Singleline)]
    private static partial Regex Committed();

    [GeneratedRegex(@"Z\x00\x00\x00\x05[ITE]")]
    private static partial Regex Ready();
}
