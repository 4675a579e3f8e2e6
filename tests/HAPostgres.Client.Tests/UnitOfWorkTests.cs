using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>A unit of work ends, and needs one connection at a time: under load each connection of the pool is some unit's.</summary>
[Trait("Category", "LocalServer")]
public sealed class UnitOfWorkTests(Servers servers) : IClassFixture<Servers>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, InlineData(false), InlineData(true)]
    public async Task What_a_trigger_refuses_at_COMMIT_is_told_once(bool entityFramework)
    {
        await using HAPostgresDataSource shop = Connect(connections: 2);
        await MakeAsync(shop, "RAISE EXCEPTION 'the books do not balance'");

        Exception told = await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync(shop, entityFramework));

        Assert.Equal("the books do not balance", Assert.IsType<PostgresException>(told.GetBaseException()).MessageText);
        Assert.Equal("0 rows, 1 runs", Stored());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_full_disk_is_waited_out(bool entityFramework)
    {
        await using HAPostgresDataSource shop = Connect(connections: 2);
        await MakeAsync(shop, "IF NEW.id < 3 THEN RAISE disk_full; END IF");

        await WriteAsync(shop, entityFramework);

        Assert.Equal("1 rows, 3 runs", Stored());
    }

    [Fact]
    public async Task A_COMMIT_that_always_ends_its_session_is_given_up()
    {
        await using HAPostgresDataSource setup = Connect(connections: 1),
            shop = Connect(connections: 2, maxWait: 2);
        await MakeAsync(setup, "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60)");

        NpgsqlException told = await Assert.ThrowsAsync<NpgsqlException>(() => WriteAsync(shop, entityFramework: false));

        Assert.Contains("was not committed", told.Message, StringComparison.Ordinal);
        Assert.StartsWith("0 rows", Stored(), StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_lost_response_is_resolved_while_the_pool_has_no_other_connection(bool entityFramework)
    {
        await using HAPostgresDataSource shop = Connect(connections: 1);
        await MakeAsync(shop, "NULL");
        servers.Hosts[0].Next = Loss.Answer;

        await WriteAsync(shop, entityFramework);

        Assert.Equal("1 rows, 1 runs", Stored());
    }

    [Fact]
    public async Task The_first_SaveChanges_of_a_process_needs_no_second_connection()
    {
        await using HAPostgresDataSource earlier = Connect(connections: 1),
            shop = Connect(connections: 1);
        await MakeAsync(earlier, "NULL");

        await WriteAsync(shop, entityFramework: true);

        Assert.Equal("1 rows, 1 runs", Stored());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_statement_that_was_prepared_before_a_migration_is_logged_with_the_remedy(bool entityFramework)
    {
        Lines log = [];
        await using HAPostgresDataSource shop = new(Servers.Shop, servers.Options(), log);
        await using Books books = new(shop);
        await MakeAsync(shop, "NULL");
        const string Stale = "PREPARE old AS TABLE entry; ALTER TABLE entry ALTER id TYPE bigint; EXECUTE old";

        await Assert.ThrowsAsync<PostgresException>(() =>
            entityFramework ? books.Database.ExecuteSqlRawAsync(Stale, Cancel) : (Task)shop.RunAsync(Stale)
        );

        Assert.Single(log, static line => line.Contains("'restart --poolers'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, "RAISE serialization_failure", "hapostgres.retry")]
    [InlineData(true, "RAISE serialization_failure", "hapostgres.retry")]
    [InlineData(false, "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60)", "hapostgres.resolved hapostgres.failover")]
    [InlineData(true, "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60)", "hapostgres.resolved hapostgres.failover")]
    public async Task What_was_waited_out_is_in_the_trace_of_the_request(bool entityFramework, string failure, string events)
    {
        await using HAPostgresDataSource shop = Connect(connections: 2);
        await MakeAsync(shop, $"IF NEW.id = 1 THEN {failure}; END IF");
        using Activity request = new("request");
        request.Start();

        await WriteAsync(shop, entityFramework);

        Assert.Equal(events, string.Join(' ', request.Events.Select(static e => e.Name)));
        Assert.All(request.Events, static e => Assert.Contains(new("hapostgres.cluster", Servers.Shop.Cluster.Name), e.Tags));
        Assert.Equal("1 rows, 2 runs", Stored());
    }

    private HAPostgresDataSource Connect(int connections, int maxWait = 50) =>
        new(
            Servers.Shop,
            new()
            {
                ConnectionString = $"Host=127.0.0.1:{servers.Hosts[0].Port};Username=shop;SSL Mode=Disable;Maximum Pool Size={connections}",
                MaxWait = TimeSpan.FromSeconds(maxWait),
            }
        );

    private static Task<object?> MakeAsync(HAPostgresDataSource shop, string atCommit) =>
        shop.RunAsync(
            $"""
            DROP TABLE IF EXISTS entry;
            CREATE TABLE entry (id serial);
            CREATE OR REPLACE FUNCTION at_commit() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN {atCommit}; RETURN NULL; END$$;
            CREATE CONSTRAINT TRIGGER late AFTER INSERT ON entry INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION at_commit()
            """
        );

    private static async Task WriteAsync(HAPostgresDataSource shop, bool entityFramework)
    {
        await using Books books = new(shop);
        books.Add(new Entry());
        Task write = entityFramework ? books.SaveChangesAsync(Cancel) : shop.RunAsync("INSERT INTO entry DEFAULT VALUES");
        // Against hanging.
        await write.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
    }

    /// <summary>A sequence counts what was rolled back, too.</summary>
    private string Stored() =>
        servers.LeadingServer.Sql("SELECT format('%s rows, %s runs', (SELECT count(*) FROM entry), last_value) FROM entry_id_seq", "shop");

    private sealed class Books(HAPostgresDataSource shop) : DbContext(new DbContextOptionsBuilder().UseHAPostgres(shop).OneOfMany().Options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Entry>().ToTable("entry").Property(static e => e.Id).HasColumnName("id");
    }

    private sealed class Entry
    {
        public int Id { get; set; }
    }

    private sealed class Lines : List<string>, ILogger<HAPostgresDataSource>
    {
        public IDisposable? BeginScope<T>(T state)
            where T : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
            Add(formatter(state, exception));
    }
}
