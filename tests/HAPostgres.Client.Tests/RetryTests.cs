using System.Data;
using System.Transactions;
using Npgsql;
using IsolationLevel = System.Data.IsolationLevel;

namespace HAPostgres.Client;

/// <summary>A unit of work is retried only if the retry can succeed and cannot repeat a commit.</summary>
[Trait("Category", "LocalServer")]
public sealed class RetryTests(Servers servers) : IClassFixture<Servers>
{
    private const string Terminate = "SELECT pg_terminate_backend(pg_backend_pid())";

    private static readonly Dictionary<string, (Func<NpgsqlConnection, Task> Work, string Message)> s_mistakes = new()
    {
        ["missing parameter"] = (static c => c.AskAsync("SELECT $1::int", Cancel), "08P01"),
        ["open reader"] = (
            static async c =>
            {
                await using NpgsqlDataReader reader = await new NpgsqlCommand("SELECT 1", c).ExecuteReaderAsync(Cancel);
                await c.AskAsync("SELECT 2", Cancel);
            },
            "already in progress"
        ),
        ["read-only transaction"] = (static c => c.AskAsync("SET TRANSACTION READ ONLY", Cancel), "ReadAsync"),
        ["write after READ ONLY"] = (static c => c.AskAsync("SET TRANSACTION READ ONLY; CREATE TABLE never ()", Cancel), "25006"),
        ["own ROLLBACK"] = (static c => c.AskAsync("ROLLBACK", Cancel), "ended its own transaction"),
        ["closed connection"] = (static c => c.CloseAsync(), "closed its connection"),
    };

