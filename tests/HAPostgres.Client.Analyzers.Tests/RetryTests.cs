using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>Retries that write twice, and those that do not.</summary>
public sealed class RetryTests
{
    private const string Save = "context.Orders.Add(new()); await context.SaveChangesAsync();";

    [Theory]
    [InlineData("builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(shop.Pool, n => n.EnableRetryOnFailure()));")]
    [InlineData("builder.Services.AddDbContext<Shop>(o => { o.UseNpgsql(password, n => { n.EnableRetryOnFailure(3); }); });" + Save)]
    [InlineData("builder.Services.AddNpgsql<Shop>(password, n => n.EnableRetryOnFailure());" + Save)]
    [InlineData("new DbContextOptionsBuilder<Shop>().UseNpgsql(password, n => n.EnableRetryOnFailure());" + Save)]
    public void A_strategy_that_saves_again_is_found(string code) => Assert.Equal("HAPG9501", Assert.Single(Application.Check(code)).Id);

    [Theory]
    [InlineData("builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(password, n => n.EnableRetryOnFailure()));")]
    [InlineData("builder.Services.AddDbContext<Shop>(o => o.UseNpgsql(shop.Replicas, n => n.EnableRetryOnFailure()));")]
    public void A_context_that_only_reads_may_repeat(string code) => Assert.Empty(Application.Check(code));

    private const string Transaction =
        """await using var transaction = await (await shop.Pool.OpenConnectionAsync()).BeginTransactionAsync(); await transaction.Connection!.ExecuteAsync("INSERT INTO orders DEFAULT VALUES"); await transaction.CommitAsync();""";

    private const string Unit = """await shop.RunAsync((c, cancel) => c.ExecuteAsync("INSERT INTO orders DEFAULT VALUES"));""";

    [Theory]
    [InlineData($"while (true) try {{ {Transaction} return; }} catch {{ }}")]
    [InlineData(
        $"bool done = false; while (!done) {{ try {{ {Transaction} done = true; }} catch (Exception e) {{ Console.WriteLine(e); }} }}"
    )]
    [InlineData(
        $"foreach (int pause in new[] {{ 1, 2 }}) {{ try {{ {Transaction} break; }} catch (NpgsqlException e) when (e.IsTransient) {{ "
            + "await Task.Delay(pause); } }"
    )]
    [InlineData(
        $"for (int i = 0; i < 3; i++) {{ try {{ try {{ {Transaction} }} catch {{ Console.WriteLine(); throw; }} return; }} catch "
            + "(NpgsqlException) { } }"
    )]
    [InlineData($"for (int i = 0; i < 3; i++) {{ try {{ {Unit} return; }} catch (Exception) {{ }} }}")]
    [InlineData($"for (int i = 0; i < 3; i++) {{ try {{ {Save} return; }} catch (Exception) {{ }} }}")]
    [InlineData($"await Policy.Handle<NpgsqlException>().RetryAsync(3).ExecuteAsync(async () => {{ {Transaction} }});")]
    [InlineData(
        $"var again = Policy.Handle<Exception>().WaitAndRetryAsync(3, i => TimeSpan.Zero); await again.ExecuteAsync(async () => {{ {Unit} "
            + "});"
    )]
    [InlineData(
        "var again = new ResiliencePipelineBuilder().AddRetry(new RetryStrategyOptions()).Build(); await again.ExecuteAsync(async cancel "
            + $"=> {{ {Transaction} }});"
    )]
    public void A_transaction_that_is_run_again_after_a_lost_answer_is_found(string code) =>
        Assert.Equal("HAPG9502", Assert.Single(Application.Check(code)).Id);

    [Theory]
    // The next round has other work.
    [InlineData($"while (true) {{ try {{ {Transaction} }} catch (NpgsqlException e) {{ Console.WriteLine(e); }} }}")]
    // An error of PostgreSQL's own is an answer.
    [InlineData($"while (true) {{ try {{ {Transaction} return; }} catch (PostgresException e) when (e.SqlState == \"40001\") {{ }} }}")]
    [InlineData($"while (true) {{ try {{ {Transaction} return; }} catch (NpgsqlException e) when (e.SqlState == \"40001\") {{ }} }}")]
    [InlineData($"await Policy.Handle<PostgresException>().RetryAsync(3).ExecuteAsync(async () => {{ {Transaction} }});")]
    // The client tells what it could not find out.
    [InlineData($"while (true) {{ try {{ {Unit} return; }} catch (NpgsqlException) {{ }} }}")]
    [InlineData($"while (true) {{ try {{ {Unit} return; }} catch (CommitOutcomeUnknownException) {{ throw; }} catch (Exception) {{ }} }}")]
    // Nothing is repeated.
    [InlineData($"while (true) {{ try {{ {Transaction} return; }} catch (NpgsqlException) {{ throw; }} }}")]
    [InlineData($"while (true) {{ try {{ {Transaction} return; }} catch (NpgsqlException) {{ break; }} }}")]
    [InlineData($"try {{ {Transaction} }} catch (NpgsqlException) {{ }}")]
    [InlineData($"await Policy.TimeoutAsync(3).ExecuteAsync(async () => {{ {Transaction} }});")]
    [InlineData(
        $"await new ResiliencePipelineBuilder().AddTimeout(TimeSpan.FromSeconds(1)).Build().ExecuteAsync(async cancel => {{ {Transaction} "
            + "});"
    )]
    // Somebody looks whether the rows are there.
    [InlineData($"while (true) {{ try {{ if (password == \"\") return; {Transaction} return; }} catch (NpgsqlException) {{ }} }}")]
    [InlineData(
        """while (true) { try { await shop.RunAsync((c, cancel) => c.ExecuteAsync("INSERT INTO orders VALUES (1) ON CONFLICT DO NOTHING")); return; } catch (Exception) { } }"""
    )]
    // What is written twice is the same.
    [InlineData(
        """while (true) { try { await shop.RunAsync((c, cancel) => c.ExecuteAsync("DELETE FROM orders")); return; } catch (Exception) { } }"""
    )]
    public void A_retry_that_is_safe_or_none_is_not(string code) => Assert.Empty(Application.Check(code));
}
