using Npgsql;

namespace HAPostgres.Client;

/// <summary>What a unit of work is told of its COMMIT, and who may write the table of outcomes.</summary>
[Trait("Category", "LocalServer")]
public sealed class CommitTests(Servers servers) : IClassFixture<Servers>
{
    /// <summary>PostgreSQL answers such a COMMIT with success and a warning, and a failover loses it.</summary>
    [Theory, InlineData(""), InlineData("Options=-c client_min_messages=error")]
    public async Task A_commit_that_no_replica_has_is_not_taken_for_done(string settings)
    {
        HAPostgresOptions options = servers.Options(TimeSpan.FromSeconds(2));
        options.ConnectionString += $"{Servers.LongTimeouts};Command Timeout=5;{settings}";
        await using HAPostgresDataSource shop = servers.Connect(),
            impatient = new(Servers.Shop, options);
        await shop.RunAsync("CREATE TABLE IF NOT EXISTS payments (id int)");
        servers.StopReplication();

        CommitOutcomeUnknownException unknown = await Assert.ThrowsAsync<CommitOutcomeUnknownException>(() =>
            impatient.RunAsync("INSERT INTO payments VALUES (1)")
        );
        Assert.Equal("1", servers.LeadingServer.Sql("SELECT count(*) FROM payments", "shop"));
        servers.FailOver();

        Assert.False(await shop.ResolveAsync(unknown.Token, TestContext.Current.CancellationToken));
        Assert.Equal("0", servers.LeadingServer.Sql("SELECT count(*) FROM payments", "shop"));
    }

    [Fact]
    public async Task What_PostgreSQL_refuses_is_told_once()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE seats (id int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED)");
        await shop.RunAsync("INSERT INTO seats VALUES (1)");
        int runs = 0;

        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(() =>
            shop.RunAsync(
                (connection, cancel) =>
                {
                    runs++;
                    return connection.AskAsync("INSERT INTO seats VALUES (1)", cancel);
                },
                TestContext.Current.CancellationToken
            )
        );