    public static TheoryData<string> Mistakes => [.. s_mistakes.Keys];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, MemberData(nameof(Mistakes))]
    public async Task A_programming_error_is_not_retried(string mistake)
    {
        await using HAPostgresDataSource shop = servers.Connect();
        int runs = 0;

        Exception error = await Assert.ThrowsAnyAsync<Exception>(() =>
            shop.RunAsync(
                (connection, _) =>
                {
                    runs++;
                    return s_mistakes[mistake].Work(connection);
                },
                Cancel
            )
        );

        Assert.Contains(s_mistakes[mistake].Message, error.Message, StringComparison.Ordinal);
        Assert.Equal(1, runs);
    }

    [Fact]
    public async Task A_rejected_login_is_not_retried_while_another_host_is_down()
    {
        string text = $"Host=127.0.0.1:1,127.0.0.1:{servers.Hosts[0].Port};Username=nobody;Database=shop";
        await using HAPostgresDataSource shop = new(Servers.Shop, new() { ConnectionString = text, MaxWait = TimeSpan.FromHours(1) });

        var error = await Assert.ThrowsAsync<NpgsqlException>(() => shop.RunAsync("SELECT 1").WaitAsync(TimeSpan.FromMinutes(1), Cancel));

        Assert.Contains("\"nobody\" does not exist", error.InnerException!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SASL authentication failed", false)]
    [InlineData("no such database: shop", false)]
    [InlineData("server login has been failing, cached error: server conn crashed? (server_login_retry)", true)]
    [InlineData("query_wait_timeout", true)]
    public void An_error_of_PgBouncer_is_classified_by_its_message(string message, bool isRetried) =>
        Assert.Equal(isRetried, Failures.MayPass(new PostgresException(message, "FATAL", "FATAL", PostgresErrorCodes.ProtocolViolation)));

    [Theory, InlineData(true), InlineData(false)]
    public async Task Nothing_commits_after_a_caught_connection_error(bool reopens)
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("DROP TABLE IF EXISTS steps; CREATE TABLE steps (name text)");
        int runs = 0;

        await shop.RunAsync(
            async (connection, cancel) =>
            {
                await connection.AskAsync("INSERT INTO steps VALUES ('order')", cancel);
                if (++runs == 1)
                    await Assert.ThrowsAnyAsync<NpgsqlException>(() => connection.AskAsync(Terminate, cancel));
                // Dapper does this for every statement.
                if (reopens && connection.State == ConnectionState.Closed)
                    await connection.OpenAsync(cancel);
                await connection.AskAsync("INSERT INTO steps VALUES ('payment')", cancel);
            },
            Cancel
        );

        Assert.Equal("order\npayment", servers.LeadingServer.Sql("TABLE steps", "shop"));
    }

    [Fact]
    public async Task A_unit_is_not_retried_after_a_nested_unit_has_committed()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE audit (id int)");

        await Assert.ThrowsAnyAsync<NpgsqlException>(() =>
            shop.RunAsync(
                async (connection, cancel) =>
                {
                    await shop.RunAsync("INSERT INTO audit VALUES (1)");
                    await connection.AskAsync(Terminate, cancel);
                },
                Cancel
            )
        );

        Assert.Equal("1", servers.LeadingServer.Sql("SELECT count(*) FROM audit", "shop"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_unit_with_a_second_connection_is_retried_only_if_that_is_for_the_replicas(bool replicas)
    {
        await using HAPostgresDataSource shop = servers.Connect();
        int runs = 0;

        Exception? error = await Record.ExceptionAsync(() =>
            shop.RunAsync(
                async (connection, cancel) =>
                {
                    await using NpgsqlConnection second = await (replicas ? shop.Replicas : shop.Leader).OpenConnectionAsync(cancel);
                    if (++runs == 1)
                        await connection.AskAsync(Terminate, cancel);
                },
                Cancel
            )
        );

        Assert.Equal(replicas ? 2 : 1, runs);
        Assert.Equal(replicas ? null : typeof(PostgresException), error?.GetType());
    }

    [Fact]
    public async Task A_unit_does_not_join_a_TransactionScope()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        using TransactionScope scope = new(TransactionScopeAsyncFlowOption.Enabled);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => shop.RunAsync("SELECT 1"));

        Assert.Contains("Pool.OpenConnectionAsync", error.Message, StringComparison.Ordinal);
        await using NpgsqlConnection connection = await shop.Pool.OpenConnectionAsync(TestContext.Current.CancellationToken);
        // A savepoint requires the scope's transaction.
        await using NpgsqlCommand savepoint = new("SAVEPOINT inside", connection);
        Assert.Null(await Record.ExceptionAsync(() => savepoint.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)));
    }

    [Fact]
    public async Task Units_have_an_isolation_level_and_can_be_read_only()
    {
        const string Mode = "SELECT current_setting('transaction_isolation') || ' ' || current_setting('transaction_read_only')";
        await using HAPostgresDataSource shop = servers.Connect();

        Assert.Equal(
            "serializable off",
            await shop.RunAsync(IsolationLevel.Serializable, static (c, cancel) => c.AskAsync(Mode, cancel), Cancel)
        );
        Assert.Equal(
            "repeatable read on",
            await shop.ReadAsync(IsolationLevel.RepeatableRead, static (c, cancel) => c.AskAsync(Mode, cancel), Cancel)
        );
        Assert.True(await shop.RunAsync(static (c, transaction, _) => Task.FromResult(transaction.Connection == c), Cancel));
    }

    [Theory, InlineData("CREATE TABLE moved ()"), InlineData("SELECT 1")]
    public async Task A_session_on_a_standby_is_replaced(string statement)
    {
        using Relay host = new() { Leader = servers.Replica.Port };
        string text = $"Host=127.0.0.1:{host.Port};Username=shop;SSL Mode=Disable";
        await using HAPostgresDataSource first = servers.Connect(),
            shop = new(Servers.Shop, new() { ConnectionString = text });
        await first.RunAsync("SELECT 1");
        servers.LeadingServer.WaitForReplica();
        await (await shop.Pool.OpenConnectionAsync(Cancel)).DisposeAsync();

        host.Route(servers.LeadingServer.Port);
        await shop.RunAsync(statement);

        Assert.Equal(false, await shop.RunAsync("SELECT pg_is_in_recovery()"));
    }
}
