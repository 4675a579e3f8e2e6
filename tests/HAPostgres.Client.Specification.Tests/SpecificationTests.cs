namespace HAPostgres.Client.Specification;

/// <summary>Entity Framework's specification suites give the same results with UseHAPostgres as with UseNpgsql.</summary>
public sealed class SpecificationTests(Runs runs) : IClassFixture<Runs>
{
    /// <summary>
    /// Each suite with the number of its cases that pass with UseNpgsql. The others are skipped by Entity Framework, or expect something
    /// that PostgreSQL or Npgsql does not do; their exceptions are compared.
    /// </summary>
    private static readonly Dictionary<string, int> s_suites = new()
    {
        ["Transaction"] = 105,
        ["TransactionOnOwnConnections"] = 77,
        ["TransactionInterception"] = 36,
        ["TransactionInterceptionOnOwnConnections"] = 26,
        ["CommandInterception"] = 130,
        ["ConnectionInterception"] = 10,
        ["SaveChangesInterception"] = 56,
        ["QueryExpressionInterception"] = 8,
        ["MaterializationInterception"] = 28,
        ["OptimisticConcurrency"] = 45,
        ["ConcurrencyDetectorEnabled"] = 18,
        ["ConcurrencyDetectorDisabled"] = 18,
    };

    private static readonly string[] s_controls = ["ControlOnOwnConnections", "ControlOnSharedConnection"];

    public static TheoryData<string> Suites => [.. s_suites.Keys];

    [LongTheory]
    [MemberData(nameof(Suites))]
    public Task A_suite_has_the_same_results_except_for_the_deliberate_differences(string suite) => CompareAsync(suite, Mode.UseHAPostgres);

    [LongFact]
    public Task The_client_is_in_effect_only_with_UseHAPostgres() => CheckControlsAsync(Mode.UseHAPostgres);

    [LongFact]
    public async Task The_results_do_not_depend_on_the_services_that_UseHAPostgres_registers()
    {
        await CheckControlsAsync(Mode.UseHAPostgresWithoutServices);
        foreach (string suite in s_suites.Keys)
            await CompareAsync(suite, Mode.UseHAPostgresWithoutServices);
    }

    [LongFact]
    public async Task The_lists_match_the_suites_and_tests_that_ran()
    {
        Result[] run = [.. (await Task.WhenAll(runs.OfAsync(Mode.UseNpgsql), runs.OfAsync(Mode.UseHAPostgres))).SelectMany(static r => r)];

        Assert.Equal(s_suites.Keys.Concat(s_controls).Order(), run.Select(static r => r.Suite).Distinct().Order());
        Assert.Empty(Difference.Deliberate.SelectMany(static d => d.Methods).Except(run.Select(Difference.MethodOf)));
    }

    private async Task CompareAsync(string suite, Mode mode)
    {
        (Result[] plain, Result[] client) = await runs.OfSuiteAsync(suite, mode);

        // A broken fixture fails all tests in both runs, which the comparison would accept.
        Result[] others = [.. plain.Where(static r => r.Outcome != Result.Passed)];
        Assert.True(
            plain.Length - others.Length >= s_suites[suite],
            $"Fewer than {s_suites[suite]} cases of {suite} passed with UseNpgsql. These did not:\n{string.Join<Result>('\n', others)}"
        );
        Assert.Equal(plain.Select(static r => r.Test), client.Select(static r => r.Test));
        string[] problems = [.. plain.Zip(client, Difference.Check).OfType<string>()];
        Assert.True(problems.Length == 0, $"{problems.Length} of {plain.Length} cases of {suite}:\n{string.Join("\n\n", problems)}");
    }

    private async Task CheckControlsAsync(Mode mode)
    {
        foreach (string suite in s_controls)
        {
            (Result[] plain, Result[] client) = await runs.OfSuiteAsync(suite, mode);

            Assert.Collection(
                plain,
                static commit => Assert.Contains("\"hapostgres.outcome\" does not exist", commit.Outcome),
                static query => Assert.Contains("40001", query.Outcome)
            );
            Assert.Equal([Result.Passed, Result.Passed], client.Select(static r => r.Outcome));
        }
    }
}
