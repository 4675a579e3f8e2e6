using Microsoft.EntityFrameworkCore;

namespace HAPostgres.Client.Differential.Migrating;

/// <summary>Disturbs each statement of mixed migrations with a seeder.</summary>
[Trait("Category", "LocalServer")]
public sealed class EveryStatementTests(Servers servers) : IClassFixture<Servers>
{
    private static readonly string[][] s_mixed =
    [
        ["INSERT INTO t1 VALUES (1)"],
        [
            "ALTER TABLE t2 ADD a int",
            "!CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS i ON t3 (n)",
            "!DO $$ BEGIN INSERT INTO t4 VALUES (1); COMMIT; INSERT INTO t5 VALUES (1); END $$",
            "INSERT INTO t6 VALUES (1)",
        ],
        ["ALTER TABLE t7 ADD a int"],
    ];

    /// <summary>The scripts have effects that a repetition or a new session would change.</summary>
    private static readonly Dictionary<string, (string[][] Script, Action<Scripted>? Work)> s_styles = new()
    {
        ["mixed"] = (s_mixed, null),
        ["in a strategy"] = (s_mixed, static c => c.Database.CreateExecutionStrategy().Execute(c.Database.Migrate)),
        ["explicit commit"] = (
            [
                ["INSERT INTO t1 VALUES (1); COMMIT; BEGIN", "INSERT INTO t2 VALUES (1)"],
            ],
            null
        ),
        ["session of a migration"] = (
            [
                ["SET search_path = tenant, public"],
                ["CREATE TABLE made ()"],
            ],
            null
        ),
        ["session of the application"] = (
            [
                ["CREATE TABLE one ()"],
                ["CREATE TABLE two ()"],
            ],
            static c =>
            {
                c.Database.OpenConnection();
                c.Database.ExecuteSqlRaw("SET search_path = tenant, public");
                c.Database.Migrate();
            }
        ),
    };

    [Theory]
    [InlineData("mixed", 1), InlineData("session of the application", 1)]
    [LongData("mixed", 2), LongData("in a strategy", 1), LongData("explicit commit", 1), LongData("session of a migration", 1)]
    public async Task With_each_response_lost_the_result_is_right_or_one_that_plain_EF_Core_also_leaves(string style, int instances)
    {
        var plain = await LoseEachAsync(isClient: false);
        var client = await LoseEachAsync(isClient: true);

        Assert.Null(plain[^1].Error);
        Assert.Null(client[^1].Error);
        Assert.All(client.Where(static r => r.Error is null), r => Assert.Equal(plain[^1].State, r.State));
        Assert.Empty(
            client.Where(r => !plain.Exists(p => p.State == r.State)).Select(static r => $"{r.State}: {r.Error}").Take(1).ToList()
        );
        TestContext.Current.TestOutputHelper!.WriteLine($"{client.Count(static r => r.Error is null)} of {client.Count} completed");

        // The last execution is undisturbed. A second instance starts at the moment of the fault.
        async Task<List<(string State, Exception? Error)>> LoseEachAsync(bool isClient)
        {
            using Trial trial = new(servers, isClient, s_styles[style].Script, settings: "Pooling=false") { Seeds = true };
            List<(string, Exception?)> results = [];
            // The first run also loads the types, which would shift the numbers of the responses.
            Assert.Null(await trial.MigrateAsync(s_styles[style].Work));
            do
            {
                trial.Reset();
                trial.Fault = (_, number) => number > results.Count;
                Task<Exception?> first = trial.MigrateAsync(s_styles[style].Work);
                await Task.WhenAny(first, trial.Lost.Task);
                Exception? second = instances > 1 && trial.Lost.Task.IsCompleted ? await trial.MigrateAsync() : null;
                Exception? error = await first ?? second;
                results.Add((await trial.StateAsync(), error));
            } while (trial.Lost.Task.IsCompleted);
            return results;
        }
    }

    /// <summary>The error and the end of its response arrive separately in only some of the rounds.</summary>
    [Fact]
    public async Task A_missing_history_table_does_not_hide_a_lost_session()
    {
        var style = s_styles["session of the application"];
        using Trial trial = new(servers, true, style.Script, settings: "Pooling=false");
        for (int round = 0; round < 20; round++)
        {
            trial.Reset();
            trial.Fault = static (sent, _) =>
                sent.Contains("42P01", StringComparison.Ordinal) && sent.EndsWith(Relay.Idle, StringComparison.Ordinal);

            Exception? error = await trial.MigrateAsync(style.Work);

            TestContext.Current.TestOutputHelper!.WriteLine($"round {round}: {error?.Message}");
            Assert.Equal(trial.Lost.Task.IsCompleted, error is not null);
        }
    }

    /// <summary>As with plain EF Core, a second instance can fail in a mixed migration, which releases the history lock.</summary>
    [Theory, InlineData(1), LongData(2)]
    public async Task With_each_table_locked_the_migration_completes(int instances)
    {
        string? reference = null;
        foreach (bool isClient in (bool[])[false, true])
        {
            using Trial trial = new(servers, isClient, s_mixed) { Seeds = true };
            foreach (string table in (string[])["t1", "t2", "t3", "t4", "t5", "t6", "t7", "roles", "admins"])
            {
                trial.Reset();

                Exception?[] errors = await trial.BlockAsync(table, () =>
                    Task.WhenAll(Enumerable.Range(0, instances).Select(_ => trial.MigrateAsync()))
                );

                Assert.True(errors.Contains(null), $"{table}: {errors[0]}");
                Assert.Equal(reference ??= await trial.StateAsync(), await trial.StateAsync());
            }
        }
    }
}
