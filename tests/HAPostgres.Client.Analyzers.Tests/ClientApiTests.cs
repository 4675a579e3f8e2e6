using Microsoft.CodeAnalysis;
using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>The rules follow every way in which the client supplies a connection.</summary>
public sealed class ClientApiTests
{
    private const string Level = "System.Data.IsolationLevel.RepeatableRead";
    private const string Delete = "\"DELETE FROM orders\"";

    [Theory]
    [InlineData("await shop.RunAsync((c, transaction, cancel) => c.ExecuteAsync(SQL, transaction: transaction));")]
    [InlineData("await shop.RunAsync(async (c, transaction, cancel) => { await transaction.Connection!.ExecuteAsync(SQL); });")]
    [InlineData($"await shop.RunAsync({Level}, (c, cancel) => c.ExecuteAsync(SQL));")]
    [InlineData($"await shop.RunAsync({Level}, (c, transaction, cancel) => new NpgsqlCommand(SQL, c, transaction).ExecuteReaderAsync());")]
    [InlineData($"await shop.ReadAsync({Level}, (c, cancel) => c.ExecuteAsync(SQL));")]
    [InlineData("await shop.ForDatabase(password).RunAsync((c, cancel) => c.ExecuteAsync(SQL));")]
    [InlineData("shop.ForDatabase(password).Pool.CreateCommand(SQL);")]
    [InlineData("shop.Pool.OpenConnection().Execute(SQL);")]
    [InlineData("shop.Pool.CreateConnection().Execute(SQL);")]
    [InlineData("shop.Pool.DataSource.CreateCommand(SQL);")]
    public void A_connection_of_the_pool_is_recognized(string code)
    {
        Assert.Equal("HAPG4501", Assert.Single(Application.Check(code.Replace("SQL", "\"LISTEN x\"", StringComparison.Ordinal))).Id);
        Assert.Empty(Application.Check(code.Replace("SQL", "\"SELECT 1\"", StringComparison.Ordinal)));
    }

    [Fact]
    public void DataSource_keeps_the_port()
    {
        Assert.Empty(Application.Check("shop.Leader.DataSource.CreateCommand(\"LISTEN x\");"));
        Assert.Equal("HAPG5501", Assert.Single(Application.Check($"shop.Replicas.DataSource.CreateCommand({Delete});")).Id);
    }

    [Fact]
    public void An_injected_data_source_may_be_the_one_that_the_client_registers()
    {
        const string Code = $"""
            NpgsqlDataSource.Create(Orders.Endpoints.Replicas.UnverifiedConnectionString("shop", "shop", password));
            void Clear(NpgsqlDataSource injected) => injected.CreateCommand({Delete});
            """;

        Assert.Equal("HAPG5501", Assert.Single(Application.Check(Code)).Id);
        Assert.Empty(Application.Check("builder.AddHAPostgres(Orders.Databases.Shop);" + Code));
    }

    [Theory]
    [InlineData($"await shop.ReadAsync({Level}, (c, cancel) => c.ExecuteAsync({Delete}));")]
    [InlineData($"await shop.ReadAsync({Level}, (c, cancel) => c.ExecuteAsync(\"TRUNCATE orders\"));")]
    [InlineData($"await context.ReadAsync({Level}, cancel => context.SaveChangesAsync(cancel));")]
    [InlineData($"await context.ReadAsync({Level}, cancel => context.Orders.Where(o => o.Id > 1).ExecuteDeleteAsync(cancel));")]
    [InlineData($"await context.ReadAsync({Level}, cancel => context.Database.ExecuteSqlRawAsync({Delete}, cancel));")]
    [InlineData($"await context.ReadAsync({Level}, cancel => context.Orders.FromSqlRaw({Delete}).ToListAsync(cancel));")]
    public async Task A_write_in_a_read_only_transaction_is_reported_and_moved_to_RunAsync(string code)
    {
        Diagnostic found = Assert.Single(Application.Check(code));

        Assert.Equal("HAPG9503", found.Id);
        Assert.EndsWith("read-only; use RunAsync", found.GetMessage(null), StringComparison.Ordinal);
        await FixTests.Check(code, code.Replace("ReadAsync", "RunAsync", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData($"shop.RunAsync({Level}, (c, transaction, cancel) => c.ExecuteAsync(\"INSERT INTO orders DEFAULT VALUES\"))")]
    [InlineData($"context.RunAsync({Level}, async cancel => {{ context.Add(new Order()); await Save(); }})")]
    public void A_retry_around_any_overload_of_RunAsync_is_reported(string unit)
    {
        string code =
            $"Task Save() => context.SaveChangesAsync(); while (true) {{ try {{ await {unit}; break; }} catch (Exception) {{ }} }}";

        Assert.Equal("HAPG9502", Assert.Single(Application.Check(code)).Id);
    }
}
