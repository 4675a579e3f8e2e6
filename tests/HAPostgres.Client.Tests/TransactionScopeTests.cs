using System.Data.Common;
using System.Transactions;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A <see cref="TransactionScope"/> stays a transaction if its first connection is closed before it has run a statement.</summary>
[Trait("Category", "LocalServer"), Collection(nameof(EntityFramework.StoreTests))]
public sealed class TransactionScopeTests(Servers servers)
{
    private const string Insert = "INSERT INTO scoped SELECT current_setting('transaction_isolation')";

    /// <summary>Each opens a connection, and closes it without a statement.</summary>
    private static readonly Dictionary<string, Func<HostsDataSource, Task>> s_own = new()
    {
        ["OpenConnection"] = static source => source.OpenConnection().CloseAsync(),
        ["OpenConnectionAsync"] = static async source => await (await source.OpenConnectionAsync(Cancel)).CloseAsync(),
        ["CreateConnection without Open"] = static source => source.CreateConnection().DisposeAsync().AsTask(),
        ["CreateConnection and Open"] = static source => Cycle(source.CreateConnection()),
        ["CreateConnection and OpenAsync"] = static source => CycleAsync(source.CreateConnection()),
        ["A command that is not sent"] = static source =>
            Assert.ThrowsAsync<InvalidOperationException>(() => source.CreateCommand().ExecuteNonQueryAsync(Cancel)),
        ["UseNpgsql"] = static source => CycleAsync(new DbContextOptionsBuilder().UseNpgsql(source)),
    };

    private static readonly Dictionary<string, Func<HostsDataSource, Task>> s_npgsql = new()
    {
        ["DataSource and Open"] = static source => Cycle(source.DataSource.CreateConnection()),
        ["DataSource and OpenAsync"] = static source => CycleAsync(source.DataSource.CreateConnection()),
        ["EnlistTransaction"] = static source =>
        {
            Transaction transaction = Transaction.Current!;
            using (Execution.WithoutAmbientTransaction())
            using (NpgsqlConnection connection = source.OpenConnection())
                connection.EnlistTransaction(transaction);
            return Task.CompletedTask;
        },
    };

    private static readonly Dictionary<string, Func<HAPostgresDataSource, Task>> s_pool = new()
    {
        ["ReadAsync"] = static shop => shop.ReadAsync(static (_, _) => Task.FromResult("cached"), Cancel),
        ["UseHAPostgres"] = static shop => CycleAsync(new DbContextOptionsBuilder().UseHAPostgres(shop)),
        ["GetDbConnection"] = static async shop =>
        {
            await using DbContext context = new(new DbContextOptionsBuilder().UseHAPostgres(shop).OneOfMany().Options);
            await CycleAsync(context.Database.GetDbConnection());
        },
    };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", false)]
    [InlineData(";No Reset On Close=true", false)]
    [InlineData(";Pooling=false", false)]
    [InlineData("", true)]
    public async Task Only_a_completed_scope_commits(string settings, bool hasLogger)
    {
        HAPostgresOptions options = servers.Options();
        options.ConnectionString += settings;
        await using HAPostgresDataSource shop = new(
            Servers.Shop,
            options,
            configure: hasLogger ? static npgsql => npgsql.UseLoggerFactory(NullLoggerFactory.Instance) : null
        );

        foreach (HostsDataSource source in new[] { shop.Pool, shop.Leader, shop.Replicas })
        foreach ((string name, Func<HostsDataSource, Task> first) in hasLogger ? s_own : s_own.Concat(s_npgsql))
            await CheckAsync(name, source, () => first(source));
        foreach ((string name, Func<HAPostgresDataSource, Task> first) in s_pool)
            await CheckAsync(name, shop.Pool, () => first(shop));
    }

    [Theory]
    [InlineData(IsolationLevel.ReadUncommitted, "read uncommitted")]
    [InlineData(IsolationLevel.ReadCommitted, "read committed")]
    [InlineData(IsolationLevel.RepeatableRead, "repeatable read")]
    [InlineData(IsolationLevel.Snapshot, "repeatable read")]
    public async Task The_scope_keeps_its_isolation_level(IsolationLevel level, string expected)
    {
        await using HAPostgresDataSource shop = servers.Connect();
        using TransactionScope scope = new(TransactionScopeOption.Required, new TransactionOptions { IsolationLevel = level });

        shop.Pool.DataSource.OpenConnection().Close();

        using NpgsqlConnection connection = shop.Pool.DataSource.OpenConnection();
        Assert.Equal(expected, connection.ExecuteScalar("SHOW transaction_isolation"));
    }

    /// <summary>If this test fails after an update of Npgsql, delete <see cref="Enlistments"/> and the client's SendBeginAsync.</summary>
    [Fact]
    public async Task Plain_Npgsql_loses_the_transaction()
    {
        await using var source = NpgsqlDataSource.Create(servers.Options().ConnectionString!);

        Assert.Equal(2, (await RowsAsync(source, () => Cycle(source.CreateConnection()), completes: false)).Split(',').Length);
    }

    private async Task CheckAsync(string name, DbDataSource source, Func<Task> first) =>
        Assert.Equal(
            (name, "", "serializable,serializable"),
            (name, await RowsAsync(source, first, completes: false), await RowsAsync(source, first, completes: true))
        );

    /// <returns>The isolation level of each committed row.</returns>
    private async Task<string> RowsAsync(DbDataSource source, Func<Task> first, bool completes)
    {
        await using NpgsqlConnection outside = new($"Host=127.0.0.1:{servers.LeadingServer.Port};Username=shop;Enlist=false");
        await outside.ExecuteAsync("CREATE TABLE IF NOT EXISTS scoped (level text); DELETE FROM scoped");
        using (TransactionScope scope = new(TransactionScopeAsyncFlowOption.Enabled))
        {
            await first();
            for (int i = 0; i < 2; i++)
            {
                await using DbConnection connection = await source.OpenConnectionAsync(Cancel);
                await connection.ExecuteAsync(Insert);
            }
            if (completes)
                scope.Complete();
        }
        return string.Join(',', await outside.QueryAsync<string>("TABLE scoped"));
    }

    private static Task Cycle(DbConnection connection)
    {
        connection.Open();
        connection.Close();
        return Task.CompletedTask;
    }

    private static async Task CycleAsync(DbConnection connection)
    {
        await connection.OpenAsync(Cancel);
        await connection.CloseAsync();
    }

    private static async Task CycleAsync(DbContextOptionsBuilder options)
    {
        await using DbContext context = new(options.OneOfMany().Options);
        await context.Database.OpenConnectionAsync(Cancel);
        await context.Database.CloseConnectionAsync();
    }
}