        Assert.Equal((PostgresErrorCodes.UniqueViolation, 1), (refused.SqlState, runs));
    }

    /// <summary>Npgsql's own CommitAsync returns as if it had committed.</summary>
    [Fact]
    public async Task A_transaction_with_a_caught_error_does_not_seem_to_commit()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE rooms (id int)");

        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(() =>
            shop.RunAsync(
                async (connection, cancel) =>
                {
                    await connection.AskAsync("INSERT INTO rooms VALUES (1)", cancel);
                    await Assert.ThrowsAsync<PostgresException>(() => connection.AskAsync("SELECT 1 / 0", cancel));
                },
                TestContext.Current.CancellationToken
            )
        );

        Assert.Equal(PostgresErrorCodes.InFailedSqlTransaction, refused.SqlState);
        Assert.Equal("0", servers.LeadingServer.Sql("SELECT count(*) FROM rooms", "shop"));
    }

    [Fact]
    public async Task Work_that_hides_a_lost_connection_runs_again()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE tables (id int)");
        int runs = 0;

        await shop.RunAsync(
            async (connection, cancel) =>
            {
                await connection.AskAsync("INSERT INTO tables VALUES (1)", cancel);
                if (++runs == 1)
                    await Assert.ThrowsAnyAsync<NpgsqlException>(() =>
                        connection.AskAsync("SELECT pg_terminate_backend(pg_backend_pid())", cancel)
                    );
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(2, runs);
        Assert.Equal("1", servers.LeadingServer.Sql("SELECT count(*) FROM tables", "shop"));
    }

    [Fact]
    public async Task A_statement_that_is_too_slow_is_not_repeated()
    {
        HAPostgresOptions options = servers.Options();
        options.ConnectionString += Servers.LongTimeouts;
        await using HAPostgresDataSource shop = new(Servers.Shop, options);
        int runs = 0;

        NpgsqlException slow = await Assert.ThrowsAsync<NpgsqlException>(() =>
            shop.ReadAsync(
                async (connection, cancel) =>
                {
                    runs++;
                    await using NpgsqlCommand command = new("SELECT pg_sleep(60)", connection) { CommandTimeout = 1 };
                    return await command.ExecuteScalarAsync(cancel);
                },
                TestContext.Current.CancellationToken
            )
        );

        Assert.IsType<TimeoutException>(slow.InnerException);
        Assert.Equal(1, runs);
    }

    /// <summary>Again and again: a session notices the other's schema only by chance, as when it lacks something in its caches.</summary>
    [Fact]
    public async Task Two_applications_make_the_table_at_the_same_time()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using HAPostgresDataSource one = servers.Connect(),
            other = servers.Connect(),
            third = servers.Connect();
        await using NpgsqlConnection holder = await third.Pool.OpenConnectionAsync(cancel);
        await using NpgsqlCommand hold = new("BEGIN; SELECT pg_advisory_xact_lock(7453010320371871342)", holder),
            release = new("COMMIT", holder);
        for (int round = 0; round < 4; round++)
        {
            servers.LeadingServer.Sql("DROP SCHEMA IF EXISTS hapostgres CASCADE", "shop");
            await hold.ExecuteNonQueryAsync(cancel);

            Task both = Task.WhenAll(Task.Run(() => one.RunAsync("SELECT")), Task.Run(() => other.RunAsync("SELECT")));
            servers.LeadingServer.Until("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted", "2");
            await release.ExecuteNonQueryAsync(cancel);
            await both;

            Assert.Equal("2", servers.LeadingServer.Sql("SELECT count(*) FROM hapostgres.outcome", "shop"));
        }
    }

    [Fact]
    public async Task A_role_that_owns_nothing_commits_and_cannot_change_what_was_said()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE visits (id int)");
        await shop.RunAsync("GRANT INSERT ON visits TO PUBLIC");
        servers.LeadingServer.Sql("CREATE ROLE visitor LOGIN");
        HAPostgresOptions options = servers.Options();
        options.ConnectionString = options.ConnectionString!.Replace("Username=shop", "Username=visitor", StringComparison.Ordinal);
        await using HAPostgresDataSource visitor = new(Servers.Shop, options);

        await visitor.RunAsync("INSERT INTO visits VALUES (1)");

        foreach (string change in new[] { "UPDATE hapostgres.outcome SET committed = false", "DELETE FROM hapostgres.outcome" })
            Assert.Equal(
                PostgresErrorCodes.InsufficientPrivilege,
                (await Assert.ThrowsAsync<PostgresException>(() => visitor.RunAsync(change))).SqlState
            );
    }

    /// <summary>As a refusal the application would take it for not committed, and write twice.</summary>
    [Fact]
    public async Task Where_nobody_may_ask_any_more_the_outcome_is_unknown()
    {
        servers.LeadingServer.Sql("CREATE ROLE guest LOGIN");
        HAPostgresOptions options = servers.Options();
        options.ConnectionString = options.ConnectionString!.Replace("Username=shop", "Username=guest", StringComparison.Ordinal);
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("SELECT 1");
        await using HAPostgresDataSource guest = new(Servers.Shop, options);

        CommitOutcomeUnknownException unknown = await Assert.ThrowsAsync<CommitOutcomeUnknownException>(() =>
            guest.RunAsync(
                async (connection, cancel) =>
                {
                    await connection.AskAsync("SELECT 1", cancel);
                    servers.LeadingServer.Sql("ALTER ROLE guest NOLOGIN");
                    servers.LeadingServer.Sql(
                        "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'guest' AND state = 'idle'"
                    );
                    servers.Lose(Loss.Answer);
                },
                TestContext.Current.CancellationToken
            )
        );

        servers.Lose(Loss.None);
        Assert.True(await shop.ResolveAsync(unknown.Token, TestContext.Current.CancellationToken));
    }

    /// <summary>Random ones change a page of the index each.</summary>
    [Fact]
    public async Task Tokens_are_in_the_order_of_their_time()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("SELECT 1");
        servers.LeadingServer.Sql("TRUNCATE hapostgres.outcome", "shop");

        for (int i = 0; i < 10; i++)
            await shop.RunAsync("SELECT 1 FROM pg_sleep(0.002)");

        Assert.Equal(
            "10|t",
            servers.LeadingServer.Sql(
                "SELECT count(*), array_agg(token ORDER BY at) = array_agg(token ORDER BY token) FROM hapostgres.outcome",
                "shop"
            )
        );
    }

    [Fact]
    public async Task A_row_is_dated_by_its_commit()
    {
        await using HAPostgresDataSource shop = servers.Connect();

        object? end = await shop.RunAsync("SELECT clock_timestamp()::text FROM pg_sleep(0.01)");

        Assert.Equal("1", servers.LeadingServer.Sql($"SELECT count(*) FROM hapostgres.outcome WHERE at >= '{end}'", "shop"));
    }

    [Fact]
    public async Task An_expired_token_is_unknown_unless_its_row_remains()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using HAPostgresDataSource shop = servers.Connect();
        (Guid kept, Guid deleted) = (
            Guid.CreateVersion7(DateTimeOffset.UtcNow.AddHours(-2)),
            Guid.CreateVersion7(DateTimeOffset.UtcNow.AddHours(-2))
        );
        await shop.RunAsync($"INSERT INTO hapostgres.outcome VALUES ('{kept}', true)");

        Assert.True(await shop.ResolveAsync(kept, cancel));
        await Assert.ThrowsAsync<CommitOutcomeUnknownException>(() => shop.ResolveAsync(deleted, cancel));
        Assert.False(await shop.ResolveAsync(Guid.CreateVersion7(DateTimeOffset.UtcNow.AddMinutes(-50)), cancel));
    }

    [Theory, InlineData(PoolMode.Transaction, 1L), InlineData(PoolMode.Session, 0L)]
    public async Task The_outcome_statement_is_prepared_in_transaction_pooling(PoolMode mode, long prepared)
    {
        await using HAPostgresDataSource shop = servers.ConnectByManifest(mode);
        const string Count = "SELECT count(*) FROM pg_prepared_statements WHERE statement LIKE 'INSERT INTO hapostgres.outcome%'";
        await shop.RunAsync("SELECT 1");

        Assert.Equal(prepared, await shop.RunAsync(Count));

        // The same error occurs behind a pooler that does not track prepared statements.
        await shop.RunAsync("DEALLOCATE ALL");
        Assert.Equal(0L, await shop.RunAsync(Count));
    }

    [Fact]
    public async Task Old_rows_go_and_those_of_lost_transactions_later()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("SELECT 1");
        servers.LeadingServer.Sql(
            """
            TRUNCATE hapostgres.outcome;
            INSERT INTO hapostgres.outcome
            SELECT gen_random_uuid(), committed, now() - age FROM
              (VALUES (true, interval '59 min'), (true, '61 min'), (false, '23 h'), (false, '25 h')) AS row (committed, age)
            """,
            "shop"
        );

        await shop.ForgetOutcomesAsync();

        Assert.Equal(
            "f|23\nt|0",
            servers.LeadingServer.Sql("SELECT committed, extract(hour FROM now() - at)::int FROM hapostgres.outcome ORDER BY 1", "shop")
        );
    }
}
