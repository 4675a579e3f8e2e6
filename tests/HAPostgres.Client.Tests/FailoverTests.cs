using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace HAPostgres.Client;

/// <summary>Writers on two real servers, of which one takes over from the other, while answers to COMMIT get lost.</summary>
[Trait("Category", "LocalServer")]
public sealed class FailoverTests(Servers servers) : IClassFixture<Servers>
{
    private static readonly int s_failovers = LongTests.Wanted ? 10 : 2;

    [Fact]
    public async Task Each_unit_of_work_commits_exactly_once()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE orders (id uuid)");

        await Endure("orders", id => shop.RunAsync(
                async (connection, cancel) =>
                {
                    await using NpgsqlCommand command = new("INSERT INTO orders VALUES ($1)", connection)
                    {
                        Parameters = { new() { Value = id } },
                    };
                    await command.ExecuteNonQueryAsync(cancel);
                }
            ));
    }

    [Fact]
    public async Task Each_SaveChanges_commits_exactly_once()
    {
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE items (id uuid PRIMARY KEY, number bigserial, changes int NOT NULL)");

        await Endure("items", async id =>
        {
            await using ShopContext context = new(shop);
            Item item = new() { Id = id };
            context.Add(item);
            await context.SaveChangesAsync();
            Assert.NotEqual(0, item.Number);
            // A repeated one would count twice.
            await context
                .Items.Where(i => i.Id == id)
                .ExecuteUpdateAsync(static s => s.SetProperty(static i => i.Changes, static i => i.Changes + 1));
            // ExecuteUpdate does not update the tracked entity.
            context.ChangeTracker.Clear();
            await context.RunAsync(async cancel =>
            {
                Item found = await context.Items.SingleAsync(i => i.Id == id, cancel);
                found.Changes++;
                return await context.SaveChangesAsync(cancel);
            });
        });
        Assert.Equal("", servers.LeadingServer.Sql("SELECT id, changes FROM items WHERE changes <> 2", "shop"));
    }

    [Fact]
    public async Task A_server_that_is_killed_during_a_COMMIT_has_the_work_once()
    {
        int kills = LongTests.Wanted ? 100 : 10;
        Server server = servers.LeadingServer;
        await using HAPostgresDataSource shop = servers.Connect();
        await shop.RunAsync("CREATE TABLE payments (id int, retried bool)");

        foreach (int id in Enumerable.Range(1, kills))
        {
            (int lost, int startups) = (servers.Lost, server.Startups());
            await shop.RunAsync(
                async (connection, cancel) =>
                {
                    bool isRetry = servers.Lost > lost;
                    await connection.AskAsync($"INSERT INTO payments VALUES ({id}, {isRetry})", cancel);
                    if (!isRetry)
                        servers.KillAtCommit(connection);
                },
                TestContext.Current.CancellationToken
            );
            // Other sessions work until the postmaster notices the crash, so the unit can finish before the recovery begins.
            await Poll.UntilAsync(() => server.Startups() > startups);
        }
        server.WaitForReplica();

        string retried = server.Sql("SELECT count(*) FROM payments WHERE retried", "shop");
        TestContext.Current.TestOutputHelper!.WriteLine($"{kills} kills, {retried} of them before the commit");
        Assert.Equal(
            Enumerable.Range(1, kills).Select(static id => $"{id}"),
            server.Sql("SELECT id FROM payments ORDER BY 1", "shop").Split('\n')
        );
    }

    /// <summary>Has eight writers write through failovers, and compares what they were told with what is stored.</summary>
    private async Task Endure(string table, Func<Guid, Task> write)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        ConcurrentBag<Guid> acknowledged = [];
        int lost = servers.Lost;
        bool ends = false;
        async Task WriteAsync()
        {
            while (!Volatile.Read(ref ends))
            {
                Guid id = Guid.NewGuid();
                await write(id);
                acknowledged.Add(id);
            }
        }
        Task[] writers = [.. Enumerable.Range(0, 8).Select(_ => Task.Run(WriteAsync, cancel))];

        for (int i = 0; i < s_failovers; i++)
        {
            foreach (Loss loss in new[] { Loss.Answer, Loss.Request, Loss.Late })
            {
                servers.Lose(loss);
                await Poll.UntilAsync(() => servers.Hosts.Any(static h => h.Next == Loss.None) || writers.Any(static w => w.IsFaulted));
            }
            // Lets the late COMMIT arrive. The result must be the same if it does not.
            await Task.Delay(400, cancel);
            servers.FailOver();
        }
        servers.Lose(Loss.None);
        Volatile.Write(ref ends, true);
        await Task.WhenAll(writers);

        Assert.True(servers.Lost - lost >= 3 * s_failovers, $"only {servers.Lost - lost} COMMITs were lost on their way");
        Assert.NotEmpty(acknowledged);
        Assert.Equal(
            acknowledged.Select(static id => id.ToString()).Order(),
            servers.LeadingServer.Sql($"SELECT id FROM {table}", "shop").Split('\n').Order()
        );
    }

    private sealed class ShopContext(HAPostgresDataSource shop) : DbContext
    {
        public DbSet<Item> Items => Set<Item>();

        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseHAPostgres(shop).OneOfMany();

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Item>(static item =>
            {
                item.ToTable("items");
                item.Property(static i => i.Id).HasColumnName("id").ValueGeneratedNever();
                item.Property(static i => i.Number).HasColumnName("number").ValueGeneratedOnAdd();
                item.Property(static i => i.Changes).HasColumnName("changes");
            });
    }

    private sealed class Item
    {
        public Guid Id { get; set; }

        public long Number { get; set; }

        public int Changes { get; set; }
    }
}
