using System.Data.Common;
using System.Transactions;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client.EntityFramework;

[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class ContextRetryTests(Servers servers) : StoreTests(servers)
{
    private const string Insert = """INSERT INTO labels ("Name") VALUES ('raw')""";

    private readonly int _replicaPort = servers.Replica.Port;

    [Fact]
    public void A_query_is_repeated_after_a_lost_response()
    {
        Seed("a", "b");
        using Store store = NewStore();
        LoseResponse("SELECT 2");

        foreach (Order order in store.Orders.FromSqlRaw("SELECT *, xmin FROM orders"))
        {
            order.Name += "!";
            store.SaveChanges();
        }

        Assert.Equal((true, "a!,b!"), (HasLost, Names()));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_query_that_writes_is_not_doubled(bool enablesRetryOnFailure)
    {
        await using Store store = new(Options(Database, enablesRetryOnFailure ? static n => n.EnableRetryOnFailure() : null).Options);
        LoseResponse("INSERT");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            store.Database.SqlQueryRaw<int>(Insert + """ RETURNING "Id" """).ToListAsync(Cancel)
        );

        Assert.Contains("RunAsync", error.Message, StringComparison.Ordinal);
        Assert.Equal("raw", Names("labels"));
    }

    [Fact]
    public async Task ExecuteSql_waits_for_a_failover_and_is_not_repeated()
    {
        await using Store store = NewStore();
        await DuringOutageAsync(() => store.Database.ExecuteSqlRaw(Insert));
        LoseResponse("INSERT");

        await Assert.ThrowsAsync<NpgsqlException>(() => store.Database.ExecuteSqlRawAsync(Insert, Cancel));

        Assert.Equal("raw,raw", Names("labels"));
    }

    [Fact]
    public void A_rejected_retry_reports_the_step_that_it_committed()
    {
        using Store store = NewStore();
        Order survivor = new();
        int attempts = 0;

        var error = Assert.Throws<InvalidOperationException>(() =>
            store
                .Database.CreateExecutionStrategy()
                .Execute(() =>
                {
                    survivor.Count = ++attempts;
                    if (attempts > 1)
                        Seed("step");
                    store.Add(survivor);
                    throw new NpgsqlException("lost", new IOException());
                })
        );

        Assert.Equal("step", Names());
        Assert.Matches("outlived.*may have been committed", error.Message);
    }

    [Fact]
    public void SaveChanges_without_a_transaction_is_not_repeated()
    {
        using Store store = NewStore();
        store.Database.AutoTransactionBehavior = AutoTransactionBehavior.Never;
        store.Add(new Order { Name = "a" });
        LoseResponse("INSERT");

        Assert.Throws<DbUpdateException>(() => store.SaveChanges());

        Assert.Equal("a", Names());
    }

    [Theory, InlineData(""), InlineData("SELECT repeat('x', 100000) AS \"Value\" UNION ALL ")]
    public async Task A_query_that_times_out_is_not_repeated(string firstRow)
    {
        Sql("CREATE SEQUENCE runs; GRANT ALL ON runs TO shop");
        await using Store store = NewStore();
        store.Database.SetCommandTimeout(1);
        string sql = firstRow + "SELECT nextval('runs') || pg_sleep(60)::text";

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => store.Database.SqlQueryRaw<string>(sql).ToListAsync(Cancel));

        Assert.Contains("timed out", error.Message, StringComparison.Ordinal);
        Assert.Equal("1", Sql("SELECT last_value FROM runs"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_session_on_a_standby_is_replaced(bool isBulk)
    {
        Seed("a");
        using Store store = NewStore();
        WaitForReplica();
        Cut(_replicaPort);
        Assert.True(store.Database.SqlQueryRaw<bool>("SELECT pg_is_in_recovery()").AsEnumerable().Single());
        for (int i = 0; i < 6; i++)
            store.Database.ExecuteSqlRaw("SELECT 1");
        foreach (Relay host in Hosts)
            host.Route(LeaderPort);

        _ = isBulk ? store.Orders.ExecuteDelete() : store.Add(new Order { Name = "b" }).Context.SaveChanges();

        Assert.Equal(isBulk ? "" : "a,b", Names());
    }

    [Fact]
    public void A_write_in_a_read_only_session_on_the_leader_fails_immediately()
    {
        using HAPostgresDataSource database = Connect(";Options=-c default_transaction_read_only=on");
        using Store store = new(Options(database).Options);
        store.Add(new Order());

        var error = Assert.Throws<DbUpdateException>(() => store.SaveChanges());

        Assert.Equal(PostgresErrorCodes.ReadOnlySqlTransaction, Assert.IsType<PostgresException>(error.InnerException).SqlState);
    }

    [Theory, InlineData("save"), InlineData("sql"), InlineData("reopen"), InlineData("nothing")]
    public async Task A_unit_is_retried_after_it_caught_the_loss_of_its_connection(string next)
    {
        await using Store store = NewStore();
        int runs = 0;

        await store.RunAsync(
            async cancel =>
            {
                await store.Add(new Order { Name = "a" }).Context.SaveChangesAsync(cancel);
                if (runs++ == 0)
                {
                    Cut();
                    await Assert.ThrowsAnyAsync<DbException>(() => store.Orders.CountAsync(cancel));
                }
                if (next == "reopen" && runs == 1)
                    await store.Database.GetDbConnection().OpenAsync(cancel);
                if (next == "save")
                    await store.Add(new Label { Name = "raw" }).Context.SaveChangesAsync(cancel);
                else if (next != "nothing")
                    await store.Database.ExecuteSqlRawAsync(Insert, cancel);
            },
            Cancel
        );

        Assert.Equal((2, "a", next == "nothing" ? "" : "raw"), (runs, Names(), Names("labels")));
    }

    [Theory, InlineData("save"), InlineData("sql"), InlineData("query")]
    public void A_delegate_is_not_repeated_after_a_commit(string first)
    {
        using Store store = NewStore();
        int runs = 0;

        Assert.Throws<InvalidOperationException>(() =>
            store
                .Database.CreateExecutionStrategy()
                .Execute(() =>
                {
                    _ = first switch
                    {
                        "save" => store.Add(new Label { Name = "raw" }).Context.SaveChanges(),
                        "sql" => store.Database.ExecuteSqlRaw(Insert),
                        _ => store.Database.SqlQueryRaw<int>(Insert + """ RETURNING "Id" """).AsEnumerable().Single(),
                    };
                    using var transaction = store.Database.BeginTransaction();
                    if (runs++ == 0)
                        Cut();
                    return store.Orders.Count();
                })
        );

        Assert.Equal("raw", Names("labels"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_delegate_is_not_repeated_after_a_commit_without_a_token(bool isScope)
    {
        using Store store = NewStore();
        LoseResponse();

        void InScope()
        {
            using TransactionScope scope = new();
            store.Add(new Order { Name = "a" }).Context.SaveChanges();
            scope.Complete();
        }
        void InBorrowedTransaction()
        {
            store.Database.OpenConnection();
            using DbTransaction transaction = store.Database.GetDbConnection().BeginTransaction();
            using IDbContextTransaction? borrowed = store.Database.UseTransaction(transaction);
            store.Add(new Order { Name = "a" }).Context.SaveChanges();
            transaction.Commit();
        }
        Exception? error = Record.Exception(() =>
            store.Database.CreateExecutionStrategy().Execute(isScope ? InScope : InBorrowedTransaction)
        );

        Assert.IsType(isScope ? typeof(TransactionInDoubtException) : typeof(InvalidOperationException), error);
        Assert.Equal("a", Names());
    }

    [Fact]
    public void Dapper_in_a_loop_over_query_results_is_not_repeated()
    {
        Seed("a");
        using Store store = NewStore();
        LoseResponse("INSERT");

        Assert.Throws<InvalidOperationException>(() =>
            store
                .Database.CreateExecutionStrategy()
                .Execute(() => store.Orders.AsEnumerable().Sum(_ => store.Database.GetDbConnection().Execute(Insert)))
        );

        Assert.Equal("raw", Names("labels"));
    }

    [Fact]
    public void An_outage_that_outlasts_MaxWait_throws_RetryLimitExceededException()
    {
        using HAPostgresDataSource database = new(Servers.Shop, new() { ConnectionString = Through("shop"), MaxWait = TimeSpan.Zero });
        using Store store = new(Options(database).Options);
        Cut(0);

        Assert.Throws<RetryLimitExceededException>(() => store.Orders.Count());
    }

    [Fact]
    public void A_deadlock_on_an_explicitly_opened_connection_is_retried_in_the_same_session()
    {
        Sql(
            """
            CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN IF NEW."Id" = 1 THEN RAISE deadlock_detected; END IF; RETURN NEW; END';
            CREATE TRIGGER fail BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION fail()
            """
        );
        using Store store = NewStore();
        store.Database.OpenConnection();
        store.Database.ExecuteSqlRaw("CREATE TEMPORARY TABLE mine ()");

        store.Add(new Order { Name = "a" }).Context.SaveChanges();

        store.Database.ExecuteSqlRaw("TABLE mine");
        Assert.Equal("2", Sql("""SELECT "Id" FROM orders"""));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_loss_of_an_explicitly_opened_session_is_reported(bool duringCommit)
    {
        using Store store = NewStore();
        store.Database.OpenConnection();
        if (duringCommit)
        {
            LoseResponse();
            store.Add(new Order()).Context.SaveChanges();
        }
        else
        {
            Cut();
        }

        var error = Assert.Throws<InvalidOperationException>(() => store.Orders.Count());

        Assert.Contains("session state", error.Message, StringComparison.Ordinal);
        Assert.Equal(duringCommit ? 1 : 0, store.Orders.Count());
    }

    [Fact]
    public async Task A_strategy_without_retries_streams_and_still_waits_and_resolves()
    {
        await using Store store = new(
            Options(Database, static n => n.ExecutionStrategy(static d => new NonRetryingExecutionStrategy(d))).Options
        );
        LoseResponse();

        await DuringOutageAsync(() => store.Add(new Order { Name = "a" }).Context.SaveChanges());

        Assert.Equal((true, "a"), (HasLost, Names()));
        Assert.Throws<NpgsqlOperationInProgressException>(() => store.Orders.AsEnumerable().Select(_ => store.Orders.Count()).ToList());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void EnableRetryOnFailure_commits_once(bool isCommitted)
    {
        using Store store = new(Options(Database, static n => n.EnableRetryOnFailure()).Options);
        int runs = 0;

        store
            .Database.CreateExecutionStrategy()
            .Execute(() =>
            {
                using var transaction = store.Database.BeginTransaction();
                store.Add(new Order { Name = "a" }).Context.SaveChanges();
                if (isCommitted)
                    LoseResponse();
                else if (runs++ == 0)
                    Cut();
                transaction.Commit();
            });

        Assert.Equal((true, "a"), (HasLost, Names()));
    }
}
