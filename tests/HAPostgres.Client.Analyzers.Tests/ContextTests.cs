using Microsoft.CodeAnalysis;
using Xunit;

namespace HAPostgres.Client.Analyzers;

/// <summary>Writes and transactions of a context that belong in RunAsync.</summary>
public sealed class ContextTests
{
    private const string Connect = "builder.Services.AddDbContext<Shop>((s, o) => o.UseHAPostgres(s));\n";
    private const string Insert = "\"INSERT INTO orders DEFAULT VALUES RETURNING *\"";
    private const string Scope = "new System.Transactions.TransactionScope";
    private const string OtherContext = "\nclass Audit : DbContext;";

    public static TheoryData<string, string> Suggestions =>
        new()
        {
            { "HAPG9504", $"context.Database.SqlQueryRaw<long>({Insert}).ToList();" },
            { "HAPG9504", "context.Database.SqlQuery<long>($\"UPDATE orders SET item = {password} RETURNING id\").ToList();" },
            { "HAPG9504", $"context.Orders.FromSqlRaw({Insert}).ToList();" },
            { "HAPG9504", "context.Set<Order>().FromSql($\"WITH d AS (DELETE FROM orders RETURNING *) SELECT * FROM d\").ToList();" },
            { "HAPG9504", $"await shop.RunAsync((c, cancel) => context.Orders.FromSqlRaw({Insert}).ToListAsync(cancel));" },
            { "HAPG9505", "context.Database.BeginTransaction();" },
            { "HAPG9505", "await context.Database.BeginTransactionAsync(System.Data.IsolationLevel.Serializable);" },
            { "HAPG9505", $"context.Database.BeginTransaction(); context.Orders.FromSqlRaw({Insert}).ToList();" },
            { "HAPG9505", $"using var scope = {Scope}(); context.SaveChanges();" },
            { "HAPG9505", $"using ({Scope}()) context.SaveChanges();" },
            { "HAPG9506", $"await context.RunAsync(cancel => context.Orders.FromSqlRaw({Insert}).ToListAsync(cancel));" },
            { "HAPG9506", "context.Database.CreateExecutionStrategy().Execute(() => context.Database.BeginTransaction());" },
        };

    [Theory]
    [MemberData(nameof(Suggestions))]
    public void Unprotected_work_gets_a_suggestion_that_names_RunAsync(string id, string code)
    {
        Diagnostic found = Assert.Single(Application.Check(Connect + code));

        Assert.Equal((id, DiagnosticSeverity.Info), (found.Id, found.Severity));
        Assert.Contains("IDbContextFactory<TContext>.RunAsync", found.GetMessage(null), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Suggestions))]
    public void Only_a_context_that_uses_the_client_gets_the_suggestion(string id, string code)
    {
        string other = Connect.Replace("Shop", "Audit", StringComparison.Ordinal);
        string any = "void Use(DbContextOptionsBuilder options) => options.UseHAPostgres(shop);";

        Assert.Empty(Application.Check(code));
        Assert.Empty(Application.Check(other + code + OtherContext));
        Assert.Equal(id, Assert.Single(Application.Check(any + code)).Id);
    }

    [Theory]
    [InlineData("context.Orders.FromSqlRaw(\"SELECT * FROM orders FOR UPDATE\").ToList();")]
    [InlineData($"context.Database.ExecuteSqlRaw({Insert});")]
    [InlineData($"await contexts.RunAsync((db, cancel) => db.Orders.FromSqlRaw({Insert}).ToListAsync(cancel));")]
    [InlineData("await contexts.RunAsync((db, cancel) => db.RunAsync(db.SaveChangesAsync, cancel));")]
    [InlineData("shop.Pool.OpenConnection().BeginTransaction();")]
    [InlineData($"using ({Scope}()) shop.Pool.OpenConnection(); context.SaveChanges();")]
    [InlineData($"context.SaveChanges(); using var scope = {Scope}(); shop.Pool.OpenConnection();")]
    [InlineData($"using ({Scope}(System.Transactions.TransactionScopeOption.Suppress)) context.SaveChanges();")]
    public void Reads_and_protected_writes_get_no_suggestion(string code) => Assert.Empty(Application.Check(Connect + code));
}
