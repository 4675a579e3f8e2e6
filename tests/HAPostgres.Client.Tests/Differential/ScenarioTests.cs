using Npgsql;

namespace HAPostgres.Client.Differential;

/// <summary>The scenarios, and the rules for comparing the client's outcome with that of plain Npgsql and EF Core.</summary>
[Trait("Category", "LocalServer")]
public abstract class ScenarioTests
{
    private protected static Dictionary<string, Scenario> Scenarios { get; } =
        new[] { ConnectionScenarios.All, UnitScenarios.All, ContextScenarios.All, ContextTransactionScenarios.All, RetryScenarios.All }
            .SelectMany(static all => all)
            .ToDictionary(static s => s.Name);

    public static TheoryData<string> Names => [.. Scenarios.Keys];

    private protected static void AssertNotWorse(Scenario scenario, Outcome reference, List<Execution> plain, Execution client)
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

    private protected static bool IsRejected(Scenario scenario, Execution client) =>
        scenario.Instead is not null
        && client is { Exception: InvalidOperationException or PostgresException { SqlState: "25P02" }, Outcome.Rows: Bench.InitialRows }
        && client.Exception.Message.Contains(scenario.Instead, StringComparison.Ordinal);
}
