using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql.EntityFrameworkCore.PostgreSQL;

namespace HAPostgres.Client.EntityFramework;

[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class ContextFactoryTests(Servers servers) : StoreTests(servers)
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task Each_attempt_has_a_new_context_that_is_disposed(bool isPooled)
    {
        List<(Store Context, DbContextId Id)> used = [];

        int id = await Contexts(isPooled)
            .RunAsync(
                async (store, cancel) =>
                {
                    Assert.Empty(store.ChangeTracker.Entries());
                    used.Add((store, store.ContextId));
                    Order order = store.Add(new Order { Name = "a" }).Entity;
                    await store.SaveChangesAsync(cancel);
                    if (used.Count < 3)
                        Cut();
                    else
                        LoseResponse();
                    return order.Id;
                },
                Cancel
            );

        Assert.Equal((true, 3, $"{id}"), (HasLost, used.Distinct().Count(), Sql("""SELECT "Id" FROM orders""")));
        Assert.All(used, u => Assert.Throws<ObjectDisposedException>(() => u.Context.SaveChanges()));
    }

    [Fact]
    public async Task A_unit_is_not_retried_after_a_nested_unit_has_committed()
    {
        IDbContextFactory<Store> contexts = Contexts(isPooled: false);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            contexts.RunAsync(
                async (store, cancel) =>
                {
                    await contexts.RunAsync((inner, c) => inner.Add(new Order { Name = "a" }).Context.SaveChangesAsync(c), cancel);
                    Cut();
                },
                Cancel
            )
        );

        Assert.Contains("may have been committed", error.Message, StringComparison.Ordinal);
        Assert.Equal("a", Names());
    }

    [Fact]
    public async Task A_query_that_writes_on_another_context_is_not_doubled()
    {
        const string Insert = """INSERT INTO labels ("Name") VALUES ('raw') RETURNING "Id" """;
        int attempts = 0;

        Exception? error = await Record.ExceptionAsync(() =>
            Contexts(isPooled: false)
                .RunAsync(
                    async (_, cancel) =>
                    {
                        await using Store other = NewStore();
                        await other.Database.SqlQueryRaw<int>(Insert).ToListAsync(cancel);
                        if (++attempts == 1)
                            Cut();
                    },
                    Cancel
                )
        );

        Assert.Equal("raw", Names("labels"));
        Assert.Contains("may have been committed", error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ReadAsync_is_read_only_and_uses_its_isolation_level()
    {
        const string Mode = "SELECT current_setting('transaction_read_only') || ' ' || current_setting('transaction_isolation')";

        List<string> mode = await Contexts(isPooled: false)
            .ReadAsync(
                IsolationLevel.Serializable,
                (store, cancel) => store.Database.SqlQueryRaw<string>(Mode).ToListAsync(cancel),
                Cancel
            );

        Assert.Equal(["on serializable"], mode);
    }

    [Fact]
    public async Task Another_provider_uses_its_own_execution_strategy()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddDbContextFactory<Store>(o =>
                o.UseNpgsql(Direct("shop"), n => n.ExecutionStrategy(d => new NpgsqlRetryingExecutionStrategy(d))).OneOfMany()
            )
            .BuildServiceProvider();
        int runs = 0;

        await services
            .GetRequiredService<IDbContextFactory<Store>>()
            .RunAsync(
                async (store, cancel) =>
                {
                    await store.Add(new Order { Name = "a" }).Context.SaveChangesAsync(cancel);
                    if (runs++ == 0)
                        throw new TimeoutException();
                },
                Cancel
            );

        Assert.Equal((2, "a"), (runs, Names()));
    }

    private IDbContextFactory<Store> Contexts(bool isPooled)
    {
        void Use(DbContextOptionsBuilder options) => options.UseHAPostgres(Database).OneOfMany();
        ServiceCollection services = [];
        return (isPooled ? services.AddPooledDbContextFactory<Store>(Use) : services.AddDbContextFactory<Store>(Use))
            .BuildServiceProvider()
            .GetRequiredService<IDbContextFactory<Store>>();
    }
}
