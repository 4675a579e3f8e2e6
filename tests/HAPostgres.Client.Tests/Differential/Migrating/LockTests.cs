using System.Text.RegularExpressions;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client.Differential.Migrating;

/// <summary>Each theory whose first argument is a Boolean runs with plain EF Core and with the client.</summary>
[Trait("Category", "LocalServer")]
public sealed class LockTests(Servers servers) : IClassFixture<Servers>
{
    private const string Alter = "ALTER TABLE t1 ADD a int";
    private const string Columns = "SELECT relnatts FROM pg_class WHERE relname = 't1'";

    public static MatrixTheoryData<bool, string> Deadlocks =>
        new(
            [false, true],
            [
                "!CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS i ON t1 (n)",
                "!DO $$ BEGIN INSERT INTO t2 VALUES (1); COMMIT; LOCK t3; LOCK t1; END $$",
            ]
        );

    public static MatrixTheoryData<bool, string> Setups =>
        new([false, true], ["no retries", "one retry", "transaction", "connection", "handler"]);

    [Theory, MemberData(nameof(Deadlocks))]
    public async Task A_statement_outside_a_transaction_is_not_repeated_after_a_deadlock(bool isClient, string statement)
    {
        servers.LeadingServer.Sql("GRANT SET ON PARAMETER deadlock_timeout TO shop");
        using Trial trial = new(
            servers,
            isClient,
            [
                [statement],
            ],
            settings: "Options=-c deadlock_timeout=2s"
        );
        await using NpgsqlConnection other = trial.Hold("SET deadlock_timeout = '1h'; INSERT INTO t1 VALUES (1)");
        // This session closes the cycle as soon as the migration waits, and is never the victim.
        Task cycle = other.ExecuteAsync(
            "DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted) LOOP PERFORM pg_sleep(0.01); END LOOP; END $$; "
                + "LOCK t3, t1 IN SHARE MODE; ROLLBACK",
            commandTimeout: 120
        );

        Exception? error = await trial.MigrateAsync();

        await cycle;
        Assert.Equal(PostgresErrorCodes.DeadlockDetected, (error?.GetBaseException() as PostgresException)?.SqlState);
        Assert.Matches("public i 1 f|public t2 1 1;", await trial.StateAsync());
    }

    [Theory, MemberData(nameof(Setups))]
    public async Task A_short_conflict_does_not_fail_or_change_a_migration(bool isClient, string setup)
    {
        using Trial trial = new(
            servers,
            isClient,
            [
                [setup == "handler" ? $"DO $$ BEGIN {Alter}; EXCEPTION WHEN others THEN NULL; END $$" : Alter],
            ]
        );
        // In the application's transaction, the provider requires an existing history table.
        Assert.Null(await trial.MigrateAsync(static c => c.GetService<IMigrator>().Migrate(Migration.InitialDatabase)));

        Exception? error = await trial.BlockAsync("t1", () => trial.MigrateAsync(Migrate, npgsql => _ = setup switch
                {
                    "no retries" => npgsql.ExecutionStrategy(static d => new NonRetryingExecutionStrategy(d)),
                    "one retry" => npgsql.EnableRetryOnFailure(1, TimeSpan.Zero, null),
                    _ => npgsql,
                }));

        Assert.Null(error);
        Assert.Equal("2", trial.Sql(Columns));

        void Migrate(Scripted context)
        {
            if (setup == "connection")
                context.Database.OpenConnection();
            using IDbContextTransaction? transaction = setup == "transaction" ? context.Database.BeginTransaction() : null;
            context.Database.Migrate();
            transaction?.Commit();
        }
    }

