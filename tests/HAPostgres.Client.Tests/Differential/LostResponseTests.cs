using System.Text.RegularExpressions;

namespace HAPostgres.Client.Differential;

/// <summary>Repeats a scenario once for each response of the server, and drops that response.</summary>
/// <remarks>
/// This class runs in its own process. Npgsql keeps the metrics of disposed data sources in a static list and sorts it for every new one,
/// so each execution slows down the later ones in the same process.
/// </remarks>
public sealed partial class LostResponseTests(Bench bench) : ScenarioTests
{
    /// <summary>The two sides exchange different messages, so each client outcome is compared with all outcomes of plain Npgsql.</summary>
    [LongTheory, MemberData(nameof(Names))]
    public async Task With_each_response_lost_in_turn(string name)
    {
        Scenario scenario = Scenarios[name];
        Outcome reference = (await bench.ReferenceAsync(scenario)).Outcome;

        List<Execution> client = await LoseEachAsync(fault => bench.ClientAsync(scenario, fault));

        // An outcome that equals the reference needs no comparison with plain Npgsql.
        List<Execution> plain = client.TrueForAll(e => e.Outcome == reference)
            ? []
            : await LoseEachAsync(fault => bench.PlainAsync(scenario, fault));
        Assert.All(client, execution => AssertNotWorse(scenario, reference, plain, execution));
    }

    [Fact]
    public Task Session_state_is_not_lost_silently() => With_each_response_lost_in_turn("Session state after OpenConnection");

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

    [GeneratedRegex(@"Z\x00\x00\x00\x05[ITE]")]
    private static partial Regex Ready();
}
