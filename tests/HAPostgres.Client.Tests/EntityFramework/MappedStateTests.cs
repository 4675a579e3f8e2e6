using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace HAPostgres.Client.EntityFramework;

/// <summary>Each kind of mapped state is changed before and inside a unit. Plain EF Core without a fault is the reference.</summary>
[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class MappedStateTests(Servers servers) : StoreTests(servers)
{
    // csharpier-ignore
    private static readonly Dictionary<string, Action<DbContext, Parcel>> s_changes = new()
    {
        ["nothing"] = (_, _) => { },
        ["scalar"] = (_, p) => p.Count++,
        ["bytes"] = (db, p) => { p.Bytes[0]++; db.Entry(p).Property(p => p.Bytes).IsModified = true; },
        ["converted"] = (db, p) => { p.Notes["a"].City += "!"; db.Entry(p).Property(p => p.Notes).IsModified = true; },
        ["owned JSON"] = (_, p) => { p.Prices[0].Cents++; p.Prices.Add(new()); },
        ["owned JSON removal"] = (_, p) => p.Prices.RemoveAt(0),
        ["struct"] = (_, p) => p.Size = new(p.Size.Width + 1),
        ["delete"] = (db, p) => db.Remove(p),
        ["add"] = (db, _) => db.Add(new Parcel { Count = 100 }),
        ["optional from null"] = (_, p) => p.Sender = new() { Name = p.Sender?.Name + "s", Floor = 1 },
        ["optional to null"] = (_, p) => p.Receiver = null,
        ["collection item"] = (_, p) => p.Stops[0].Name += "!",
        ["collection addition"] = (_, p) => p.Stops.Add(new() { Name = "new" }),
        ["collection removal"] = (_, p) => p.Stops.RemoveAt(0),
    };

    public static TheoryData<string> Changes => [.. s_changes.Keys];

    [Theory, MemberData(nameof(Changes))]
    public async Task A_retry_has_the_result_of_one_attempt(string change)
    {
        DbContextOptions client = Options(Database).Options,
            plain = new DbContextOptionsBuilder().UseNpgsql(Database.Pool.DataSource).OneOfMany().Options;
        await using (Post post = new(plain))
            await post.Database.ExecuteSqlRawAsync(post.Database.GenerateCreateScript(), Cancel);
        IEnumerable<string> others = LongTests.Wanted ? s_changes.Keys : ["nothing", change];

        await Assert.AllAsync(
            others.Select(other => (Before: other, Inside: change)).Append((Before: change, Inside: "nothing")),
            async changes =>
            {
                // EF Core cannot track the entry of a deleted entity again if its complex collection has lost an item.
                if (changes is ("collection removal", "delete"))
                {
                    var error = await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(client, changes.Before, "delete", 1));
                    Assert.Contains("were not committed", error.Message, StringComparison.Ordinal);
                    return;
                }
                string expected = await RunAsync(plain, changes.Before, changes.Inside, failures: 0);
                Assert.Equal(expected, await RunAsync(client, changes.Before, changes.Inside, failures: 3));
            }
        );
    }

    /// <summary>The attempts fail alternately after and before they save.</summary>
    private static async Task<string> RunAsync(DbContextOptions options, string before, string inside, int failures)
    {
        await using Post post = new(options);
        await post.Set<Parcel>().ExecuteDeleteAsync(Cancel);
        Parcel parcel = post.Add(new Parcel { Prices = [new(), new() { Cents = 1 }, new() { Cents = 2 }] }).Entity;
        await post.SaveChangesAsync(Cancel);
        s_changes[before](post, parcel);
        await post.RunAsync(
            async cancel =>
            {
                s_changes[inside](post, parcel);
                if (failures != 2)
                    await post.SaveChangesAsync(cancel);
                if (failures-- > 0)
                    throw new PostgresException("deadlock", "ERROR", "ERROR", PostgresErrorCodes.DeadlockDetected);
            },
            Cancel
        );
        const string Rows = """SELECT (to_jsonb(p) - 'Id')::text FROM "Parcel" p ORDER BY 1""";
        return $"{post.ChangeTracker.HasChanges()} {string.Join(' ', await post.Database.SqlQueryRaw<string>(Rows).ToListAsync(Cancel))}";
    }

    private sealed class Post(DbContextOptions options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var parcel = modelBuilder.Entity<Parcel>();
            parcel
                .Property(p => p.Notes)
                .HasConversion(
                    notes => JsonSerializer.Serialize(notes, JsonSerializerOptions.Default),
                    text => JsonSerializer.Deserialize<Dictionary<string, Address>>(text, JsonSerializerOptions.Default)!
                );
            parcel.OwnsMany(p => p.Prices).ToJson();
            parcel.ComplexProperty(p => p.Size);
            parcel.ComplexProperty(p => p.Sender);
            parcel.ComplexProperty(p => p.Receiver);
            parcel.ComplexCollection(p => p.Stops, stops => stops.ToJson());
        }
    }

    private sealed class Parcel
    {
        public int Id { get; set; }
        public int Count { get; set; }
        public byte[] Bytes { get; set; } = [1];
        public Dictionary<string, Address> Notes { get; set; } = new() { ["a"] = new() };
        public List<Price> Prices { get; set; } = [];
        public Size Size { get; set; }
        public Place? Sender { get; set; }
        public Place? Receiver { get; set; } = new() { Name = "r", Floor = 2 };
        public List<Place> Stops { get; set; } = [new() { Name = "a" }, new() { Name = "b" }, new() { Name = "c" }];
    }

    private readonly record struct Size(int Width);

    private sealed class Place
    {
        public required string Name { get; set; }
        public int Floor { get; set; }
    }
}