    [LongTheory, InlineData(false), InlineData(true)]
    public async Task Autovacuum_yields_to_a_migration(bool isClient)
    {
        servers.LeadingServer.Sql("ALTER SYSTEM SET autovacuum_naptime = 1");
        servers.LeadingServer.Sql("GRANT SET ON PARAMETER deadlock_timeout TO shop; SELECT pg_reload_conf()");
        using Trial trial = new(
            servers,
            isClient,
            [
                [Alter],
            ],
            Trial.Quick with
            {
                ShortPhase = TimeSpan.FromSeconds(1),
            },
            "Options=-c deadlock_timeout=3s"
        );
        trial.Sql("ALTER TABLE t1 SET (autovacuum_vacuum_cost_delay = 100, autovacuum_vacuum_cost_limit = 1)");
        trial.Sql("INSERT INTO t1 SELECT generate_series(1, 1000000); SELECT pg_stat_force_next_flush()");
        await Poll.UntilAsync(() => trial.Sql("SELECT 1 FROM pg_locks WHERE relation = 't1'::regclass AND mode ~ 'ShareUpdate'") == "1");

        Assert.Null(await trial.MigrateAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Overlapping_transactions_do_not_starve_a_migration(bool isClient)
    {
        using Trial trial = new(
            servers,
            isClient,
            [
                [Alter],
            ],
            Trial.Quick with
            {
                ShortPhase = TimeSpan.FromSeconds(0.5),
            }
        );
        Task<Exception?>? migration = null;
        List<Task> readers = [];
        for (int i = 0; i < 3; i++)
        {
            readers.Add(ReadAsync(trial.Hold("TABLE t1")));
            await Task.Delay(200, TestContext.Current.CancellationToken);
        }

        Assert.Null(await (migration = trial.MigrateAsync()));

        await Task.WhenAll(readers);

        async Task ReadAsync(NpgsqlConnection reader)
        {
            await using (reader)
            {
                while (migration?.IsCompleted != true)
                    await reader.ExecuteAsync("SELECT pg_sleep(0.6); COMMIT; BEGIN; TABLE t1");
            }
        }
    }

    [LongFact]
    public async Task Plain_EF_Core_gives_up_on_a_blocked_statement_outside_a_transaction()
    {
        using Trial trial = new(
            servers,
            isClient: false,
            [
                [$"!{Alter}"],
            ]
        );
        await using NpgsqlConnection reader = trial.Hold("TABLE t1");

        Assert.IsType<TimeoutException>((await trial.MigrateAsync())?.GetBaseException());
    }

    [Theory]
    [InlineData(Alter, ""), InlineData($"!{Alter}", "Maximum Pool Size=1")]
    [LongData(Alter, "Command Timeout=6"), LongData(Alter, "Options=-c lock_timeout=6s")]
    public async Task The_client_gives_up_and_names_the_blocker_and_the_remedy(string statement, string settings)
    {
        MigrationLimits limits = Trial.Quick with { Patience = TimeSpan.FromSeconds(0.3), PlainWait = TimeSpan.FromSeconds(6) };
        using Trial trial = new(
            servers,
            isClient: true,
            [
                [statement],
            ],
            limits,
            settings
        );
        await using NpgsqlConnection reader = trial.Hold("TABLE t1");

        Exception? error = await trial.MigrateAsync();

        Match advice = Regex.Match($"{error?.Message}", @"process (\d+) of role shop \(holder\).* with (pg_\w+)");
        Assert.True(advice.Success, $"{error}");
        trial.Sql($"SELECT {advice.Groups[2]}({advice.Groups[1]})");
        Assert.Null(await trial.MigrateAsync());
        Assert.Equal("2", trial.Sql(Columns));
    }

    [LongFact]
    public async Task A_statement_that_works_may_take_longer_than_with_plain_EF_Core()
    {
        using Trial trial = new(
            servers,
            isClient: true,
            [
                ["!SELECT pg_sleep(12)"],
            ],
            Trial.Quick with
            {
                PlainWait = TimeSpan.FromSeconds(8),
            }
        );

        Assert.Null(await trial.MigrateAsync());
    }
}
