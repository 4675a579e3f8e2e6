using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using IsolationLevel = System.Data.IsolationLevel;

namespace HAPostgres.Client.EntityFramework;

[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class ContextTransactionTests(Servers servers) : StoreTests(servers)
{
    [Fact]
    public void A_later_interceptor_can_change_ExecuteDelete()
    {
        Seed("a", "b");
        using Store store = NewStore(new Commands(before: static c => c.CommandText += """ WHERE "Name" = 'a'"""));
        LoseResponse();

        Assert.Equal(1, store.Orders.ExecuteDelete());

        Assert.Equal((true, "b"), (HasLost, Names()));
    }

    [Theory, InlineData(false, "a"), InlineData(true, "")]
    public void An_interceptor_that_throws_leaves_no_transaction(bool afterwards, string expected)
    {
        Seed("a");
        static void Fail(DbCommand command) => throw new FormatException();
        using Store store = NewStore(afterwards ? new Commands(after: Fail) : new Commands(before: Fail));
        store.Database.OpenConnection();

        Assert.Throws<FormatException>(() => store.Orders.ExecuteDelete());

        Assert.Equal(expected, Names());
        store.Database.BeginTransaction().Dispose();
    }

    [Fact]
    public void A_later_interceptor_can_write_or_veto_before_the_commit()
    {
        using Store writing = NewStore(
                new Committing(static c => c.Database.ExecuteSqlRaw("""INSERT INTO labels ("Name") VALUES ('outbox')"""))
            ),
            vetoing = NewStore(new Committing(static _ => throw new FormatException()));
        writing.AddRange(new Order { Name = "a" }, new Order { Name = "b" });
        vetoing.AddRange(new Order { Name = "c" }, new Order { Name = "d" });

        writing.SaveChanges();
        Assert.Throws<FormatException>(() => vetoing.SaveChanges());

        Assert.Equal("a,b", Names());
        Assert.Equal("1", Sql("SELECT count(*) FROM labels l WHERE l.xmin = (SELECT xmin FROM orders LIMIT 1)"));
    }

    [Fact]
    public void An_internal_service_provider_requires_transaction_interceptors_to_be_added_first()
    {
        using ServiceProvider services = new ServiceCollection().AddEntityFrameworkNpgsql().BuildServiceProvider();
        DbContextOptionsBuilder options = Options(Database).UseInternalServiceProvider(services);
        using (Store store = new(options.Options))
        {
            store.Add(new Order { Name = "a" });
            LoseResponse();
            store.SaveChanges();
        }

        var error = Assert.Throws<InvalidOperationException>(() =>
            new Store(options.AddInterceptors(new Committing(static _ => { })).Options).SaveChanges()
        );

        Assert.Equal((true, "a"), (HasLost, Names()));
        Assert.Contains("AddInterceptors before UseHAPostgres", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_single_statement_commits_once_and_keeps_AutoTransactionBehavior()
    {
        using Store store = NewStore();
        store.Add(new Order { Name = "a" });
        LoseResponse();

        store.SaveChanges();
        Assert.Equal(AutoTransactionBehavior.WhenNeeded, store.Database.AutoTransactionBehavior);
        store.Remove(new Order { Id = 99 });
        Assert.Throws<DbUpdateConcurrencyException>(() => store.SaveChanges());

        Assert.Equal((true, "a", AutoTransactionBehavior.WhenNeeded), (HasLost, Names(), store.Database.AutoTransactionBehavior));
    }

    [Fact]
    public void A_single_statement_that_violates_a_deferred_constraint_throws_DbUpdateException()
    {
        Seed("a");
        Sql("""ALTER TABLE orders ADD UNIQUE ("Name") DEFERRABLE INITIALLY DEFERRED""");
        using Store store = NewStore();
        Order order = store.Add(new Order { Name = "a" }).Entity;

        Assert.Same(order, Assert.Single(Assert.Throws<DbUpdateException>(() => store.SaveChanges()).Entries).Entity);
    }

    [Fact]
    public void A_lost_response_to_the_commit_of_an_explicit_transaction_is_resolved()
    {
        using Store store = NewStore();
        using (var transaction = store.Database.BeginTransaction())
        {
            store.Add(new Order { Name = "a" });
            store.SaveChanges();
            LoseResponse();
            transaction.Commit();
        }

        Assert.Equal((true, 1, ConnectionState.Closed), (HasLost, store.Orders.Count(), store.Database.GetDbConnection().State));
    }

    [Theory, InlineData(false, "a"), InlineData(true, "b")]
    public void Two_contexts_share_a_TransactionScope(bool completes, string expected)
    {
        Seed("a");
        using (TransactionScope scope = new())
        {
            using (Store first = NewStore())
                first.Orders.ExecuteDelete();
            using (Store second = NewStore())
                second.Add(new Order { Name = "b" }).Context.SaveChanges();
            if (completes)
                scope.Complete();
        }

        Assert.Equal(expected, Names());
    }

    [Theory, InlineData(false, "a"), InlineData(true, "a,b")]
    public void A_context_with_an_internal_service_provider_joins_a_TransactionScope(bool completes, string expected)
    {
        Seed("a");
        using ServiceProvider services = new ServiceCollection().AddEntityFrameworkNpgsql().BuildServiceProvider();
        using (TransactionScope scope = new())
        {
            using Store store = new(Options(Database).UseInternalServiceProvider(services).Options);
            store.Add(new Order { Name = "b" }).Context.SaveChanges();
            if (completes)
                scope.Complete();
        }

        Assert.Equal(expected, Names());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Writes_join_a_transaction_that_EF_Core_did_not_begin(bool isKnown)
    {
        Seed("a");
        using Store store = NewStore();
        store.Database.OpenConnection();
        using DbTransaction transaction = store.Database.GetDbConnection().BeginTransaction();
        if (isKnown)
            store.Database.UseTransaction(transaction);

        store.Orders.ExecuteDelete();
        store.Add(new Order { Name = "b" }).Context.SaveChanges();
        Assert.Equal("a", Names());
        (isKnown ? store.Database.CommitTransaction : (Action)transaction.Commit)();

        Assert.Equal("b", Names());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_read_only_transaction_commits(bool byDefault)
    {
        Sql("DROP SCHEMA IF EXISTS hapostgres CASCADE");
        using HAPostgresDataSource database = Connect(byDefault ? ";Options=-c default_transaction_read_only=on" : "");
        using Store store = new(Options(database).Options);
        using var transaction = store.Database.BeginTransaction();
        if (!byDefault)
            store.Database.ExecuteSqlRaw("SET TRANSACTION READ ONLY");

        Assert.Empty(store.Orders);
        transaction.Commit();
    }

    [Fact]
    public async Task Units_nest_and_use_their_isolation_level()
    {
        await using Store store = NewStore();
        Task<string> Setting(string name) =>
            store.Database.SqlQuery<string>($"""SELECT current_setting({name}) AS "Value" """).SingleAsync(Cancel);

        Assert.Equal(
            "serializable",
            await store.RunAsync(
                IsolationLevel.Serializable,
                cancel => store.RunAsync(_ => Setting("transaction_isolation"), cancel),
                Cancel
            )
        );
        Assert.Equal("on", await store.ReadAsync(IsolationLevel.RepeatableRead, _ => Setting("transaction_read_only"), Cancel));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            store.RunAsync(cancel => store.RunAsync(IsolationLevel.Serializable, static _ => Task.CompletedTask, cancel), Cancel)
        );
    }

    [Fact]
    public void The_commit_of_a_failed_transaction_throws()
    {
        using Store store = NewStore();
        using var transaction = store.Database.BeginTransaction();
        Assert.ThrowsAny<DbException>(() => store.Database.ExecuteSqlRaw("SELECT 1 / 0"));

        Assert.Contains("savepoint", Assert.Throws<InvalidOperationException>(transaction.Commit).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_unit_that_commits_by_itself_fails()
    {
        await using Store store = NewStore();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            store.RunAsync(store.Database.CommitTransactionAsync, Cancel)
        );

        Assert.Contains("inside RunAsync", error.Message, StringComparison.Ordinal);
    }

    private sealed class Commands(Action<DbCommand>? before = null, Action<DbCommand>? after = null) : DbCommandInterceptor
    {
        public override InterceptionResult<int> NonQueryExecuting(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<int> result
        )
        {
            before?.Invoke(command);
            return result;
        }

        public override int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result)
        {
            after?.Invoke(command);
            return result;
        }
    }

    private sealed class Committing(Action<DbContext> action) : DbTransactionInterceptor
    {
        public override InterceptionResult TransactionCommitting(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result
        )
        {
            action(eventData.Context!);
            return result;
        }
    }
}
