using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Npgsql;

namespace HAPostgres.Client.EntityFramework;

[Trait("Category", "LocalServer"), Collection(nameof(StoreTests))]
public sealed class ChangeTrackerTests(Servers servers) : StoreTests(servers)
{
    private const string Everything = """
        SELECT string_agg(concat_ws('/', o."Name", "Count", "Tags", "Note", "Address_City", "Price_Cents",
            (SELECT string_agg("Name", '+' ORDER BY "Name") FROM lines WHERE "OrderId" = o."Id"),
            (SELECT string_agg("Name", '+' ORDER BY "Name") FROM labels JOIN order_labels ON "LabelsId" = "Id" WHERE "OrderId" = o."Id")
        ), ' ' ORDER BY o."Name") FROM orders o
        """;

    [Theory, InlineData(0, false), InlineData(1, false), InlineData(2, false), InlineData(1, true)]
    public async Task Changes_to_entities_that_were_loaded_before_are_saved_once(int cuts, bool changesBefore)
    {
        await using Store store = NewStore();
        Order first = new()
        {
            Name = "a",
            Address = new() { City = "Rome" },
            Lines =
            {
                new() { Name = "kept" },
                new() { Name = "removed" },
                new() { Name = "moved" },
            },
            Labels =
            {
                new() { Name = "old" },
                new() { Name = "same" },
            },
        };
        Order second = new() { Name = "b" },
            third = new() { Name = "c", Lines = { new() { Name = "cascades" } } };
        store.AddRange(first, second, third);
        await store.SaveChangesAsync(Cancel);
        void Change()
        {
            first.Count++;
            first.Tags.Add("tag");
            first.Price.Cents += 5;
            first.Address = new() { City = first.Address!.City + "!" };
            store.Entry(first).Property<string?>("Note").CurrentValue += "note";
            first.Lines[2].Order = second;
            first.Lines.RemoveAt(1);
            first.Lines.Add(new() { Name = "added" });
            first.Labels.RemoveAt(0);
            first.Labels.Add(new() { Name = "new" });
            store.Remove(third);
            store.Add(
                new Order
                {
                    Name = "d",
                    Address = new() { City = "Oslo" },
                    Lines = { new() { Name = "child" } },
                    Labels = { first.Labels[0] },
                }
            );
        }
        if (changesBefore)
            Change();
        int runs = 0;

        await store.RunAsync(
            async cancel =>
            {
                if (!changesBefore)
                    Change();
                await store.SaveChangesAsync(cancel);
                if (runs++ < cuts)
                    Cut();
            },
            Cancel
        );

        Assert.Equal(cuts + 1, runs);
        Assert.Equal("a/1/{tag}/note/Rome!/5/added+kept/new+same b/0/{}/0/moved d/0/{}/Oslo/0/child/same", Sql(Everything));
        Assert.False(store.ChangeTracker.HasChanges());
        Assert.Equal(["kept", "added"], first.Lines.Select(static l => l.Name));
    }

    /// <summary>Each change is the only one, and the tracker has not detected it. The types have no complex property.</summary>
    [Theory]
    [InlineData("value", "-2/b!/-1")]
    [InlineData("foreign key", "-2/b")]
    [InlineData("reference", "-2/b")]
    [InlineData("removed item", "-2/b")]
    [InlineData("added item", "-2/b/-1 -3/c/-2")]
    [InlineData("replaced item", "-2/b -3/c/-1")]
    public async Task An_undetected_change_from_before_the_call_survives_a_retry(string change, string expected)
    {
        await using Outline outline = new(Options(Database).Options);
        await outline.Database.ExecuteSqlRawAsync(outline.Database.GenerateCreateScript(), Cancel);
        Topic child = new() { Id = -2, Name = "b" },
            added = new() { Id = -3, Name = "c" };
        Topic root = outline.Add(new Topic { Id = -1, Children = { child } }).Entity;
        await outline.SaveChangesAsync(Cancel);
        int detections = 0;
        outline.ChangeTracker.DetectingAllChanges += (_, _) => detections++;
        await outline.RunAsync(static _ => Task.CompletedTask, Cancel);
        Assert.Equal(0, detections);
        Action apply = change switch
        {
            "value" => () => child.Name += "!",
            "foreign key" => () => child.ParentId = null,
            "reference" => () => child.Parent = null,
            "removed item" => root.Children.Clear,
            "added item" => () => child.Children.Add(added),
            _ => () => root.Children[0] = added,
        };
        apply();
        int runs = 0;

        await outline.RunAsync(
            async cancel =>
            {
                await outline.SaveChangesAsync(cancel);
                if (runs++ == 0)
                    Cut();
            },
            Cancel
        );

        string rows = Sql(
            """SELECT string_agg(concat_ws('/', "Id", "Name", "ParentId"), ' ' ORDER BY "Name") FROM topics WHERE "Id" < -1"""
        );
        Assert.Equal((2, expected), (runs, rows));
    }

    [Fact]
    public async Task A_graph_that_was_created_before_and_added_inside_gets_new_keys()
    {
        await using Store store = NewStore();
        Order order = new()
        {
            Name = "a",
            Lines = { new() { Name = "line" } },
            Labels = { new() { Name = "label" } },
        };
        int runs = 0;

        await store.RunAsync(
            async cancel =>
            {
                store.Add(order);
                order.Lines.Add(new() { Name = "more" });
                await store.SaveChangesAsync(cancel);
                if (runs++ == 0)
                    Cut();
            },
            Cancel
        );

        Assert.Equal("a/0/{}/0/line+more/label", Sql(Everything));
        Assert.Equal(Sql("""SELECT "Id" FROM orders"""), $"{order.Id}");
    }

