using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql;

namespace HAPostgres.Client.EntityFramework;

[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class MigrationTests(Servers servers) : StoreTests(servers)
{
    private const string Transactional = "20260102000000_Alter";

    private string Waiting => Sql("SELECT count(*) FROM pg_locks WHERE NOT granted");

    private string LockTimeouts => Sql("SELECT string_agg(value, ' ' ORDER BY id) FROM timeouts");

    [Theory]
    [InlineData("", null, "2s 0", 3600)]
    [InlineData(";Options=-c lock_timeout=7s;Command Timeout=30", null, "7s 7s", 30)]
    [InlineData(";Options=-c lock_timeout=0", 30, "0 0", 30)]
    public void The_defaults_yield_to_the_application(string settings, int? timeout, string lockTimeouts, int commandTimeout)
    {
        List<int> timeouts = [];
        using HAPostgresDataSource database = Connect(settings);
        using Schema schema = new(
            Options(database, npgsql => npgsql.CommandTimeout(timeout))
                .LogTo(
                    static (id, _) => id == RelationalEventId.CommandExecuted,
                    e => timeouts.Add(((CommandEventData)e).Command.CommandTimeout)
                )
                .Options
        );

        schema.Database.Migrate();
        schema.Database.ExecuteSqlRaw("SELECT 2");

        Assert.Equal((lockTimeouts, commandTimeout, 30), (LockTimeouts, timeouts[^2], timeouts[^1]));
    }

    [Fact]
    public async Task Queries_pass_a_blocked_migration_which_completes_after_a_lost_connection()
    {
        await using NpgsqlConnection reader = await HoldAsync();
        Task migration = MigrateAsync(Database);
        await Poll.UntilAsync(() => Waiting == "1");

        // This query waits behind the migration.
        Assert.Equal("", Names());
        await Poll.UntilAsync(() => Sql("SELECT count(*) FROM pg_stat_activity WHERE state ~ 'aborted'") == "0");
        Cut();
        await reader.CloseAsync();

        await migration;
        Assert.Equal("2s", LockTimeouts);
    }

    [Fact]
    public async Task Another_operation_does_not_retry_a_lock_timeout()
    {
        await using NpgsqlConnection reader = await HoldAsync();
        await using Store store = NewStore();

        var error = await Assert.ThrowsAsync<PostgresException>(() =>
            store.RunAsync(c => store.Database.ExecuteSqlRawAsync("LOCK orders NOWAIT", c), Cancel)
        );

        Assert.Equal(PostgresErrorCodes.LockNotAvailable, error.SqlState);
    }

    [Fact]
    public async Task Instances_that_queue_for_the_history_table_apply_each_migration_once()
    {
        await MigrateAsync(Database, Migration.InitialDatabase);
        Task[] instances;
        await using (await HoldAsync("\"__EFMigrationsHistory\""))
        {
            using Barrier together = new(3);
            instances = [.. Enumerable.Range(0, 3).Select(_ => MigrateAsync(Database, beforeLock: together))];
            await Poll.UntilAsync(() => Waiting == "3");
        }

        await Task.WhenAll(instances);

        Assert.Equal("2s", LockTimeouts);
    }

    /// <param name="beforeLock">Keeps the first request for the history lock from blocking the earlier reads of other instances.</param>
    private static Task MigrateAsync(HAPostgresDataSource database, string target = Transactional, Barrier? beforeLock = null) =>
        Task.Run(async () =>
        {
            await using Schema schema = new(
                Options(database).LogTo(static (id, _) => id == RelationalEventId.CommandExecuting, Wait).Options
            );
            await schema.GetService<IMigrator>().MigrateAsync(target, Cancel);

            void Wait(EventData e)
            {
                if (((CommandEventData)e).Command.CommandText.StartsWith("LOCK", StringComparison.Ordinal))
                    Interlocked.Exchange(ref beforeLock, null)?.SignalAndWait(Cancel);
            }
        });

    private async Task<NpgsqlConnection> HoldAsync(string table = "orders")
    {
        NpgsqlConnection reader = new(Direct("shop"));
        await reader.OpenAsync(Cancel);
        await using NpgsqlCommand read = new($"BEGIN; TABLE {table}", reader);
        await read.ExecuteNonQueryAsync(Cancel);
        return reader;
    }

    private sealed class Schema(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(Schema)), Migration("20260101000000_Create")]
    private sealed class Create : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("CREATE TABLE timeouts (id serial, value text DEFAULT current_setting('lock_timeout'));");
    }

    [DbContext(typeof(Schema)), Migration(Transactional)]
    private sealed class Alter : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("INSERT INTO timeouts DEFAULT VALUES; ALTER TABLE orders ADD remark text;");
    }

    [DbContext(typeof(Schema)), Migration("20260103000000_Outside")]
    private sealed class Outside : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql("INSERT INTO timeouts DEFAULT VALUES;", suppressTransaction: true);
    }
}
