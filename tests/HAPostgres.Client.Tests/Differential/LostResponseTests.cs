using System.Text.RegularExpressions;

namespace HAPostgres.Client.Differential;

/// <summary>Repeats a scenario once for each response of the server, and drops that response.</summary>
/// <remarks>
/// This class runs in its own process. Npgsql keeps the metrics of disposed data sources in a static list and sorts it for every new one,
/// so each execution slows down the later ones in the same process.
/// </remarks>
public sealed partial class LostResponseTests(LostResponseTests.Benches benches) : ScenarioTests, IClassFixture<LostResponseTests.Benches>
{
    /// <summary>The two sides exchange different messages, so each client outcome is compared with all outcomes of plain Npgsql.</summary>
    [LongTheory, MemberData(nameof(Names))]
    public async Task With_each_response_lost_in_turn(string name)
    {
        Scenario scenario = Scenarios[name];
        Outcome reference = (await benches.All[0].ReferenceAsync(scenario)).Outcome;

        List<Execution> client = await LoseEachAsync((bench, fault) => bench.ClientAsync(scenario, fault));

        // An outcome that equals the reference needs no comparison with plain Npgsql.
        List<Execution> plain = client.TrueForAll(e => e.Outcome == reference)
            ? []
            : await LoseEachAsync((bench, fault) => bench.PlainAsync(scenario, fault));
        Assert.All(client, execution => AssertNotWorse(scenario, reference, plain, execution));
    }

    [Fact]
    public Task Session_state_is_not_lost_silently() => With_each_response_lost_in_turn("Session state after OpenConnection");

    private async Task<List<Execution>> LoseEachAsync(Func<Bench, Fault, Task<Execution>> execute)
    {
        int response = 0;
        List<Execution>[] executions = await Task.WhenAll(
            benches.All.Select(bench => LoseNextAsync(() => Interlocked.Increment(ref response), fault => execute(bench, fault)))
        );
        return [.. executions.SelectMany(static e => e)];
    }

    /// <summary>Drops the response with the next number, until an execution ends before that response.</summary>
    private static async Task<List<Execution>> LoseNextAsync(Func<int> next, Func<Fault, Task<Execution>> execute)
    {
        List<Execution> executions = [];
        for (int remaining = 0; remaining <= 0; )
        {
            remaining = next();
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

    [GeneratedRegex(@"Z\x00\x00\x00\x05[ITE]")]
    private static partial Regex Ready();

    /// <summary>An execution mostly waits for retries and timeouts, so the long tests run several concurrently.</summary>
    public sealed class Benches : IDisposable
    {
        internal Bench[] All { get; } = [.. Enumerable.Range(0, LongTests.Wanted ? 4 : 1).Select(static _ => new Bench())];

        public void Dispose() => Array.ForEach(All, static bench => bench.Dispose());
    }
}