    [Fact]
    public async Task An_entity_that_is_attached_and_changed_inside_is_changed_again()
    {
        Seed("a");
        await using Store store = NewStore();
        Order order = await store.Orders.AsNoTracking().SingleAsync(Cancel);
        int runs = 0;

        await store.RunAsync(
            async cancel =>
            {
                store.Attach(order).Entity.Name = "b";
                await store.SaveChangesAsync(cancel);
                if (runs++ == 0)
                    Cut();
            },
            Cancel
        );

        Assert.Equal((2, "b"), (runs, Names()));
    }

    [Fact]
    public async Task An_entity_of_the_failed_attempt_is_not_reachable_through_a_shadow_navigation()
    {
        await using Store store = NewStore();
        Label label = store.Add(new Label()).Entity;
        await store.SaveChangesAsync(Cancel);
        int runs = 0;

        await store.RunAsync(
            async cancel =>
            {
                store.Update(label);
                await store.Add(new Order { Name = "a", Labels = { label } }).Context.SaveChangesAsync(cancel);
                if (runs++ == 0)
                    Cut();
            },
            Cancel
        );

        Assert.Equal((2, "a"), (runs, Names()));
    }

    [Fact]
    public async Task A_delegate_may_clear_the_tracker()
    {
        await using Store store = NewStore();
        store.Add(new Order { Name = "a" });
        int runs = 0;

        await store.RunAsync(
            async cancel =>
            {
                await store.SaveChangesAsync(cancel);
                store.ChangeTracker.Clear();
                if (runs++ == 0)
                    Cut();
            },
            Cancel
        );

        Assert.Equal((2, "a"), (runs, Names()));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void An_execution_strategy_with_a_transaction_saves_one_row(bool addsBefore)
    {
        using Store store = NewStore();
        if (addsBefore)
            store.Add(new Order { Name = "a" });
        int runs = 0;

        store
            .Database.CreateExecutionStrategy()
            .Execute(() =>
            {
                using var transaction = store.Database.BeginTransaction();
                if (!addsBefore)
                    store.Add(new Order { Name = "a" });
                if (++runs == 1)
                    Cut();
                store.SaveChanges();
                if (runs == 2)
                    Cut();
                transaction.Commit();
            });

        Assert.Equal((3, "a"), (runs, Names()));
    }

    [Theory, InlineData(false, "a"), InlineData(true, "")]
    public async Task A_unit_of_the_data_source_is_retried_only_if_its_context_is_disposed(bool outlives, string expected)
    {
        await using Store outer = NewStore();
        int runs = 0;

        Exception? error = await Record.ExceptionAsync(() =>
            Database.RunAsync(
                async (connection, transaction, cancel) =>
                {
                    await using Store inner = NewStore();
                    Store store = outlives ? outer : inner;
                    store.Database.SetDbConnection(connection);
                    await store.Database.UseTransactionAsync(transaction, cancel);
                    await store.Add(new Order { Name = "a" }).Context.SaveChangesAsync(cancel);
                    if (runs++ == 0)
                        Cut();
                },
                Cancel
            )
        );

        Assert.Equal((outlives, expected), (error is NpgsqlException, Names()));
    }

    [Fact]
    public async Task Random_changes_have_the_same_result_with_and_without_a_retry()
    {
        // With seed 31, EF Core creates an extra join entity while the tracker is restored.
        foreach (int seed in LongTests.Wanted ? Enumerable.Range(0, 300) : Enumerable.Range(29, 5))
            Assert.Equal((seed, await ChangeRandomlyAsync(seed, cuts: 0)), (seed, await ChangeRandomlyAsync(seed, cuts: 1)));
    }

    private async Task<string> ChangeRandomlyAsync(int seed, int cuts)
    {
        await using Store store = NewStore();
        await store.Database.ExecuteSqlRawAsync("DELETE FROM orders; DELETE FROM labels", Cancel);
        RandomChanges.Apply(store, "stored", new(seed), count: 25);
        await store.SaveChangesAsync(Cancel);
        RandomChanges.Apply(store, "before", new(seed + 1000), count: seed % 8);
        int runs = 0;
        await store.RunAsync(
            async cancel =>
            {
                RandomChanges.Apply(store, "first", new(seed + 2000), count: 5);
                await store.SaveChangesAsync(cancel);
                RandomChanges.Apply(store, "second", new(seed + 3000), count: 3);
                if (runs++ < cuts)
                    throw new PostgresException("deadlock", "ERROR", "ERROR", PostgresErrorCodes.DeadlockDetected);
                await store.SaveChangesAsync(cancel);
            },
            Cancel
        );
        return await store.Database.SqlQueryRaw<string>(Everything).AsAsyncEnumerable().SingleAsync(Cancel);
    }

    [Fact]
    public async Task A_unit_is_not_retried_if_a_second_context_has_saved_in_its_transaction()
    {
        await using Store store = NewStore(),
            other = NewStore();
        other.Database.SetDbConnection(store.Database.GetDbConnection());
        other.Add(new Order { Name = "a" });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            store.RunAsync(
                async cancel =>
                {
                    await other.Database.UseTransactionAsync(store.Database.CurrentTransaction!.GetDbTransaction(), cancel);
                    await other.SaveChangesAsync(cancel);
                    Cut();
                },
                Cancel
            )
        );

        Assert.Contains("another DbContext", error.Message, StringComparison.Ordinal);
        Assert.Equal("", Names());
    }

    private sealed class Outline(DbContextOptions options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Topic>().ToTable("topics").Property(static t => t.Id).ValueGeneratedNever();
    }

    private sealed class Topic
    {
        public int Id { get; set; }
        public string Name { get; set; } = "";
        public int? ParentId { get; set; }
        public Topic? Parent { get; set; }
        public List<Topic> Children { get; } = [];
    }
}
