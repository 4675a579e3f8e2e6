using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql;

namespace HAPostgres.Client.EntityFramework;

/// <summary>Other databases, the creation of databases, and migrations.</summary>
[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class ContextDatabaseTests(Servers servers) : StoreTests(servers)
{
    private enum Mood
    {
        Happy,
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_foreign_connection_is_retried_and_resolved_in_its_own_database(bool isCommitted)
    {
        Sql("DROP DATABASE IF EXISTS other WITH (FORCE)");
        Sql("CREATE DATABASE other OWNER shop");
        using Store store = NewStore();
        store.Database.SetConnectionString(Through("other") + ";Host Recheck Seconds=1");
        store.Database.EnsureCreated();
        if (isCommitted)
            LoseResponse();
        else
            Array.ForEach(Hosts, static h => h.Next = Loss.Request);

        store.Add(new Order { Name = "a" }).Context.SaveChanges();

        Assert.True(isCommitted ? HasLost : Hosts.Any(static h => h.Lost > 0));
        Assert.Equal(("", "a"), (Names(), Names(database: "other")));
    }

    [Fact]
    public async Task A_tenant_database_is_deleted_and_created_while_a_host_is_down()
    {
        Sql("ALTER ROLE shop CREATEDB");
        Seed("kept");
        Hosts[0].Dispose();
        for (int round = 0; round < 3; round++)
        {
            await using Store store = new(Options(Database.ForDatabase("tenant")).Options);
            Assert.Equal("tenant", new NpgsqlConnectionStringBuilder(store.Database.GetConnectionString()).Database);

            Assert.Equal(round > 0, await store.Database.EnsureDeletedAsync(Cancel));
            Assert.False(await store.Database.CanConnectAsync(Cancel));
            Assert.True(await store.Database.EnsureCreatedAsync(Cancel));
            Assert.Equal(ConnectionState.Closed, store.Database.GetDbConnection().State);
            await store.Add(new Order { Name = "a" }).Context.SaveChangesAsync(Cancel);
        }

        Assert.Equal(("kept", "a"), (Names(), Names(database: "tenant")));
    }

    [Fact]
    public void Tenants_share_the_services_of_EF_Core()
    {
        using Store first = new(Options(Database.ForDatabase("first")).Options),
            second = new(Options(Database.ForDatabase("second")).Options);

        Assert.Same(first.Model, second.Model);
    }

    [Fact]
    public void CanConnect_does_not_wait_for_a_failover()
    {
        using HAPostgresDataSource database = new(
            Servers.Shop,
            new() { ConnectionString = Through("shop"), MaxWait = TimeSpan.FromDays(1) }
        );
        using Store store = new(Options(database).Options);
        Cut(0);

        Assert.False(store.Database.CanConnect());
    }

    [Fact]
    public void A_migration_script_needs_neither_secrets_nor_a_server()
    {
        using HAPostgresDataSource database = new(Servers.Shop);
        using Diary diary = new(Options(database).Options);

        Assert.Contains("CREATE TYPE", diary.GetService<IMigrator>().GenerateScript(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_migration_waits_for_a_failover_and_resolves_its_commit()
    {
        await using Diary diary = new(Options(Database).Options);
        LoseResponse();

        await DuringOutageAsync(diary.Database.Migrate);

        Assert.Equal((true, "2"), (HasLost, Sql("""SELECT count(*) FROM "__EFMigrationsHistory" """)));
    }

    [Fact]
    public void A_migration_that_loses_its_connection_is_resumed()
    {
        Sql("CREATE SEQUENCE cuts MINVALUE 0; GRANT ALL ON cuts TO shop");
        using Diary diary = new(Options(Database).Options);

        diary.Database.Migrate();

        Assert.Equal("1|2", Sql("""SELECT last_value, (SELECT count(*) FROM "__EFMigrationsHistory") FROM cuts"""));
    }

    [Fact]
    public async Task A_type_that_a_migration_creates_is_known_on_all_hosts()
    {
        await using HAPostgresDataSource database = Connect(";Load Balance Hosts=true", static builder => builder.MapEnum<Mood>("mood"));
        await using Diary diary = new(Options(database).Options);
        for (int i = 0; i < 6; i++)
            await database.RunAsync("SELECT 1");

        await diary.Database.MigrateAsync(Cancel);
        for (int i = 0; i < 30; i++)
            await diary.Database.ExecuteSqlRawAsync("INSERT INTO days VALUES (@m)", [new NpgsqlParameter("m", Mood.Happy)], Cancel);

        Assert.Equal("30", Sql("SELECT count(*) FROM days"));
    }

    private sealed class Diary(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(Diary)), Migration("20260101000000_Mood")]
    private sealed class CreateMood : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql("CREATE TYPE mood AS ENUM ('happy');");
    }

    /// <summary>Terminates its first session if the sequence <c>cuts</c> exists.</summary>
    [DbContext(typeof(Diary)), Migration("20260102000000_Days")]
    private sealed class CreateDays : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) =>
            migrationBuilder.Sql(
                "CREATE TABLE days (mood mood); SELECT pg_terminate_backend(pg_backend_pid()) WHERE nextval(to_regclass('cuts')) = 0;"
            );
    }
}
